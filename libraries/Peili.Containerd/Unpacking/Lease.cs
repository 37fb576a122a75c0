namespace Peili.Containerd.Unpacking;

/// <summary>A lease of any client. It protects blobs, ingests and snapshots from garbage collection.</summary>
/// <param name="Id">Its name within the namespace.</param>
/// <param name="CreatedAt">Creation time.</param>
/// <param name="Expires">True if it has an expiry. The leases of pulls have one, those of pods do not.</param>
public sealed record Lease(string Id, DateTimeOffset CreatedAt, bool Expires)
{
    /// <summary>The prefix of the names of the leases that hold staged images.</summary>
    public const string StagingPrefix = "peili-stage-";

    /// <summary>The prefix of the names of the leases that hold a loaded image until it is pinned.</summary>
    public const string LoadingPrefix = "peili-load-";

    /// <summary>True if it holds a staged image.</summary>
    public bool IsForStaging => Id.StartsWith(StagingPrefix, StringComparison.Ordinal);

    /// <summary>Returns an unused name for a lease that holds a staged image.</summary>
    public static string NewStagingId() => $"{StagingPrefix}{Guid.NewGuid():N}";
}
