using Peili.AgentApi.Reports.Status;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream.Health;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// The running and the recent pulls of this node. A request for a blob names only a repository, so it belongs to the pull that last
/// resolved a name there.
/// </summary>
internal sealed partial class PullTable(
    IRegistryHealth health, TimeProvider time, ILogger<PullTable> logger, NamesWithoutRegistry? loaded = null, INodeLoad? load = null)
{
    public const int MaxRunning = 4096;
    public const int MaxFinished = 100;

    /// <summary>Resolutions of a name that follow each other within this time belong to one pull.</summary>
    private static readonly TimeSpan s_resolutionSpan = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly Dictionary<PullKey, Pull> _latest = [];
    private readonly HashSet<Pull> _running = [];
    private readonly Queue<PullReport> _finished = [];

    public UpstreamRates Rates { get; } = new();

    public ZoneLink OtherZones { get; } = new(time);

    /// <summary>Begins a pull when a client resolves a name. containerd resolves it at several of the agent's hosts in turn.</summary>
    public void Begin(ContentRequest resolution, bool isRetry)
    {
        lock (_lock)
        {
            if (_latest.GetValueOrDefault(KeyOf(resolution, isBackground: false)) is { HasDownloads: false } earlier)
            {
                isRetry |= earlier.IsRetry && earlier.Idle < s_resolutionSpan;
                _running.Remove(earlier);
            }

            Add(new Pull(resolution, isRetry, time) { IsLoaded = IsLoaded(resolution) });
        }
    }

    /// <summary>Returns the pull that a request belongs to.</summary>
    /// <param name="content">The request.</param>
    /// <param name="isBackground">True for the agent's own fetch. It never shares a pull, and thus a budget, with a client.</param>
    public Pull Of(ContentRequest content, bool isBackground = false)
    {
        lock (_lock)
        {
            return _latest.GetValueOrDefault(KeyOf(content, isBackground)) is { } pull && pull.Idle < TransferTiming.Attempt
                ? pull
                : Add(new Pull(content, isRetry: false, time) { IsBackground = isBackground, IsLoaded = IsLoaded(content) });
        }
    }

    /// <summary>Returns the latest pull from a request's repository; null if it has ended.</summary>
    public Pull? Find(ContentRequest content)
    {
        lock (_lock)
        {
            var pull = _latest.GetValueOrDefault(KeyOf(content, isBackground: false));
            return pull?.Idle < TransferTiming.Attempt ? pull : null;
        }
    }

    public PullState StateOf(Pull pull)
    {
        var slowdown = load?.Slowdown ?? 1;
        if (pull.IsBackground || pull.IsLoaded)
        {
            return pull.Measure(UpstreamCondition.Down) with { Slowdown = slowdown };
        }

        if (pull.Registry is not { } registry)
        {
            return pull.Measure(UpstreamCondition.Unknown) with { Slowdown = slowdown };
        }

        var condition = health.Read(registry, mayRefresh: true);
        var upstream = condition.IsUp ? UpstreamCondition.Up : UpstreamCondition.Unknown;
        if (pull.IsRetry || condition.IsDown)
        {
            upstream = UpstreamCondition.Down;
        }

        return pull.Measure(upstream) with
        {
            UpstreamRate = Rates.Of(registry),
            UpstreamLatency = Rates.LatencyOf(registry),
            StaysInZone = upstream == UpstreamCondition.Up && OtherZones.IsSlow,
            Pulls = Math.Max(1, CountBusy()),
            Slowdown = slowdown,
        };
    }

    /// <summary>Returns the pulls that downloaded something, the newest first.</summary>
    public IReadOnlyList<PullReport> List()
    {
        lock (_lock)
        {
            var running = _running.Where(pull => pull.HasDownloads).Select(pull => pull.Report());
            return [.. running.Concat(_finished).OrderByDescending(report => report.Started).Take(MaxFinished)];
        }
    }

    /// <summary>Returns the newest pull of each repository, if it has been idle for a moment. It may be waiting in containerd.</summary>
    public List<Pull> FindIdle()
    {
        lock (_lock)
        {
            return [.. _latest.Values.Where(pull => pull.Idle > TransferTiming.Tick)];
        }
    }

    /// <summary>Ends and logs the pulls that have been idle for the time of one attempt.</summary>
    public void FinishIdle()
    {
        List<PullReport> reports = [];
        lock (_lock)
        {
            foreach (var pull in _running.Where(pull => pull.Idle >= TransferTiming.Attempt).ToList())
            {
                _running.Remove(pull);
                if (_latest.GetValueOrDefault(KeyOf(pull)) == pull)
                {
                    _latest.Remove(KeyOf(pull));
                }

                if (pull.HasDownloads)
                {
                    reports.Add(pull.Report());
                    _finished.Enqueue(reports[^1]);
                }
            }

            while (_finished.Count > MaxFinished)
            {
                _finished.Dequeue();
            }
        }

        foreach (var pull in reports)
        {
            var reasons = pull.UpstreamReasons.Count > 0 ? pull.DescribeReasons() : "none";
            LogPull(
                pull.Image, pull.Seconds, pull.PeerBytes, pull.RelayBytes, pull.UpstreamBytes, reasons, pull.WaitedSeconds,
                pull.LostSeconds);
        }
    }

    private static PullKey KeyOf(ContentRequest content, bool isBackground) => new(content.Registry, content.Path.Repository, isBackground);

    private static PullKey KeyOf(Pull pull) => new(pull.Registry, pull.Repository, pull.IsBackground);

    private int CountBusy()
    {
        lock (_lock)
        {
            return _running.Count(pull => pull.HasRequests && !pull.IsBackground);
        }
    }

    private bool IsLoaded(ContentRequest request) => loaded?.Contains(request) == true;

    private Pull Add(Pull pull)
    {
        if (_running.Count < MaxRunning)
        {
            _running.Add(_latest[KeyOf(pull)] = pull);
        }

        return pull;
    }

    [LoggerMessage(EventId = 440, Level = LogLevel.Information, Message =
        "Pull of {Image} took {Seconds:0.0} s: {PeerBytes} bytes from peers, {RelayBytes} relayed, {UpstreamBytes} from upstream " +
        "(blobs: {Reasons}). Waited {WaitedSeconds:0.0} s for other nodes' downloads, lost {LostSeconds:0.0} s to peers")]
    private partial void LogPull(
        string image, double seconds, long peerBytes, long relayBytes, long upstreamBytes, string reasons, double waitedSeconds,
        double lostSeconds);

    private readonly record struct PullKey(string? Registry, string Repository, bool IsBackground);
}
