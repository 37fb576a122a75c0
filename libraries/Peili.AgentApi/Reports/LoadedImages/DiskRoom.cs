namespace Peili.AgentApi.Reports.LoadedImages;

/// <summary>The room for loaded images on a node's disk, in bytes.</summary>
/// <param name="Free">The room below kubelet's threshold; negative above it.</param>
/// <param name="Max">The room if kubelet deletes unused images. The agent refuses a larger load.</param>
/// <param name="DiskSize">The size of the file system.</param>
internal sealed record DiskRoom(long Free, long Max, long DiskSize);
