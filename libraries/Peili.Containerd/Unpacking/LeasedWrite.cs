namespace Peili.Containerd.Unpacking;

/// <summary>The owner of a blob that no image refers to yet.</summary>
/// <param name="Lease">The lease that holds the ingest and then the blob.</param>
/// <param name="Host">The registry of the blob's image, without its port; null if the image is from no registry.</param>
/// <param name="Repository">The repository of that image. Like a pull, the write records both in a label.</param>
public sealed record LeasedWrite(string Lease, string? Host = null, string? Repository = null);
