using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>Bytes of a blob that one node sent in a row.</summary>
/// <param name="Sender">The node.</param>
/// <param name="Offset">Of the first.</param>
/// <param name="End">Offset after the last.</param>
internal readonly record struct SentPart(Peer Sender, long Offset, long End);
