using Peili.AgentApi;
using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Mirror.Node.Layers;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Features.ImageSets;

/// <summary>
/// The images of ImageSets whose missing layers are fetched from peers. A pull cannot do that: containerd fetches no layer whose snapshot
/// exists.
/// </summary>
internal sealed partial class LayerFiller(
    INodeStore store,
    BlobFetcher fetcher,
    ILayerKeeper keeper,
    ImageSetLayers imageSets,
    RegistryPolicy policy,
    WorkingTags tags,
    ILogger<LayerFiller> logger) : ImageList<PulledImage>
{
    private volatile List<ImageReference> _wanted = [];

    /// <summary>The wanted images that containerd has, as of the list and the snapshot below.</summary>
    private volatile Dictionary<ImageReference, PulledImage> _images = [];
    private List<ImageReference>? _comparedList;
    private ImageStoreSnapshot _comparedSnapshot = ImageStoreSnapshot.Empty;

    /// <summary>The image of the last attempt.</summary>
    private PulledImage? _started;

    public override string Holds => "the tags and layers of ImageSets";

    public override bool IsIdle => _wanted.Count == 0;

    /// <summary>Replaces the images, by containerd's names. Pulls from the further repositories may be for ImageSets too.</summary>
    public void SetImages(IReadOnlyList<string> names, params IEnumerable<string> furtherRepositories)
    {
        List<ImageReference> wanted = [.. names.Select(ImageReference.ParseStored).OfType<ImageReference>()];
        imageSets.SetRepositories(wanted.Select(image => image.QualifiedRepository).Concat(furtherRepositories));
        tags.SetImages(names);
        _wanted = wanted;
        Changed.Set();
    }

    /// <summary>Returns the state of an image that lacks layers.</summary>
    public LayerState StateOf(string name)
    {
        if (ImageReference.ParseStored(name) is not { } reference)
        {
            return LayerState.NotKept;
        }

        return _images.GetValueOrDefault(reference)?.Failure switch
        {
            null => LayerState.Filling,
            NoRoomException or NotSharedException => LayerState.NotKept,
            _ => LayerState.NoSource,
        };
    }

    public override Task UpdateHoldsAsync(CancellationToken cancellationToken) => tags.RestoreAsync(cancellationToken);

    public override IReadOnlyList<PulledImage> ListMissing()
    {
        var wanted = _wanted;
        var snapshot = store.Snapshot;
        if ((wanted != _comparedList || snapshot != _comparedSnapshot) && store.Content is { } content)
        {
            Compare(wanted, snapshot, content);
        }

        // No lease holds these writes, so a cancelled one would leave its ingest on the disk for a day.
        return _started?.Attempt is null ? [.. _images.Values.Where(image => !image.IsComplete)] : [_started];
    }

    public override async Task PlaceAsync(PulledImage image, CancellationToken cancellationToken)
    {
        _started = image;
        NotSharedException.ThrowIfExcluded(policy, image.Request);
        var plan = image.PlanFetch(_comparedSnapshot, keeper) with { OnStored = (layer, peer) => LogFilled(layer.Digest, peer) };
        if (await fetcher.FetchAllAsync(plan, cancellationToken) is [var missing, ..])
        {
            throw new BlobMissingException(missing.Digest);
        }

        // An image is also incomplete if its config is missing, or if a layer is not named by SHA-256.
        if (plan.Blobs.Count == 0)
        {
            throw new BlobMissingException(image.Own.Manifest);
        }
    }

    public override Task RecordAsync(PulledImage image, Exception? failure, CancellationToken cancellationToken)
    {
        if (failure is null or BlobMissingException or NoRoomException or NotSharedException)
        {
            image.Failure = failure;
        }
        else
        {
            // An error of containerd leaves the state as it is.
            LogFailed(image.Request.QualifiedName, failure.Message);
        }

        return Task.CompletedTask;
    }

    private void Compare(List<ImageReference> wanted, ImageStoreSnapshot snapshot, ContentStore content)
    {
        var images = new Dictionary<ImageReference, PulledImage>();
        foreach (var reference in wanted)
        {
            if (!snapshot.TryResolve(reference.ToString(), out var target))
            {
                continue;
            }

            var image = _images.GetValueOrDefault(reference) ?? new PulledImage(ContentRequest.For(reference));
            image.Update(PlatformContent.FindOwn(content, snapshot, target));
            images[reference] = image;
            if (wanted != _comparedList)
            {
                image.Retry.Reset();
            }
        }

        imageSets.SetCertain(images.Values.SelectMany(image => image.Own.Layers).Select(layer => layer.Digest).ToHashSet());
        _images = images;
        _comparedList = wanted;
        _comparedSnapshot = snapshot;
    }

    [LoggerMessage(EventId = 1210, Level = LogLevel.Information, Message = "Filled in the missing layer {Digest} from {Peer}")]
    private partial void LogFilled(Digest digest, Peer peer);

    [LoggerMessage(EventId = 1211, Level = LogLevel.Warning, Message = "Cannot fill in {Content}, retrying: {Reason}")]
    private partial void LogFailed(string content, string reason);
}
