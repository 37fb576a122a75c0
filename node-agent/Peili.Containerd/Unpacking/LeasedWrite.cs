namespace Peili.Containerd.Unpacking;

/// <summary>The owner of a blob that no image refers to yet.</summary>
/// <param name="Lease">The lease that holds the ingest and then the blob.</param>
/// <param name="Host">The registry of the blob's image, without its port.</param>
/// <param name="Repository">The repository of that image. Like a pull, the write records both in a label.</param>
/// <param name="BlockSize">The bytes in one message to containerd. Each message costs a round trip.</param>
public sealed record LeasedWrite(string Lease, string Host, string Repository, int BlockSize = LeasedWrite.DefaultBlockSize)
{
    /// <summary>Keeps the memory of background writes low.</summary>
    public const int DefaultBlockSize = 32 * 1024;
}
