using Grpc.Core;
using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Serving;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// Reports the <see cref="TagVersion"/> of this node's tags. It asks containerd, because the watcher's snapshot lags behind a pull that has
/// just ended, and a wrong answer gives other nodes the tag's older image.
/// </summary>
internal sealed partial class LocalTags(ImageStoreWatcher watcher, LocalContent local, AdoptedTags adopted, ILogger<LocalTags> logger)
{
    /// <summary>A version without a time loses, so containerd gets nearly all the time that a peer waits for the response.</summary>
    private static readonly TimeSpan s_timeout = TagPoll.HolderPatience - TimeSpan.FromMilliseconds(500);

    /// <summary>Describes a manifest for the architecture of the node that asks; null if this node does not offer it.</summary>
    public async Task<TagVersion?> FindAsync(ContentRequest request, string architecture, CancellationToken cancellationToken)
    {
        var image = await ReadAsync(request, cancellationToken);
        using var found = await local.OpenAsync(request, image, cancellationToken);
        return found is null ? null : Describe(image, found.Digest, architecture);
    }

    /// <summary>Asks containerd for the image of a request. If it does not answer, the watcher's snapshot does.</summary>
    public async Task<ImageState> ReadAsync(ContentRequest request, CancellationToken cancellationToken)
    {
        var name = request.QualifiedName;
        try
        {
            return await watcher.ReadImageAsync(name, s_timeout, cancellationToken);
        }
        catch (RpcException exception)
        {
            LogUnknown(name, exception.Message);
            return new ImageState(name, watcher.Current ?? ImageStoreSnapshot.Empty, UpdatedAt: null);
        }
    }

    /// <summary>Describes a manifest that this node holds.</summary>
    /// <param name="image">The result of <see cref="ReadAsync"/>.</param>
    /// <param name="digest">The manifest or index.</param>
    /// <param name="architecture">The architecture of the node that asks.</param>
    public TagVersion Describe(ImageState image, Digest digest, string architecture)
    {
        var version = new TagVersion(digest, ImageCompleteness.Unknown, DateTimeOffset.UnixEpoch);
        try
        {
            if (watcher.ContentStore is { } store)
            {
                var content = new PlatformContent(store, image.Snapshot.Contains, Platform.Linux(architecture));
                version = version with { Completeness = content.Check(digest), Gap = content.FindGap(digest) };
            }

            return image.UpdatedAt is { } pulledAt ? version with { NamedAt = adopted.NamedAt(image.Name, digest, pulledAt) } : version;
        }
        catch (IOException exception)
        {
            LogUnknown(image.Name, exception.Message);
            return version;
        }
    }

    [LoggerMessage(EventId = 210, Level = LogLevel.Warning, Message = "Cannot read the state of image {Image}: {Reason}")]
    private partial void LogUnknown(string image, string reason);
}
