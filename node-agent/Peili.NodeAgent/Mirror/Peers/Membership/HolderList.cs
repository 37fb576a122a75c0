using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>The result of a <see cref="HolderSearch"/>. Both lists have one node of each zone in turn.</summary>
/// <param name="Announced">The holders that a tracker has listed.</param>
/// <param name="Others">Members that may be holders too, although the tracker has not listed them.</param>
internal sealed record HolderList(IReadOnlyList<LookupCandidate> Announced, IReadOnlyList<LookupCandidate> Others)
{
    public static readonly HolderList Empty = new([], []);

    /// <summary>The tracker that has answered; null if all are silent.</summary>
    public string? Tracker { get; init; }

    /// <summary>True if there is no further holder.</summary>
    public bool IsExhaustive { get; init; }

    /// <summary>The nodes to ask, the announced ones first.</summary>
    public IEnumerable<LookupCandidate> All => Announced.Concat(Others);

    /// <summary>Returns the first nodes of <see cref="All"/>.</summary>
    public HolderList Take(int count) => new([.. Announced.Take(count)], [.. Others.Take(count - Announced.Count)]);
}
