using System.Threading.Channels;

namespace Peili.Containerd;

/// <summary>
/// What changed in containerd's store and was not looked at yet, told by events, by the directory of blobs and by the clock. The
/// first report is looked at at once, and a burst of them in batches. Safe for use by many threads.
/// </summary>
internal sealed class StoreChanges(TimeProvider timeProvider)
{
    /// <summary>If more images have changed, one list is cheaper than a call for each.</summary>
    public const int MaxImages = 128;

    // As many as inotify queues by default; what is beyond that is not worth telling apart.
    private const int MaxBlobs = 16_384;

    // Each look costs calls to containerd and wakes every reader of the snapshots, however often the store changes.
    private static readonly TimeSpan s_minInterval = TimeSpan.FromMilliseconds(100);

    private readonly Channel<bool> _signal =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private readonly Lock _lock = new();
    private Batch _batch = new();
    private long? _takenAt;

    /// <summary>Anything may have changed.</summary>
    public void ReportEverything() => Report(batch => batch.Everything = true);

    /// <summary>An image came, went or stands for something else.</summary>
    public void ReportImage(string name) => Report(batch =>
    {
        if (batch.Images.Count <= MaxImages)
        {
            batch.Images.Add(name);
        }
    });

    /// <summary>A blob may have come or gone in the namespace.</summary>
    public void ReportBlob(Digest digest) => Report(digest, gone: false);

    /// <summary>A blob's file is gone, and so is the blob in every namespace.</summary>
    public void ReportGone(Digest digest) => Report(digest, gone: true);

    /// <summary>Waits until something was reported, and until the last look is long enough ago.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        await _signal.Reader.WaitToReadAsync(cancellationToken);
        var rest = _takenAt is { } takenAt ? s_minInterval - timeProvider.GetElapsedTime(takenAt) : TimeSpan.Zero;
        if (rest > TimeSpan.Zero)
        {
            await Task.Delay(rest, timeProvider, cancellationToken);
        }
    }

    /// <summary>Takes what was reported since the last time.</summary>
    public Batch Take()
    {
        _takenAt = timeProvider.GetTimestamp();
        _signal.Reader.TryRead(out _);
        lock (_lock)
        {
            var batch = _batch;
            _batch = new Batch();
            return batch;
        }
    }

    private void Report(Digest digest, bool gone) => Report(batch =>
    {
        if (batch.Blobs.Count < MaxBlobs)
        {
            batch.Blobs[digest] = gone;
        }
        else
        {
            batch.Everything = true;
        }
    });

    private void Report(Action<Batch> change)
    {
        lock (_lock)
        {
            change(_batch);
        }

        _signal.Writer.TryWrite(true);
    }

    /// <summary>What was reported between two looks.</summary>
    internal sealed class Batch
    {
        public bool Everything { get; set; }

        /// <summary>The names of changed images. Incomplete if there are more than <see cref="MaxImages"/>.</summary>
        public HashSet<string> Images { get; } = new(StringComparer.Ordinal);

        /// <summary>The blobs, and whether the last word of each was that its file is gone.</summary>
        public Dictionary<Digest, bool> Blobs { get; } = [];
    }
}
