namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>The progress of one download from upstream, as <see cref="StallDetector"/> has last seen it.</summary>
/// <param name="length">The bytes in the ingest when it began.</param>
/// <param name="startedAt">The timestamp at which it began.</param>
internal sealed class DownloadProgress(long length, long startedAt)
{
    public long Length { get; set; } = length;

    /// <summary>The timestamp at which it began, or last grew.</summary>
    public long GrewAt { get; set; } = startedAt;

    /// <summary>False until it has grown. It may then still be waiting for a download slot of containerd.</summary>
    public bool HasGrown { get; set; }

    /// <summary>The bytes that other downloads have received since it last grew.</summary>
    public long OvertakenBy { get; set; }
}
