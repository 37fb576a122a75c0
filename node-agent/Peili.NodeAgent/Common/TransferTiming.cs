using Peili.Containerd;
using Peili.Containerd.Configuration;

namespace Peili.NodeAgent.Common;

/// <summary>The durations on the path of a blob. A wait for a peer also grows with the measured round trip to that peer.</summary>
internal static class TransferTiming
{
    /// <summary>Polling interval of a complete ingest. containerd commits it microseconds after it closes the file.</summary>
    public static readonly TimeSpan CommitPoll = TimeSpan.FromMilliseconds(10);

    /// <summary>Silence of a holder after which the next one is asked too. A live peer responds within milliseconds.</summary>
    public static readonly TimeSpan HedgeDelay = TimeSpan.FromMilliseconds(30);

    /// <summary>Interval at which the streams of a split download are rebalanced: about one request of each.</summary>
    public static readonly TimeSpan RebalanceInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Pause between two attempts, and the first poll of a parent, which may hang. Too short for a user to notice.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>The least that a registry is assumed to take for a request, with its token and its redirect to a CDN.</summary>
    public static readonly TimeSpan MinUpstreamLatency = TimeSpan.FromMilliseconds(100);

    /// <summary>Interval at which a transfer checks its source, and the shortest timeout. TCP retransmits after 200 ms.</summary>
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Interval between signs of life: polls of a parent, and reports to the trackers, whose lease lasts 2 s. A holder may be silent this
    /// long before one in another zone is asked too.
    /// </summary>
    public static readonly TimeSpan Heartbeat = TimeSpan.FromMilliseconds(500);

    /// <summary>The longest that a request waits for the check of a refused ingest: enough to hash a gigabyte.</summary>
    public static readonly TimeSpan RefusalWait = TimeSpan.FromSeconds(1);

    /// <summary>A node that misses three heartbeats has stalled, and its children look for another parent.</summary>
    public static readonly TimeSpan RelayStall = TimeSpan.FromSeconds(1.5);

    /// <summary>The delay that faulty peers may cause a pull, over all its blobs.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    /// <summary>Timeout of a peer while upstream is down. A busy node can stall this long.</summary>
    public static readonly TimeSpan OutageTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Time without a byte from upstream after which one more node tries. The pull then loses less than 10 s.</summary>
    public static readonly TimeSpan OriginStall = TimeSpan.FromSeconds(7);

    /// <summary>Lifetime of what belongs to one attempt of a pull. kubelet retries after 10 s.</summary>
    public static readonly TimeSpan Attempt = TimeSpan.FromSeconds(10);

    /// <summary>The longest search for a source while upstream is down: three timeouts of a holder.</summary>
    public static readonly TimeSpan OutageSearch = TimeSpan.FromSeconds(10);

    /// <summary>The latest that containerd gets headers: 20 s.</summary>
    public static readonly TimeSpan MaxHeaderDelay = PullBehavior.HeaderTimeout * 2 / 3;

    /// <summary>Lifetime of what is kept for kubelet's next two retries: a peer's slowness, and the good parts of a refused blob.</summary>
    public static readonly TimeSpan Retries = TimeSpan.FromMinutes(1);

    /// <summary>Timeout of a transfer that is alive and moves no byte. containerd may wait less; see <see cref="MaxSilenceFor"/>.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(2);

    /// <summary>Twice kubelet's longest backoff: the lifetime of what is known about corrupt blobs and failed downloads.</summary>
    public static readonly TimeSpan Backoff = TimeSpan.FromMinutes(10);

    /// <summary>The longest that a download is followed. Few images take longer.</summary>
    public static readonly TimeSpan MaxDownload = TimeSpan.FromHours(1);

    /// <summary>Returns how long a pull may wait without a byte, so that its containerd can still try upstream.</summary>
    public static TimeSpan MaxSilenceFor(ReleaseNumber? release)
    {
        var limit = PullBehavior.ProgressTimeoutOf(release) * 2 / 3;
        return limit < MaxSilence ? limit : MaxSilence;
    }
}
