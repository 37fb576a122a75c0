using Grpc.Core;
using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Node.Layers;

/// <summary>
/// Finds the layers of the images that kubelet cannot delete: those of containers, and pinned ones such as the sandbox image.
/// Thread-safe.
/// </summary>
internal sealed partial class LayersInUse(
    AgentOptions options, ContainerdClient containerd, ImageStoreWatcher watcher, TimeProvider time, ILogger<LayersInUse> logger)
    : IDisposable
{
    private const string PinnedLabel = "io.cri-containerd.pinned";

    private static readonly TimeSpan s_refreshPeriod = TimeSpan.FromSeconds(5);

    /// <summary>
    /// A released layer does not return. So it counts as in use for this long after its pull, after its last container, and after the
    /// agent's start, when the operator has yet to name the images of ImageSets.
    /// </summary>
    private static readonly TimeSpan s_grace = TimeSpan.FromMinutes(5);

    private readonly Lazy<CriClient> _cri = new(() => new CriClient(options.ContainerdSocket));
    private readonly DateTimeOffset _startedAt = time.GetUtcNow();

    /// <summary>Guards the two fields below.</summary>
    private readonly Lock _lock = new();
    private readonly Dictionary<Digest, DateTimeOffset> _usedAt = [];
    private Dictionary<Digest, IReadOnlyList<Descriptor>> _layersOfImages = [];
    private long? _refreshedAt;
    private long _collectableBytes;

    /// <summary>The bytes that kubelet frees if it deletes all unused images. A low estimate: their layers count as compressed.</summary>
    public long CollectableBytes => Interlocked.Read(ref _collectableBytes);

    /// <summary>Returns those of the blobs that are in use, as of the last refresh.</summary>
    public HashSet<Digest> Select(IEnumerable<Digest> blobs, IReadOnlySet<Digest> ofImageSets)
    {
        lock (_lock)
        {
            return [.. blobs.Where(blob => IsRecent(_startedAt) || IsInUse(blob, ofImageSets))];
        }
    }

    /// <summary>Asks containerd, unless it was just asked. If it fails, the last answer stands. Callers take turns.</summary>
    public async Task RefreshAsync(IReadOnlySet<Digest> ofImageSets, CancellationToken cancellationToken)
    {
        if (_refreshedAt is { } last && time.GetElapsedTime(last) < s_refreshPeriod)
        {
            return;
        }

        _refreshedAt = time.GetTimestamp();
        Interlocked.Exchange(ref _collectableBytes, await CountCollectableAsync(ofImageSets, cancellationToken));
    }

    /// <summary>Asks containerd, and returns the size of the unused layers that are not retained. Returns zero if that fails.</summary>
    public async Task<long> CountCollectableAsync(IReadOnlySet<Digest> retained, CancellationToken cancellationToken)
    {
        if (watcher is not { Current: { } snapshot, ContentStore: { } store }
            || await ListUsedImagesAsync(cancellationToken) is not { } names)
        {
            return 0;
        }

        lock (_lock)
        {
            RecordUse(names, snapshot, store);
            return _layersOfImages.Values.SelectMany(layers => layers).DistinctBy(layer => layer.Digest)
                .Where(layer => !IsInUse(layer.Digest, retained)).Sum(layer => layer.Size);
        }
    }

    public void Dispose()
    {
        if (_cri.IsValueCreated)
        {
            _cri.Value.Dispose();
        }
    }

    private void RecordUse(string[] names, ImageStoreSnapshot snapshot, ContentStore store)
    {
        _layersOfImages = snapshot.Targets.Values.Distinct().ToDictionary(
            target => target,
            target => _layersOfImages.GetValueOrDefault(target) is [_, ..] known
                ? known
                : PlatformContent.FindOwn(store, snapshot, target).Layers);
        foreach (var layer in _usedAt.Keys.Where(layer => !IsRecent(_usedAt[layer])).ToArray())
        {
            _usedAt.Remove(layer);
        }

        var used = names.Where(snapshot.Targets.ContainsKey).SelectMany(name => _layersOfImages[snapshot.Targets[name]]);
        foreach (var layer in used)
        {
            _usedAt[layer.Digest] = time.GetUtcNow();
        }
    }

    private bool IsInUse(Digest layer, IReadOnlySet<Digest> ofImageSets) =>
        ofImageSets.Contains(layer) || _usedAt.ContainsKey(layer)
        || IsRecent(new DateTimeOffset(watcher.ContentStore!.GetWriteTime(layer)));

    private bool IsRecent(DateTimeOffset at) => time.GetUtcNow() - at < s_grace;

    private async Task<string[]?> ListUsedImagesAsync(CancellationToken cancellationToken)
    {
        try
        {
            var pinned = (await containerd.ListImagesAsync(cancellationToken)).Where(image => image.Labels.ContainsKey(PinnedLabel));
            return [.. pinned.Select(image => image.Name), .. await _cri.Value.ListContainerImagesAsync(cancellationToken)];
        }
        catch (RpcException exception)
        {
            LogFailed(exception.Message);
            return null;
        }
    }

    [LoggerMessage(EventId = 1203, Level = LogLevel.Debug, Message = "Cannot list the images of containers: {Reason}")]
    private partial void LogFailed(string reason);
}
