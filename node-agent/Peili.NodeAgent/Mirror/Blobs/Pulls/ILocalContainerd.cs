using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Ingests;
using Peili.Containerd.Unpacking;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>All that the fetch engine sees of this node's containerd besides its requests, and all that it does to it.</summary>
internal interface ILocalContainerd
{
    /// <summary>Its release; null while it is unknown.</summary>
    ReleaseNumber? Release { get; }

    /// <summary>The free space on the disk of its content store.</summary>
    long FreeBytes { get; }

    /// <summary>Reports every change of an ingest's state. Returns false while the content store is unknown: call it again.</summary>
    /// <param name="onChange">Called on the watcher's thread, so it must be quick.</param>
    bool TryWatchIngests(Action<GrowingBlob, GrowingBlobState> onChange);

    /// <summary>Returns the ingest of a blob; null if containerd is not receiving it.</summary>
    GrowingBlob? FindIngest(Digest digest);

    /// <summary>Returns true if the content store has the file of a blob.</summary>
    bool HasBlob(Digest digest);

    /// <summary>Deletes the ingest of a layer. Returns false if there is none.</summary>
    /// <exception cref="Grpc.Core.RpcException">containerd does not respond.</exception>
    Task<bool> AbortIngestAsync(Digest layer);

    /// <summary>Begins the write of a blob into the content store.</summary>
    /// <exception cref="IOException">containerd does not create the ingest.</exception>
    Task<IContentWriter> OpenWriterAsync(Descriptor blob, TimeSpan stallTimeout, LeasedWrite? owner, CancellationToken cancellationToken);

    /// <summary>Returns the blobs that a manifest names; null if containerd does not have the manifest.</summary>
    /// <exception cref="IOException">The manifest cannot be read.</exception>
    IReadOnlyList<Descriptor>? TryReadChildren(Digest manifest);

    /// <summary>Returns the bytes that the node's outgoing connections have received since the last call, except from peers.</summary>
    long ReadNewSocketBytes(int peerPort);

    /// <summary>Makes the next call of <see cref="ReadNewSocketBytes"/> begin a new count.</summary>
    void ResetSocketBytes();
}
