using Google.Protobuf;
using Peili.AgentApi;
using Peili.Containerd;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Features.ImageSets;

/// <summary>
/// Takes the images of ImageSets from the operator. For an operator that reads no inventory, it also reports which of them are here.
/// </summary>
internal sealed class WatchedImages(
    ImageStoreWatcher watcher, KeptImages kept, LayerFiller filler, ImageSetLayers layers, HeldImages images, NotFoundReports notFound)
{
    private const int DigestLength = 32;

    private volatile Watched _watched = new(new WatchRequest(), []);

    /// <summary>Replaces the images.</summary>
    public WatchReply Watch(WatchRequest request)
    {
        string[] names = [.. request.Images.Select(ImageReference.Normalize)];
        _watched = new Watched(request, names);
        kept.Set(request.Kept.Select(ImageReference.Normalize), request.Unverified.Select(ImageReference.Normalize), names);
        layers.SelectsWorkloads = request.SelectsWorkloads;
        filler.SetImages(names, request.Repositories);
        return new WatchReply();
    }

    /// <summary>Adds the part of the report whose changes are announced.</summary>
    public void Report(StatusReply status)
    {
        var (request, names) = _watched;
        status.NotFound.AddRange(notFound.Select(request.Images, names));
        if (request.Partial)
        {
            return;
        }

        if (names.Length == 0)
        {
            status.Watched = request.Version;
            return;
        }

        // Before containerd's first list nothing is known, which is not the same as nothing being here.
        if (watcher.Current is { } snapshot)
        {
            status.Watched = request.Version;
            ReportPositions(status, snapshot, names);
        }
    }

    /// <summary>Adds the version of a partial list. It is not announced, because the reply to the request has confirmed it.</summary>
    public void ReportPartialVersion(StatusReply status)
    {
        if (_watched.Request is { Partial: true } request && status.Watched == 0)
        {
            status.Watched = request.Version;
        }
    }

    private void ReportPositions(StatusReply status, ImageStoreSnapshot snapshot, string[] names)
    {
        var digests = new byte[names.Length * DigestLength];
        foreach (var (position, name) in names.Index())
        {
            var image = images.Find(snapshot, name);
            image?.Target.CopyTo(digests.AsSpan(position * DigestLength, DigestLength));
            status.WatchedSizes.Add(image?.Size ?? 0);
            status.WatchedLayers.Add(image?.Layers ?? LayerState.Complete);
        }

        status.WatchedDigests = UnsafeByteOperations.UnsafeWrap(digests);
    }

    /// <summary>A request, and containerd's name for each of its images.</summary>
    private sealed record Watched(WatchRequest Request, string[] Names);
}
