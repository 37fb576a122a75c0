namespace Peili.NodeAgent.Mirror.Peers.Client;

/// <summary>The result of a search for the holders of a content. Without a holder, it tells whether that means that none exists.</summary>
/// <param name="Holders">The peers to ask, best first.</param>
/// <param name="IsConclusive">True if the trackers were sure of their answer, or all members have answered.</param>
internal readonly record struct HolderLookup(IReadOnlyList<Peer> Holders, bool IsConclusive)
{
    public static HolderLookup Inconclusive { get; } = new([], IsConclusive: false);

    /// <summary>True if a holder was left out, because it has failed or stopped.</summary>
    public bool HasFailedHolder { get; init; }
}
