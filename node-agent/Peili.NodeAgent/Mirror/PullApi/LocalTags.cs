using Grpc.Core;
using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Reports the <see cref="TagVersion"/> of this node's tags.</summary>
internal sealed partial class LocalTags(
    ImageStoreWatcher watcher, ContainerdClient containerd, AdoptedTags adopted, ILogger<LocalTags> logger)
{
    /// <summary>A version without a time loses, so containerd gets nearly all the time that a peer waits for the response.</summary>
    private static readonly TimeSpan s_timeout = TagPoll.HolderPatience - TimeSpan.FromMilliseconds(500);

    /// <summary>Describes a tag that this node holds.</summary>
    /// <param name="name">The image's name, as containerd has it.</param>
    /// <param name="digest">Its target.</param>
    /// <param name="architecture">The architecture of the node that asks.</param>
    /// <param name="cancellationToken">Cancels the call to containerd.</param>
    public async Task<TagVersion> DescribeAsync(string name, Digest digest, string architecture, CancellationToken cancellationToken)
    {
        var version = new TagVersion(digest, ImageCompleteness.Unknown, DateTimeOffset.UnixEpoch);
        try
        {
            if (watcher is { ContentStore: { } store, Current: { } snapshot })
            {
                var content = new PlatformContent(store, snapshot.Contains, Platform.Linux(architecture));
                version = version with { Completeness = content.Check(digest), Gap = content.FindGap(digest) };
            }

            return await containerd.GetImageUpdateTimeAsync(name, digest, s_timeout, cancellationToken) is { } pulledAt
                ? version with { NamedAt = adopted.NamedAt(name, digest, pulledAt) }
                : version;
        }
        catch (Exception exception) when (exception is IOException or RpcException)
        {
            LogUnknown(name, exception.Message);
            return version;
        }
    }

    [LoggerMessage(EventId = 210, Level = LogLevel.Warning, Message = "Cannot read the state of image {Image}: {Reason}")]
    private partial void LogUnknown(string image, string reason);
}
