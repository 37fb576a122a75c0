namespace Peili.Overlay;

/// <summary>The holders of a key, other than this node, as a tracker has listed them.</summary>
/// <param name="Holders">One of each zone in turn, so that the first few are a sample of all zones. All nodes get the same order.</param>
/// <param name="IsComplete">True if the directory has no further holder.</param>
public sealed record HolderListing(IReadOnlyList<LookupCandidate> Holders, bool IsComplete)
{
    /// <summary>The longest list. Beyond it, the holders are a sample.</summary>
    public const int MaxHolders = 256;
}
