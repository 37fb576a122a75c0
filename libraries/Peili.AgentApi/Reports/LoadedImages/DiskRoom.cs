namespace Peili.AgentApi.Reports.LoadedImages;

/// <summary>The room for loaded images on a node's disk, in bytes.</summary>
/// <param name="Free">The room below the limit of an upload; negative above it.</param>
/// <param name="DiskSize">The size of the file system.</param>
internal sealed record DiskRoom(long Free, long DiskSize);
