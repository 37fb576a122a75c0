namespace Peili.Oci;

/// <summary>
/// What a copy lacks of an index with several entries for one platform, although one of them is complete. containerd before 2.1 fetches
/// the first entry, and later releases fetch all (<see cref="Platform.ListFitting"/>).
/// </summary>
public enum EntryGap
{
    /// <summary>Nothing, or the copy has no complete entry at all.</summary>
    None,

    /// <summary>The first entry is complete. containerd 2.1 and later may fail.</summary>
    OtherEntry,

    /// <summary>Only another entry, with the same files, is complete. containerd before 2.1 fails, and later releases may.</summary>
    FirstEntry,
}
