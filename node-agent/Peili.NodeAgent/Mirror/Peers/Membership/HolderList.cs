using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>The result of a <see cref="HolderSearch"/>.</summary>
/// <param name="Announced">The holders that the directory names.</param>
/// <param name="Others">All other members if the cluster is small enough to ask them; otherwise none.</param>
/// <param name="IsExhaustive">True if the directory has no further holder.</param>
internal sealed record HolderList(IReadOnlyList<LookupCandidate> Announced, IReadOnlyList<LookupCandidate> Others, bool IsExhaustive);
