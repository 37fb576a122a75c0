using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>The result of a <see cref="HolderSearch"/>.</summary>
/// <param name="Announced">The holders that the directory names, one of each zone in turn.</param>
/// <param name="Others">
/// Members that may be holders too: all in a small cluster. In a large one, a sample of all zones if no tracker has listed the holders.
/// </param>
/// <param name="IsExhaustive">True if the directory has no further holder.</param>
internal sealed record HolderList(IReadOnlyList<LookupCandidate> Announced, IReadOnlyList<LookupCandidate> Others, bool IsExhaustive);
