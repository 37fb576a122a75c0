using System.Collections.Concurrent;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// Has an agent that is short of CPU step aside for some seconds: it gives up containerd's requests, and withdraws from the hosts files,
/// because even a 404 waits for the CPU. It stays in the way of pulls that only the nodes can serve. Thread-safe.
/// </summary>
internal sealed partial class Starvation(
    AgentOptions options,
    ResolutionPolicy policy,
    OwnDelay delay,
    INodeLoad load,
    RegistryHealth health,
    UpstreamRoutes routes,
    NamesWithoutRegistry loaded,
    KeptImages kept,
    TimeProvider time,
    ILogger<Starvation> logger,
    HostsKeeper? hosts = null)
{
    /// <summary>The <see cref="OwnDelay.Arrears"/> that a pull may suffer on a node with CPU to spare.</summary>
    public static readonly TimeSpan MaxArrears = TimeSpan.FromSeconds(1.5);

    /// <summary>A busy node multiplies <see cref="MaxArrears"/> by at most this, so that a pull loses less than five seconds.</summary>
    private const double MaxSlowdown = 3;

    /// <summary>Shorter than the ten seconds after which kubelet retries a pull, so that the retry finds the agent.</summary>
    public static readonly TimeSpan PauseTime = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan s_reviewInterval = TimeSpan.FromSeconds(1);

    /// <summary>A healthy registry answers on an open connection, long before this. The proof of an outage takes more CPU time.</summary>
    private static readonly TimeSpan s_maxRecheckTime = TimeSpan.FromSeconds(10);

    /// <summary>The status reports a pause for this long.</summary>
    private static readonly TimeSpan s_reportTime = TimeSpan.FromMinutes(15);

    private readonly Lock _lock = new();

    /// <summary>The registries that have not answered since the last pause.</summary>
    private readonly ConcurrentDictionary<string, bool> _rechecked = new(StringComparer.OrdinalIgnoreCase);
    private volatile bool _isAside;
    private long? _pausedAt;

    /// <summary>Completes when containerd no longer finds the agent in the hosts files.</summary>
    public Task Withdrawal { get; private set; } = Task.CompletedTask;

    /// <summary>True if the agent has stepped aside in the last minutes.</summary>
    public bool IsRecent
    {
        get
        {
            lock (_lock)
            {
                return _pausedAt is { } pausedAt && time.GetElapsedTime(pausedAt) < s_reportTime;
            }
        }
    }

    /// <summary>On a busy node containerd is slow too, and a download of its own would only add to the load.</summary>
    private bool IsStarved =>
        delay.Arrears is var arrears && arrears > MaxArrears && arrears > MaxArrears * Math.Min(load.Slowdown, MaxSlowdown);

    /// <summary>Returns true if the agent gives up a request of containerd. The first such request begins the pause.</summary>
    public bool ShouldLeave(ContentRequest content)
    {
        if (!(_isAside || IsStarved) || !CanGoElsewhere(content))
        {
            return false;
        }

        lock (_lock)
        {
            if (!_isAside && IsStarved)
            {
                _isAside = true;
                _pausedAt = time.GetTimestamp();
                var needed = FindRegistriesThatNeedNodes();
                Withdrawal = Task.Run(() => hosts?.StepAside(needed));
                PauseAsync(needed).Detach("stepping aside");
            }

            return _isAside;
        }
    }

    /// <summary>A request for a blob names no image, so its repository counts.</summary>
    private bool CanGoElsewhere(ContentRequest content) =>
        options.Hosts.Upstream && policy.IsShared && content.Registry is { } registry
        && !loaded.HasNoRegistry(content) && !loaded.HasRepository(content) && !kept.HasRepository(content)
        && !health.Read(registry).IsDown && !_rechecked.ContainsKey(registry) && routes.Of(registry).Count > 0;

    private HashSet<string> FindRegistriesThatNeedNodes()
    {
        var failing = health.Snapshot().Where(status => !status.IsUp).Select(status => status.Registry);
        return [.. failing, .. _rechecked.Keys, .. loaded.Registries, .. kept.Registries];
    }

    private async Task PauseAsync(HashSet<string> needed)
    {
        try
        {
            LogAside(PauseTime.TotalSeconds);
            using var review = new PeriodicTimer(s_reviewInterval, time);
            var beganAt = time.GetTimestamp();
            await Withdrawal;
            while (await review.WaitForNextTickAsync())
            {
                if (time.GetElapsedTime(beganAt) >= PauseTime || !needed.IsSupersetOf(FindRegistriesThatNeedNodes()))
                {
                    break;
                }
            }
        }
        finally
        {
            Return();
        }
    }

    private void Return()
    {
        // A pull that has failed meanwhile went unseen. Its retry must find the outage known.
        foreach (var status in health.Snapshot().Where(status => status.IsUp && _rechecked.TryAdd(status.Registry, true)))
        {
            RecheckAsync(status.Registry).Detach("registry probes");
        }

        try
        {
            hosts?.StepBack();
        }
        finally
        {
            lock (_lock)
            {
                delay.Forgive();
                _isAside = false;
            }
        }
    }

    private async Task RecheckAsync(string registry)
    {
        Task probe = health.ProbeAsync(new ProbeRequest(registry, Path: null), ProbeReuse.None, ProbeWait.Full, CancellationToken.None);
        await probe.WaitAsync(s_maxRecheckTime, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _rechecked.TryRemove(registry, out _);
    }

    [LoggerMessage(EventId = 213, Level = LogLevel.Warning, Message =
        "The agent gets too little CPU, and leaves pulls to their registries for {Seconds} s. Raise its CPU limit, or its CPU request")]
    private partial void LogAside(double seconds);
}
