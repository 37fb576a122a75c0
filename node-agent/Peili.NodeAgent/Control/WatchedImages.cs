using Google.Protobuf;
using Peili.AgentApi;
using Peili.Containerd;
using Peili.NodeAgent.Layers;
using Peili.NodeAgent.Resolving;

namespace Peili.NodeAgent.Control;

/// <summary>Reports in the status whether images that the operator names are on this node, so that it notices at once when one comes or goes.</summary>
internal sealed class WatchedImages(ImageStoreWatcher watcher, KeptImages kept, LayerFiller filler, NotFoundReports notFound)
{
    private const int DigestLength = 32;

    private volatile WatchRequest _request = new();
    private volatile Seen? _seen;

    /// <summary>Takes the images to watch.</summary>
    public WatchReply Watch(WatchRequest request)
    {
        _request = request;
        kept.Set(request.Kept.Select(ImageReference.Normalize), request.Images.Select(ImageReference.Normalize));
        filler.SetImages([.. request.Images.Select(ImageReference.Normalize)]);
        return new WatchReply();
    }

    /// <summary>Adds what the images stand for on this node.</summary>
    public void Report(StatusReply status)
    {
        var (request, snapshot) = (_request, watcher.Current);
        if (request.Images.Count == 0 || snapshot is null)
        {
            // Before the first list nothing is known, which is not the same as nothing being here.
            status.Watched = request.Images.Count == 0 ? request.Version : 0;
            return;
        }

        if (_seen is not { } seen || seen.Snapshot != snapshot || !ReferenceEquals(seen.Request, request))
        {
            _seen = seen = Look(request, snapshot, watcher.ContentStore);
        }

        status.Watched = request.Version;
        status.NotFound.AddRange(notFound.Select(request.Images));
        status.WatchedDigests = seen.Digests;
        status.WatchedSizes.AddRange(seen.Sizes);
        status.WatchedLayers.AddRange(seen.Layers.Select(image => image.State ?? filler.StateOf(image.Name)));
    }

    private static Seen Look(WatchRequest request, ImageStoreSnapshot snapshot, ContentStore? store)
    {
        var names = request.Images.Select(ImageReference.Normalize).ToArray();
        var sizes = names.Distinct(StringComparer.Ordinal).ToDictionary(name => name, _ => 0L, StringComparer.Ordinal);
        foreach (var blob in snapshot.Digests)
        {
            foreach (var image in snapshot.ImagesOf(blob))
            {
                if (sizes.TryGetValue(image, out var size) && snapshot.TryGetSize(blob, out var more))
                {
                    sizes[image] = size + more;
                }
            }
        }

        var digests = new byte[names.Length * DigestLength];
        var layers = names.Select(name => (Name: name, State: (LayerState?)LayerState.Complete)).ToArray();
        foreach (var (position, name) in names.Index())
        {
            if (snapshot.TryResolve(name, out var digest))
            {
                digest.CopyTo(digests.AsSpan(position * DigestLength, DigestLength));
                layers[position].State = store is null ? null : StateOf(store, snapshot, digest);
            }
        }

        long[] totals = [.. names.Select(name => snapshot.TryResolve(name, out _) ? sizes[name] : 0)];
        return new Seen(request, snapshot, ByteString.CopyFrom(digests), totals, layers);
    }

    /// <summary>Returns null if layers of this node's platform are missing: then the filler knows the state.</summary>
    private static LayerState? StateOf(ContentStore store, ImageStoreSnapshot snapshot, Digest digest)
    {
        var isComplete = PlatformContent.FindOwn(store, snapshot, digest).Completeness == ImageCompleteness.Complete;
        return !PlatformContent.LacksOwnPlatform(store, snapshot, digest) ? isComplete ? LayerState.Complete : null
            : isComplete ? LayerState.OtherPlatform
            : LayerState.PlatformMissing;
    }

    /// <summary>The lists have the order of the request.</summary>
    private sealed record Seen(
        WatchRequest Request, ImageStoreSnapshot Snapshot, ByteString Digests, IReadOnlyList<long> Sizes,
        IReadOnlyList<(string Name, LayerState? State)> Layers);
}
