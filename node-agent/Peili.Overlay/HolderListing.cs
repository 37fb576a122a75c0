namespace Peili.Overlay;

/// <summary>The holders of a key, other than this node, as a tracker has listed them.</summary>
/// <param name="Tracker">The name of that tracker.</param>
/// <param name="Holders">One of each zone in turn, so that the first few are a sample of all zones. All nodes get the same order.</param>
public sealed record HolderListing(string Tracker, IReadOnlyList<LookupCandidate> Holders)
{
    /// <summary>The longest list. Beyond it, the holders are a sample.</summary>
    public const int MaxHolders = 256;

    /// <summary>True if the tracker has all records of the key.</summary>
    public bool IsSure { get; init; }

    /// <summary>True if the tracker knows holders that are not in the list.</summary>
    public bool HasMore { get; init; }

    /// <summary>Members whose announcements the tracker may lack: they have just joined or returned, or its link to them fails.</summary>
    public IReadOnlyList<LookupCandidate> Unheard { get; init; } = [];
}
