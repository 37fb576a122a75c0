using System.Collections.Concurrent;
using Grpc.Core;
using Peili.Containerd;

namespace Peili.NodeAgent.Registry;

/// <summary>Reports the <see cref="TagVersion"/> of this node's tags.</summary>
internal sealed partial class LocalTags(
    ImageStoreWatcher watcher, ContainerdClient containerd, TimeProvider time, ILogger<LocalTags> logger)
{
    private const int MaxEntries = 4096;

    /// <summary>The longest pull that is attributed to a tag which the nodes resolved.</summary>
    private static readonly TimeSpan s_maxPull = TimeSpan.FromHours(1);

    /// <summary>A peer waits a second for the response.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, (TagVersion Version, DateTimeOffset At)> _adopted = new(StringComparer.Ordinal);

    /// <summary>Records that the nodes resolved a tag. That pull must not count as a newer answer of the registry.</summary>
    public void Adopt(string name, TagVersion version)
    {
        if (_adopted.Count >= MaxEntries)
        {
            _adopted.TryRemove(_adopted.MinBy(entry => entry.Value.At));
        }

        _adopted[name] = (version, time.GetUtcNow());
    }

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
                version = version with { Completeness = new PlatformContent(store, snapshot.Contains, architecture).Check(digest) };
            }

            var pulledAt = await containerd.GetImageUpdateTimeAsync(name, s_timeout, cancellationToken) ?? version.NamedAt;
            var isAdopted = _adopted.TryGetValue(name, out var adopted) && adopted.Version.Digest == digest
                && pulledAt - adopted.At < s_maxPull;
            return version with { NamedAt = isAdopted ? adopted.Version.NamedAt : pulledAt };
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
