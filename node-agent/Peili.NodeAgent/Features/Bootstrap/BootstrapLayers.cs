using Peili.AgentApi;
using Peili.Containerd;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Features.Bootstrap;

/// <summary>
/// The images for new nodes, whose layers this node keeps. containerd pulls these images before any agent runs, so a node that
/// discards layers has lost theirs, and so has every other node. Missing layers therefore come from the registry if no peer has them.
/// </summary>
internal sealed partial class BootstrapLayers(
    BootstrapOptions options,
    INodeStore store,
    BlobFetcher fetcher,
    ILayerKeeper keeper,
    IRegistryBlobs registry,
    TimeProvider time,
    ILogger<BootstrapLayers> logger) : ImageList<PulledImage>
{
    private static readonly TimeSpan s_firstRegistryRetry = TimeSpan.FromSeconds(10);

    /// <summary>Every node retries, so the pause after a failed download doubles up to this.</summary>
    private static readonly TimeSpan s_maxRegistryRetry = TimeSpan.FromMinutes(10);

    private readonly PulledImage[] _images = [.. options.Images.Select(image => new PulledImage(image))];
    private readonly Dictionary<Digest, FailedDownload> _failedDownloads = [];
    private ImageStoreSnapshot _comparedSnapshot = ImageStoreSnapshot.Empty;

    /// <summary>The state of each image. One that is neither complete nor has an error is still being fetched.</summary>
    public IReadOnlyList<BootstrapImage> States => Array.ConvertAll(_images, Describe);

    public override string Holds => "the labels that keep layers";

    public override bool IsIdle => false;

    public override IReadOnlyList<PulledImage> ListMissing()
    {
        if (store.Content is not { } content)
        {
            return [];
        }

        var snapshot = store.Snapshot;
        if (snapshot != _comparedSnapshot)
        {
            foreach (var image in _images)
            {
                image.Update(PlatformContent.FindOwn(content, snapshot, image.Request.Digest!.Value));
            }

            _comparedSnapshot = snapshot;
        }

        return Array.FindAll(_images, image => !image.IsComplete || image.Attempt is not null);
    }

    public override async Task PlaceAsync(PulledImage image, CancellationToken cancellationToken)
    {
        var plan = image.PlanFetch(_comparedSnapshot, keeper);
        if (plan.Blobs.Count == 0)
        {
            throw new IOException("the node does not have the image");
        }

        var missing = await fetcher.FetchAllAsync(plan, cancellationToken);
        foreach (var layer in missing.Distinct())
        {
            if (await DownloadAsync(image.Request, layer, cancellationToken) is { } error)
            {
                throw new IOException($"the node has discarded a layer, and cannot download it without pull secrets: {error}");
            }
        }
    }

    public override Task RecordAsync(PulledImage image, Exception? failure, CancellationToken cancellationToken)
    {
        image.Failure = failure;
        return Task.CompletedTask;
    }

    private static BootstrapImage Describe(PulledImage image)
    {
        var isComplete = image.IsComplete;
        var failure = isComplete ? null : image.Failure;
        return new BootstrapImage { Image = image.Request.QualifiedName, Complete = isComplete, Error = failure?.Message ?? "" };
    }

    /// <summary>Returns the error; null if the layer is stored.</summary>
    private async Task<string?> DownloadAsync(ContentRequest image, Descriptor layer, CancellationToken cancellationToken)
    {
        var last = _failedDownloads.GetValueOrDefault(layer.Digest);
        if (last is not null && !last.Retry.IsDue(time))
        {
            return last.Error;
        }

        if (await registry.StoreAsync(image, layer, cancellationToken) is not { } error)
        {
            _failedDownloads.Remove(layer.Digest);
            LogDownloaded(layer.Digest, image.QualifiedName);
            return null;
        }

        var retry = last?.Retry ?? new Backoff(s_firstRegistryRetry, s_maxRegistryRetry);
        retry.Pause(time);
        _failedDownloads[layer.Digest] = new FailedDownload(error, retry);
        LogFailed(image.QualifiedName, error);
        return error;
    }

    [LoggerMessage(EventId = 1230, Level = LogLevel.Information, Message = "Downloaded the layer {Digest} of {Image} for new nodes")]
    private partial void LogDownloaded(Digest digest, string image);

    [LoggerMessage(EventId = 1231, Level = LogLevel.Warning, Message = "Cannot download a layer of {Image} for new nodes: {Reason}")]
    private partial void LogFailed(string image, string reason);

    private sealed record FailedDownload(string Error, Backoff Retry);
}
