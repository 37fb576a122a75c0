using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Ingests;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Mirror.Upstream.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>The real containerd: its API, its content store on disk, and the node's sockets.</summary>
internal sealed class LocalContainerd(ContainerdClient client, ImageStoreWatcher images, GrowingBlobs ingests) : ILocalContainerd
{
    private readonly OutgoingSockets _sockets = new();

    public ReleaseNumber? Release => ReleaseNumber.TryParse(images.State.Version?.Version, out var release) ? release : null;

    public long FreeBytes => new DriveInfo(images.ContentStore!.Root).AvailableFreeSpace;

    public bool TryWatchIngests(Action<GrowingBlob, GrowingBlobState> onChange)
    {
        ingests.Changed = onChange;
        return ingests.Follow() is not null;
    }

    public GrowingBlob? FindIngest(Digest digest) => ingests.Find(digest);

    public bool HasBlob(Digest digest) => images.ContentStore?.HasBlob(digest) == true;

    public Task<bool> AbortIngestAsync(Digest layer) => client.AbortIngestAsync(PullBehavior.IngestNameOf(layer));

    public Task<IContentWriter> OpenWriterAsync(
        Descriptor blob, TimeSpan stallTimeout, LeasedWrite? owner, CancellationToken cancellationToken)
    {
        var store = images.ContentStore ?? throw new IOException("containerd has not reported its content store yet");
        return client.OpenWriterAsync(blob, store, stallTimeout, owner, cancellationToken);
    }

    public IReadOnlyList<Descriptor>? TryReadChildren(Digest manifest) => images.ContentStore?.TryReadChildren(manifest);

    public long ReadNewSocketBytes(int peerPort) => _sockets.ReadNewBytes(peerPort);

    public void ResetSocketBytes() => _sockets.Reset();
}
