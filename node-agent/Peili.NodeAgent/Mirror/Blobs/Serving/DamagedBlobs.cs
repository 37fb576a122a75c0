using System.Collections.Concurrent;
using Grpc.Core;
using Peili.Containerd;
using Peili.Containerd.Pinning;
using Peili.Flavors;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.Terminal;

namespace Peili.NodeAgent.Mirror.Blobs.Serving;

/// <summary>Reports the blobs that a request has found damaged, unreadable or missing, each until it is repaired or removed.</summary>
internal sealed class DamagedBlobs(
    AgentOptions options, ImageStoreWatcher watcher, ContainerdClient containerd, FailureTable failures, TimeProvider time)
{
    /// <summary>The job under which all trouble with stored blobs is reported. Its items are digests, and each is checked here.</summary>
    public const string JobName = "content store";

    private const int MaxNamedImages = 10;
    private const int BlockSize = 64 * 1024;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(10);

    /// <summary>The write times of the files with wrong content.</summary>
    private readonly ConcurrentDictionary<Digest, DateTime> _writeTimes = new();

    /// <summary>The blobs to check, each with the offset up to which it was readable. A lasting error thus costs one read.</summary>
    private readonly ConcurrentDictionary<Digest, long> _suspects = new();

    /// <summary>Reports a file with wrong content.</summary>
    public void Report(Digest digest, DateTime writtenAt)
    {
        if (Suspect(digest))
        {
            _writeTimes[digest] = writtenAt;
            failures.Record(Describe(digest, "is damaged"));
        }
    }

    /// <summary>Adds a blob to the next check. Returns false if there are too many.</summary>
    public bool Suspect(Digest digest) =>
        _suspects.ContainsKey(digest) || (_suspects.Count < FailureTable.MaxItemsPerJob && _suspects.TryAdd(digest, 0));

    /// <summary>Checks until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(s_period, time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            await CheckAsync(cancellationToken);
        }
    }

    /// <summary>Renews or clears the report of each blob.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        if (watcher.ContentStore is not { } store)
        {
            return;
        }

        foreach (var failure in failures.Read().Where(failure => failure.Job == JobName))
        {
            Suspect(Digest.Parse(failure.Item));
        }

        foreach (var digest in _suspects.Keys)
        {
            try
            {
                await CheckAsync(store, digest, cancellationToken);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                failures.Record(Failure.Of(JobName, digest.ToString(), exception), exception);
            }
            catch (RpcException away) when (away.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                // The watcher reports a containerd that is away, and the blob stays a suspect.
            }
        }
    }

    private async Task CheckAsync(ContentStore store, Digest digest, CancellationToken cancellationToken)
    {
        if (_writeTimes.TryGetValue(digest, out var writtenAt) && store.GetWriteTime(digest) == writtenAt)
        {
            failures.Record(Describe(digest, "is damaged"));
            return;
        }

        _writeTimes.TryRemove(digest, out _);
        using var file = store.TryOpenBlob(digest);
        if (file is not null)
        {
            await ReadToEndAsync(digest, file, cancellationToken);
        }
        else if (await IsLostAsync(store, digest, cancellationToken))
        {
            failures.Record(Describe(digest, "has no file"));
            return;
        }

        // A report may have come meanwhile.
        if (!_writeTimes.ContainsKey(digest))
        {
            _suspects.TryRemove(digest, out _);
            failures.Clear(JobName, digest.ToString());
        }
    }

    /// <summary>The snapshot lags behind a garbage collection, so containerd is asked. A wrong directory is no fault of a blob.</summary>
    private async Task<bool> IsLostAsync(ContentStore store, Digest digest, CancellationToken cancellationToken) =>
        Directory.Exists(store.BlobDirectory) && await containerd.GetContentInfoAsync(digest, cancellationToken) is not null;

    private async Task ReadToEndAsync(Digest digest, BlobFile file, CancellationToken cancellationToken)
    {
        var block = new byte[BlockSize];
        var offset = _suspects.GetValueOrDefault(digest);
        while (await RandomAccess.ReadAsync(file.Handle, block, offset, cancellationToken) is > 0 and var count)
        {
            offset += count;
            _suspects[digest] = offset;
        }
    }

    private Failure Describe(Digest digest, string fault)
    {
        var images = FindImages(watcher.Current ?? ImageStoreSnapshot.Empty, digest);
        var names = images.Count == 0 ? "an unknown image" : NameList.Join(images, MaxNamedImages);
        var command = FlavorCatalog.BuiltIn.GetOrUnknown(options.Flavor).Tools.RemoveImage;

        // containerd keeps the damaged blob, and fetches no other, as long as any image has it.
        var remedy = images.Count > 1
            ? $"Check the node's disk. Then remove all of {names} from the node ({command}), before you pull any of them again."
            : $"Check the node's disk. Then remove {names} from the node ({command}), and pull it again.";
        return new Failure(JobName, digest.ToString(), $"this blob of {names} {fault}", remedy);
    }

    /// <summary>Returns one name for each image with a blob. CRI names an image by its tag, by its digest and by its ID.</summary>
    private static List<string> FindImages(ImageStoreSnapshot snapshot, Digest digest)
    {
        var tagsFirst = snapshot.ImagesReferringTo(digest)
            .OrderBy(name => name.StartsWith(ImagePins.Prefix, StringComparison.Ordinal))
            .ThenBy(name => name.Contains("sha256:", StringComparison.Ordinal)).ThenBy(name => name, StringComparer.Ordinal);
        return [.. tagsFirst.DistinctBy(name => snapshot.Targets.GetValueOrDefault(name))];
    }
}
