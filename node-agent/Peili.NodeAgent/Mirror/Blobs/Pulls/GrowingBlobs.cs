using Peili.Containerd;
using Peili.Containerd.Ingests;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>What this node's containerd is receiving. Follows the content store to wherever containerd says that it is.</summary>
internal sealed class GrowingBlobs(
    AgentOptions options, ImageStoreWatcher images, FailureTable failures, TimeProvider time, ILogger<IngestWatcher> logger) : IDisposable
{
    private readonly Lock _lock = new();
    private ContentStore? _store;
    private IngestWatcher? _watcher;

    /// <summary>Told of every change of an ingest's state, on the watcher's own thread: be quick.</summary>
    public Action<GrowingBlob, GrowingBlobState>? Changed { get; set; }

    /// <summary>The ingest of a blob; null if there is none.</summary>
    public GrowingBlob? Find(Digest digest) => Follow()?.Find(digest);

    /// <summary>Begins to follow, where the content store is known by now.</summary>
    public IngestWatcher? Follow()
    {
        if (images.ContentStore is not { } store || ReferenceEquals(store, _store))
        {
            return _watcher;
        }

        lock (_lock)
        {
            if (!ReferenceEquals(store, _store))
            {
                _watcher?.Dispose();
                var timing = new IngestWatcherOptions
                {
                    TimeProvider = time,
                    StallAfter = TransferTiming.MaxSilence,
                    ThreadFailed = failures.RecorderFor("ingest watch"),
                };
                _watcher = new IngestWatcher(
                    store, options.ContainerdNamespace, timing, (blob, state) => Changed?.Invoke(blob, state), logger);
                _store = store;
            }

            return _watcher;
        }
    }

    public void Dispose() => _watcher?.Dispose();
}
