using Grpc.Core;
using Peili.Containerd.Pinning;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Features.ImageSets.Staging;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;

namespace Peili.Fetching.Tests.Features.Placing;

/// <summary>
/// A fake containerd on a disk of 1,000 MB. It collects garbage after every change, so a blob that nothing holds is gone at once. Its
/// snapshot lags, as the real one does.
/// </summary>
internal sealed class ScriptedNodeStore(VirtualClock clock, string directory) : INodeStore, IUnpacker, IDiskGauge
{
    private const long DiskSize = 1000 * ScriptedImage.Megabyte;

    private static readonly TimeSpan s_lag = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<Digest, long> _blobs = [];
    private readonly Dictionary<Digest, long> _unpacked = [];
    private readonly Dictionary<Digest, HashSet<Digest>> _links = [];
    private readonly Dictionary<string, Digest> _images = new(StringComparer.Ordinal);
    private readonly Dictionary<string, IReadOnlyDictionary<string, string>> _labels = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ScriptedLease> _leases = new(StringComparer.Ordinal);

    public ImageStoreSnapshot Snapshot { get; private set; } = ImageStoreSnapshot.Empty;

    public ContentStore Content { get; } = new(directory);

    /// <summary>The disk space of other programs.</summary>
    public long OtherBytes { get; set; }

    /// <summary>Bytes a second.</summary>
    public double UnpackRate { get; set; } = 25e6;

    public IReadOnlyList<string> ContainerImages { get; set; } = [];

    /// <summary>The size of a pulled layer's snapshot, as a multiple of its blob; null if pulls unpack nothing.</summary>
    public long? PulledSnapshotRatio { get; set; } = 1;

    public bool IsPulling { get; set; }

    /// <summary>While true, the deletion of a lease fails.</summary>
    public bool RefusesDeletes { get; set; }

    public IReadOnlyCollection<string> Leases => _leases.Keys;

    public IReadOnlyCollection<string> Images => _images.Keys;

    public int UnpackedLayers => _unpacked.Count;

    /// <summary>The number of calls that read a name or list the pins.</summary>
    public int ImageReads { get; private set; }

    public bool Has(Descriptor blob) => _blobs.ContainsKey(blob.Digest);

    /// <summary>Stores what a pull leaves that discards layers.</summary>
    public void PullWithoutLayers(ScriptedImage image)
    {
        _images[image.ByTag] = image.Index.Digest;
        _links[image.Index.Digest] = [image.Manifest.Digest];
        _links[image.Manifest.Digest] = [image.Config.Digest];
        foreach (var blob in image.Blobs.Except(image.Layers))
        {
            Commit(blob, image.Documents[blob.Digest]);
        }
    }

    public void Commit(Descriptor blob, byte[]? document)
    {
        if (document is not null)
        {
            Directory.CreateDirectory(Content.BlobDirectory);
            File.WriteAllBytes(Path.Combine(Content.BlobDirectory, blob.Digest.Hex), document);
        }

        _blobs[blob.Digest] = blob.Size;
        Collect();
    }

    public void Delete(Descriptor blob)
    {
        _blobs.Remove(blob.Digest);
        Collect();
    }

    public DiskSpace ReadContentStore()
    {
        var used = OtherBytes + _blobs.Values.Sum() + _unpacked.Values.Sum();
        return new DiskSpace(DiskSize, used, DiskSize - used);
    }

    public DiskSpace? ReadSnapshots() => null;

    public Task WaitForFirstListAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<long?> GetBlobSizeAsync(Digest blob, CancellationToken cancellationToken) =>
        Task.FromResult<long?>(_blobs.TryGetValue(blob, out var size) ? size : null);

    public async Task WriteBlobAsync(Descriptor blob, long offset, Stream rest, LeasedWrite owner, CancellationToken cancellationToken)
    {
        using var bytes = new MemoryStream();
        await rest.CopyToAsync(bytes, cancellationToken);
        Commit(blob, bytes.ToArray());
    }

