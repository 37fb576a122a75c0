using Peili.Containerd;
using Peili.Containerd.Unpacking;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>
/// This node's containerd, as far as images are put into it. The tests on virtual time script it. The calls throw
/// <see cref="Grpc.Core.RpcException"/> if containerd fails.
/// </summary>
internal interface INodeStore
{
    /// <summary>The images and blobs. It lags behind containerd, and is empty before the first list.</summary>
    ImageStoreSnapshot Snapshot { get; }

    /// <summary>The files of the blobs; null while containerd does not report them.</summary>
    ContentStore? Content { get; }

    Task WaitForFirstListAsync(CancellationToken cancellationToken);

    /// <summary>Asks containerd for the size of a blob; null if it is absent.</summary>
    Task<long?> GetBlobSizeAsync(Digest blob, CancellationToken cancellationToken);

    /// <summary>Writes a blob under a lease.</summary>
    /// <exception cref="IOException">The content cannot be read, or stalls.</exception>
    /// <exception cref="InvalidDataException">The content has another digest.</exception>
    Task WriteBlobAsync(Descriptor blob, long offset, Stream rest, LeasedWrite owner, CancellationToken cancellationToken);

    /// <summary>Returns the offsets at which writes under a lease have broken off, and can continue.</summary>
    Task<IReadOnlyDictionary<Digest, long>> ListPartialBlobsAsync(string lease, CancellationToken cancellationToken);

    /// <summary>Makes a manifest or index hold its children.</summary>
    Task LinkAsync(Digest parent, IEnumerable<Digest> children, CancellationToken cancellationToken);

    Task<IReadOnlyList<Lease>> ListLeasesAsync(CancellationToken cancellationToken);

    /// <summary>Creates a lease, unless it exists.</summary>
    Task CreateLeaseAsync(string lease, DateTimeOffset expiry, CancellationToken cancellationToken);

    /// <summary>Deletes a lease, if it exists. With <paramref name="waitForCollection"/>, its disk space is free afterwards.</summary>
    Task DeleteLeaseAsync(string lease, bool waitForCollection, CancellationToken cancellationToken);

    /// <summary>Completes when the space of everything that nothing holds is free.</summary>
    Task CollectGarbageAsync(CancellationToken cancellationToken);

    /// <summary>Adds everything in one lease to another.</summary>
    Task CopyLeaseAsync(string from, string to, CancellationToken cancellationToken);

    /// <summary>Adds a blob to a lease. The blob need not exist yet.</summary>
    Task LeaseBlobAsync(string lease, Digest blob, CancellationToken cancellationToken);

    /// <summary>Adds a snapshot and its parents to a lease. The snapshot need not exist yet.</summary>
    Task LeaseSnapshotAsync(string lease, string snapshotter, Digest chainId, CancellationToken cancellationToken);

    /// <summary>Lists the targets of the pins of loaded images, and whether each still has its label.</summary>
    Task<IReadOnlyDictionary<Digest, bool>> ListPinsAsync(CancellationToken cancellationToken);

    /// <summary>Pins a loaded image. It takes over the pin of an ImageSet.</summary>
    Task PinAsync(Descriptor target, CancellationToken cancellationToken);

    /// <summary>Pins the copy of an ImageSet. An existing pin keeps its owner.</summary>
    Task PinForImageSetAsync(Descriptor target, CancellationToken cancellationToken);

    /// <summary>Asks containerd for the target of a name; null if there is no such image.</summary>
    Task<Digest?> GetImageTargetAsync(string name, CancellationToken cancellationToken);

    /// <summary>Creates a name, or moves it.</summary>
    Task TagAsync(string name, Descriptor target, CancellationToken cancellationToken);

    /// <summary>Lists the records whose names begin with a prefix.</summary>
    Task<IReadOnlyList<Image>> ListImagesAsync(string prefix, CancellationToken cancellationToken);

    /// <summary>Lists the images of CRI's containers, running or not. Each is the name of a record, usually the image's ID.</summary>
    Task<IReadOnlyList<string>> ListContainerImagesAsync(CancellationToken cancellationToken);

    /// <summary>Creates a record, or replaces its target and all its labels.</summary>
    Task PutImageAsync(Image image, CancellationToken cancellationToken);

    /// <summary>Removes a name or a pin, if it exists.</summary>
    Task RemoveImageAsync(string name, CancellationToken cancellationToken);
}
