using Peili.AgentApi.Security;

namespace Peili.NodeAgent.Mirror.Peers.Security;

/// <summary>The certificate that a peer presented, as plain bytes: a loaded certificate holds native memory.</summary>
/// <param name="Judge">The credentials under which it was accepted.</param>
/// <param name="Certificate">In DER.</param>
/// <param name="Others">The intermediates that came with it.</param>
internal sealed record PeerCertificate(PeerCredentials Judge, byte[] Certificate, byte[][] Others);
