using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.Containerd.Pinning;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>The real containerd behind <see cref="INodeStore"/>.</summary>
internal sealed class NodeStore(AgentOptions options, ContainerdClient containerd, ImageStoreWatcher watcher) : INodeStore
{
    private static readonly TimeSpan s_writeStall = TimeSpan.FromSeconds(60);

    private readonly LeaseClient _leases = new(containerd);
    private readonly ImagePins _pins = new(containerd);
    private readonly ImageRecords _records = new(containerd);

    public ImageStoreSnapshot Snapshot => watcher.Current ?? ImageStoreSnapshot.Empty;

    public ContentStore? Content => watcher.ContentStore;

    public Task WaitForFirstListAsync(CancellationToken cancellationToken) => watcher.WaitForFirstListAsync(cancellationToken);

    public async Task<long?> GetBlobSizeAsync(Digest blob, CancellationToken cancellationToken) =>
        (await containerd.GetContentInfoAsync(blob, cancellationToken))?.Size;

    public Task WriteBlobAsync(Descriptor blob, long offset, Stream rest, LeasedWrite owner, CancellationToken cancellationToken) =>
        containerd.ResumeContentAsync(blob, offset, rest, s_writeStall, owner, cancellationToken);

    public Task<IReadOnlyDictionary<Digest, long>> ListPartialBlobsAsync(string lease, CancellationToken cancellationToken) =>
        containerd.ListResumableAsync(lease, cancellationToken);

    public Task LinkAsync(Digest parent, IEnumerable<Digest> children, CancellationToken cancellationToken) =>
        _pins.LinkAsync(parent, children, cancellationToken);

    public Task<IReadOnlyList<Lease>> ListLeasesAsync(CancellationToken cancellationToken) => _leases.ListAsync(cancellationToken);

    public Task CreateLeaseAsync(string lease, DateTimeOffset expiry, CancellationToken cancellationToken) =>
        _leases.CreateAsync(lease, expiry, cancellationToken);

    public Task DeleteLeaseAsync(string lease, bool waitForCollection, CancellationToken cancellationToken) =>
        _leases.DeleteAsync(lease, waitForCollection, cancellationToken);

    public Task CollectGarbageAsync(CancellationToken cancellationToken) => containerd.CollectGarbageAsync(cancellationToken);

    public Task CopyLeaseAsync(string from, string to, CancellationToken cancellationToken) =>
        _leases.CopyAsync(from, to, cancellationToken);

    public Task LeaseBlobAsync(string lease, Digest blob, CancellationToken cancellationToken) =>
        _leases.AddBlobAsync(lease, blob, cancellationToken);

    public Task LeaseSnapshotAsync(string lease, string snapshotter, Digest chainId, CancellationToken cancellationToken) =>
        _leases.AddSnapshotAsync(lease, snapshotter, chainId, cancellationToken);

    public Task<IReadOnlyDictionary<Digest, bool>> ListPinsAsync(CancellationToken cancellationToken) => _pins.ListAsync(cancellationToken);

    public Task PinAsync(Descriptor target, CancellationToken cancellationToken) => _pins.PinAsync(target, cancellationToken);

    public Task PinForImageSetAsync(Descriptor target, CancellationToken cancellationToken) =>
        _pins.PinForImageSetAsync(target, cancellationToken);

    public Task<Digest?> GetImageTargetAsync(string name, CancellationToken cancellationToken) =>
        containerd.GetImageTargetAsync(name, cancellationToken);

    public Task TagAsync(string name, Descriptor target, CancellationToken cancellationToken) =>
        _pins.TagAsync(name, target, cancellationToken);

    public Task<IReadOnlyList<Image>> ListImagesAsync(string prefix, CancellationToken cancellationToken) =>
        _records.ListByPrefixAsync(prefix, cancellationToken);

    public async Task<IReadOnlyList<string>> ListContainerImagesAsync(CancellationToken cancellationToken)
    {
        using var cri = new CriClient(options.ContainerdSocket);
        return await cri.ListContainerImagesAsync(cancellationToken);
    }

    public Task PutImageAsync(Image image, CancellationToken cancellationToken) =>
        _records.PutAsync(image, ["target", "labels"], cancellationToken);

    public Task RemoveImageAsync(string name, CancellationToken cancellationToken) => _pins.RemoveAsync(name, cancellationToken);
}
