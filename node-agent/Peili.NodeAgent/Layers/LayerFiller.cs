using System.Threading.Channels;
using Grpc.Core;
using Peili.AgentApi;
using Peili.Containerd;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Layers;

/// <summary>
/// Fetches the missing layers of ImageSets' images from peers. A pull cannot: containerd fetches no layer whose snapshot exists.
/// </summary>
internal sealed partial class LayerFiller(
    ImageStoreWatcher watcher,
    LayerKeeper keeper,
    RegistryPolicy policy,
    PeerBlobs peers,
    TimeProvider time,
    ILogger<LayerFiller> logger)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(10);

    private readonly Channel<bool> _changed =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private volatile IReadOnlyList<string> _names = [];
    private volatile Dictionary<string, LayerState> _failures = [];

    /// <summary>Replaces the images, by containerd's names.</summary>
    public void SetImages(IReadOnlyList<string> names)
    {
        _names = names;
        keeper.ImageSets.SetNames(names);
        _changed.Writer.TryWrite(true);
    }

    /// <summary>Returns the state of an image that lacks layers.</summary>
    public LayerState StateOf(string name) => _failures.GetValueOrDefault(name, LayerState.Filling);

    /// <summary>Fills images until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        ImageStoreSnapshot? seen = null;
        var triedAt = time.GetTimestamp();
        while (true)
        {
            await (_names.Count > 0
                ? Task.Delay(s_period, time, cancellationToken)
                : _changed.Reader.WaitToReadAsync(cancellationToken).AsTask());
            var isRetryDue = _failures.Count > 0 && time.GetElapsedTime(triedAt) >= s_retry;
            if ((_changed.Reader.TryRead(out _) || isRetryDue || watcher.Current != seen)
                && watcher is { Current: { } snapshot, ContentStore: { } store })
            {
                await FillAllAsync(store, snapshot, cancellationToken);
                (seen, triedAt) = (snapshot, time.GetTimestamp());
            }
        }
    }

    private async Task FillAllAsync(ContentStore store, ImageStoreSnapshot snapshot, CancellationToken cancellationToken)
    {
        var images = new Dictionary<string, PlatformImage>(StringComparer.Ordinal);
        foreach (var name in _names)
        {
            if (snapshot.TryResolve(name, out var target))
            {
                images[name] = PlatformContent.FindOwn(store, snapshot, target);
            }
        }

        keeper.ImageSets.SetCertain(images.Values.SelectMany(image => image.Layers).Select(layer => layer.Digest).ToHashSet());
        var failures = new Dictionary<string, LayerState>(StringComparer.Ordinal);
        foreach (var (name, image) in images.Where(image => image.Value.Completeness != ImageCompleteness.Complete))
        {
            var missing = image.Layers.Where(layer => !snapshot.Contains(layer.Digest)).ToList();
            if (await FillAsync(name, image.Manifest, missing, cancellationToken) is var state and not LayerState.Filling)
            {
                failures[name] = state;
            }
        }

        _failures = failures;
    }

    /// <summary>Returns <see cref="LayerState.Filling"/> on success: the image is complete once the snapshot has the layers.</summary>
    private async Task<LayerState> FillAsync(
        string name, Digest manifest, List<Descriptor> missing, CancellationToken cancellationToken)
    {
        try
        {
            if (ContentRequest.Parse(name) is not { } request || policy.Check(request) is not null
                || !await keeper.TryReserveAsync(manifest, missing, cancellationToken))
            {
                return LayerState.NotKept;
            }

            // An image is also incomplete if its config is missing, or if a layer is not named by SHA-256.
            var state = missing.Count > 0 ? LayerState.Filling : LayerState.NoSource;
            foreach (var layer in missing)
            {
                if (await watcher.ContainsAsync(layer.Digest, cancellationToken))
                {
                    continue;
                }

                if (await peers.StoreAsync(request, layer, lease: null, cancellationToken) is { } peer)
                {
                    LogFilled(layer.Digest, peer);
                }
                else
                {
                    state = LayerState.NoSource;
                }
            }

            return state;
        }
        catch (Exception exception) when (exception is IOException or RpcException)
        {
            LogFailed(name, exception.Message);
            return StateOf(name);
        }
    }

    [LoggerMessage(EventId = 1210, Level = LogLevel.Information, Message = "Filled in the missing layer {Digest} from {Peer}")]
    private partial void LogFilled(Digest digest, Peer peer);

    [LoggerMessage(EventId = 1211, Level = LogLevel.Warning, Message = "Cannot fill in {Content}, retrying: {Reason}")]
    private partial void LogFailed(string content, string reason);
}
