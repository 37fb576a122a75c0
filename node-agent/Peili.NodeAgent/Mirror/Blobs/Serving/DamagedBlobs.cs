using System.Collections.Concurrent;
using Peili.Containerd;
using Peili.Hosting;

namespace Peili.NodeAgent.Mirror.Blobs.Serving;

/// <summary>Reports the damaged blobs of this node, each until its file is removed or replaced.</summary>
internal sealed class DamagedBlobs(ImageStoreWatcher watcher, FailureTable failures, TimeProvider time)
{
    /// <summary>The job under which all trouble with stored blobs is reported.</summary>
    public const string JobName = "content store";

    private const string Remedy = "Check the node's disk. Then remove the image from the node (crictl rmi), and pull it again.";

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<Digest, DateTime> _writeTimes = new();

    public void Report(Digest digest, DateTime writtenAt)
    {
        if (_writeTimes.Count >= FailureTable.MaxItemsPerJob)
        {
            return;
        }

        _writeTimes[digest] = writtenAt;
        var image = watcher.Current?.ImagesOf(digest).Order(StringComparer.Ordinal).FirstOrDefault();
        failures.Record(new Failure(JobName, digest.ToString(), $"this blob of {image ?? "an unknown image"} is damaged", Remedy));
    }

    /// <summary>Clears reports until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(s_period, time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            foreach (var (digest, _) in _writeTimes.Where(blob => watcher.ContentStore?.GetWriteTime(blob.Key) != blob.Value))
            {
                _writeTimes.TryRemove(digest, out _);
                failures.Clear(JobName, digest.ToString());
            }
        }
    }
}
