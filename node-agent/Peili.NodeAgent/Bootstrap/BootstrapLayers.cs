using Grpc.Core;
using Peili.AgentApi;
using Peili.Containerd;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Layers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Bootstrap;

/// <summary>
/// Keeps the layers of the images for new nodes on this node. containerd pulls these images before any agent runs, so a node that
/// discards layers has lost theirs, and so has every other node. Missing layers therefore come from the registry if no peer has them.
/// </summary>
internal sealed partial class BootstrapLayers(
    BootstrapOptions options,
    ImageStoreWatcher watcher,
    LayerKeeper keeper,
    PeerBlobs peers,
    RegistryBlobs registry,
    TimeProvider time,
    ILogger<BootstrapLayers> logger)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_peerRetry = TimeSpan.FromSeconds(10);

    /// <summary>Every node retries, so the pause after a failed download doubles up to this.</summary>
    private static readonly TimeSpan s_maxRegistryRetry = TimeSpan.FromMinutes(10);

    private readonly Dictionary<Digest, FailedDownload> _failures = [];
    private volatile BootstrapImage[] _states = [.. options.Images.Select(image => new BootstrapImage { Image = image.QualifiedName })];

    /// <summary>The state of each image. One that is neither complete nor has an error is still being fetched.</summary>
    public IReadOnlyList<BootstrapImage> States => _states;

    /// <summary>Fills the images until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        ImageStoreSnapshot? seen = null;
        var triedAt = time.GetTimestamp();
        using var timer = new PeriodicTimer(s_period, time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            var isDue = _states.Any(state => !state.Complete) && time.GetElapsedTime(triedAt) >= s_peerRetry;
            if (watcher is not { Current: { } snapshot, ContentStore: { } store } || (snapshot == seen && !isDue))
            {
                continue;
            }

            var states = new List<BootstrapImage>();
            foreach (var image in options.Images)
            {
                var own = PlatformContent.FindOwn(store, snapshot, image.Digest!.Value);
                var isComplete = own.Completeness == ImageCompleteness.Complete;
                var error = isComplete ? null : await FillAsync(image, own, snapshot, cancellationToken);
                states.Add(new BootstrapImage { Image = image.QualifiedName, Complete = isComplete, Error = error ?? "" });
            }

            _states = [.. states];
            seen = snapshot;
            triedAt = time.GetTimestamp();
        }
    }

    /// <summary>Returns the error; null if the next snapshot will have the layers.</summary>
    private async Task<string?> FillAsync(
        ContentRequest image, PlatformImage own, ImageStoreSnapshot snapshot, CancellationToken cancellationToken)
    {
        var missing = own.Layers.Where(layer => !snapshot.Contains(layer.Digest)).ToList();
        if (missing.Count == 0)
        {
            return "the node does not have the image";
        }

        try
        {
            if (!await keeper.TryReserveAsync(own.Manifest, missing, cancellationToken))
            {
                return "the node discards layers, and keepLayers or its full disk does not allow keeping them";
            }

            foreach (var layer in missing)
            {
                if (!await watcher.ContainsAsync(layer.Digest, cancellationToken)
                    && await peers.StoreAsync(image, layer, lease: null, cancellationToken) is null
                    && await DownloadAsync(image, layer, cancellationToken) is { } error)
                {
                    return $"the node has discarded a layer, and cannot download it without pull secrets: {error}";
                }
            }

            return null;
        }
        catch (Exception exception) when (exception is IOException or RpcException)
        {
            return exception.Message;
        }
    }

    private async Task<string?> DownloadAsync(ContentRequest image, Descriptor layer, CancellationToken cancellationToken)
    {
        var last = _failures.GetValueOrDefault(layer.Digest);
        if (last is not null && time.GetElapsedTime(last.At) < last.Pause)
        {
            return last.Error;
        }

        if (await registry.StoreAsync(image, layer, cancellationToken) is not { } error)
        {
            _failures.Remove(layer.Digest);
            LogDownloaded(layer.Digest, image.QualifiedName);
            return null;
        }

        var pause = last is null ? s_peerRetry : last.Pause * 2;
        _failures[layer.Digest] = new FailedDownload(error, time.GetTimestamp(), pause < s_maxRegistryRetry ? pause : s_maxRegistryRetry);
        LogFailed(image.QualifiedName, error);
        return error;
    }

    [LoggerMessage(EventId = 1230, Level = LogLevel.Information, Message = "Downloaded the layer {Digest} of {Image} for new nodes")]
    private partial void LogDownloaded(Digest digest, string image);

    [LoggerMessage(EventId = 1231, Level = LogLevel.Warning, Message = "Cannot download a layer of {Image} for new nodes: {Reason}")]
    private partial void LogFailed(string image, string reason);

    private sealed record FailedDownload(string Error, long At, TimeSpan Pause);
}