    /// <summary>A write is whole or absent here.</summary>
    public Task<IReadOnlyDictionary<Digest, long>> ListPartialBlobsAsync(string lease, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyDictionary<Digest, long>>(new Dictionary<Digest, long>());

    public Task LinkAsync(Digest parent, IEnumerable<Digest> children, CancellationToken cancellationToken) =>
        Change(() => _links[parent] = [.. _links.GetValueOrDefault(parent) ?? [], .. children]);

    public Task<IReadOnlyList<Lease>> ListLeasesAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<Lease>>([.. _leases.Select(lease => new Lease(lease.Key, lease.Value.CreatedAt, Expires: true))]);

    public Task CreateLeaseAsync(string lease, DateTimeOffset expiry, CancellationToken cancellationToken) =>
        Change(() => _leases.TryAdd(lease, new ScriptedLease(clock.GetUtcNow(), [], [])));

    public Task DeleteLeaseAsync(string lease, bool waitForCollection, CancellationToken cancellationToken) =>
        RefusesDeletes ? throw new RpcException(new Status(StatusCode.Internal, "refused")) : Change(() => _leases.Remove(lease));

    public Task CollectGarbageAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<IReadOnlyList<string>> ListContainerImagesAsync(CancellationToken cancellationToken) => Task.FromResult(ContainerImages);

    public Task CopyLeaseAsync(string from, string to, CancellationToken cancellationToken) =>
        Change(() => _leases[to] = _leases[from] with { CreatedAt = _leases[to].CreatedAt });

    public Task LeaseBlobAsync(string lease, Digest blob, CancellationToken cancellationToken) =>
        Change(() => _leases[lease].Blobs.Add(blob));

    public Task LeaseSnapshotAsync(string lease, string snapshotter, Digest chainId, CancellationToken cancellationToken) =>
        Change(() => _leases[lease].Snapshots.Add(chainId));

    public Task<IReadOnlyDictionary<Digest, bool>> ListPinsAsync(CancellationToken cancellationToken)
    {
        ImageReads++;
        return Task.FromResult<IReadOnlyDictionary<Digest, bool>>(
            _images.Where(image => image.Key == ImagePins.NameOf(image.Value) && !_labels.ContainsKey(image.Key))
                .ToDictionary(image => image.Value, _ => true));
    }

    public Task PinAsync(Descriptor target, CancellationToken cancellationToken)
    {
        _labels.Remove(ImagePins.NameOf(target.Digest));
        return TagAsync(ImagePins.NameOf(target.Digest), target, cancellationToken);
    }

    public Task PinForImageSetAsync(Descriptor target, CancellationToken cancellationToken)
    {
        var pin = new Image(ImagePins.NameOf(target.Digest), target, new Dictionary<string, string> { [ImagePins.ImageSetLabel] = "true" });
        return _images.ContainsKey(pin.Name) ? Task.CompletedTask : PutImageAsync(pin, cancellationToken);
    }

    public Task<Digest?> GetImageTargetAsync(string name, CancellationToken cancellationToken)
    {
        ImageReads++;
        return Task.FromResult<Digest?>(_images.TryGetValue(name, out var target) ? target : null);
    }

    public Task TagAsync(string name, Descriptor target, CancellationToken cancellationToken) =>
        Change(() => _images[name] = target.Digest);

    public Task<IReadOnlyList<Image>> ListImagesAsync(string prefix, CancellationToken cancellationToken)
    {
        var images =
            from image in _images
            where image.Key.StartsWith(prefix, StringComparison.Ordinal)
            let labels = _labels.GetValueOrDefault(image.Key) ?? new Dictionary<string, string>()
            select new Image(image.Key, new Descriptor("", image.Value, _blobs.GetValueOrDefault(image.Value)), labels);
        return Task.FromResult<IReadOnlyList<Image>>([.. images]);
    }

    public Task PutImageAsync(Image image, CancellationToken cancellationToken)
    {
        _labels[image.Name] = image.Labels;
        return TagAsync(image.Name, image.Target, cancellationToken);
    }

    public Task RemoveImageAsync(string name, CancellationToken cancellationToken)
    {
        _labels.Remove(name);
        return Change(() => _images.Remove(name));
    }

    public Task<string?> FindSnapshotterAsync(CancellationToken cancellationToken) => Task.FromResult<string?>(IUnpacker.Snapshotter);

    public Task<bool> IsUnpackedAsync(ImageLayer layer, CancellationToken cancellationToken) =>
        Task.FromResult(_unpacked.ContainsKey(layer.ChainId));

    public Task<long?> MeasureAsync(string snapshotter, ImageLayer layer, CancellationToken cancellationToken) =>
        Task.FromResult(layer.Blob.Size * PulledSnapshotRatio);

    public async Task<long> UnpackAsync(ImageLayer layer, string lease, CancellationToken cancellationToken)
    {
        Has(layer.Blob).ShouldBeTrue("a layer is unpacked before it is stored");
        (layer.Parent is null || _unpacked.ContainsKey(layer.Parent.Value)).ShouldBeTrue("a layer is unpacked before its parent");
        await clock.DelayAsync(TimeSpan.FromSeconds(layer.Blob.Size / UnpackRate), cancellationToken);
        await Change(() => _unpacked[layer.ChainId] = layer.Blob.Size);
        return layer.Blob.Size;
    }

    public async Task WaitForPullsAsync(CancellationToken cancellationToken)
    {
        while (IsPulling)
        {
            await clock.DelayAsync(TimeSpan.FromMilliseconds(250), cancellationToken);
        }
    }

    private Task Change(Action change)
    {
        change();
        Collect();
        return Task.CompletedTask;
    }

    private IEnumerable<Digest> Reach(Digest blob) => (_links.GetValueOrDefault(blob) ?? []).SelectMany(Reach).Prepend(blob);

    private void Collect()
    {
        var held = _images.Values.Concat(_leases.Values.SelectMany(lease => lease.Blobs)).SelectMany(Reach);
        foreach (var blob in _blobs.Keys.Except(held).ToList())
        {
            _blobs.Remove(blob);
        }

        foreach (var snapshot in _unpacked.Keys.Except(_leases.Values.SelectMany(lease => lease.Snapshots)).ToList())
        {
            _unpacked.Remove(snapshot);
        }

        clock.Schedule(s_lag, Publish);
    }

    private void Publish()
    {
        var snapshot = new ImageStoreSnapshot(new(), new(), new());
        foreach (var (name, target) in _images)
        {
            snapshot.TargetMap[name] = target;
        }

        foreach (var (blob, size) in _blobs)
        {
            string[] names = [.. _images.Where(image => Reach(image.Value).Contains(blob)).Select(image => image.Key)];
            snapshot.Blobs[blob] = new ImageStoreSnapshot.Blob(size, names, []);
        }

        if (!snapshot.IsSameAs(Snapshot))
        {
            Snapshot = snapshot;
        }
    }

    private sealed record ScriptedLease(DateTimeOffset CreatedAt, HashSet<Digest> Blobs, HashSet<Digest> Snapshots);
}
