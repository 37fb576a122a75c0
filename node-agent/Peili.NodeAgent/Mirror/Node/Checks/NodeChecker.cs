using Peili.AgentApi.Reports.Checks;
using Peili.Containerd;
using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>
/// Checks this node, as <c>peili-agent check</c> does, while the agent runs: whenever something that the last check looked at has changed,
/// and once a minute in any case. A check that finds a fault after a change is repeated, for a containerd that was restarted needs a while.
/// </summary>
internal sealed partial class NodeChecker(
    AgentOptions options, LayerKeeper layers, LinkProbe link, FailureTable failures, TimeProvider time, ILogger<NodeChecker> logger,
    HostsKeeper? hosts = null)
{
    public const string JobName = "node check";

    private const string Item = "containerd's files";

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(1);

    private readonly FlavorCatalog _flavors = FlavorCatalog.BuiltIn;
    private ObservedHost _host = new();
    private long _checkedAt;
    private long _changedAt;
    private bool _hasFailed;
    private AgentFacts? _facts;
    private volatile CheckReport? _report;

    /// <summary>What the last check found; null before the first has ended.</summary>
    public CheckReport? Report => _report;

    /// <summary>Checks again and again until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Period, time);
        do
        {
            await CheckIfDueAsync(cancellationToken);
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }

    /// <summary>Checks the node if there is a reason to. A check costs about as much CPU time as a small pull.</summary>
    public async Task CheckIfDueAsync(CancellationToken cancellationToken)
    {
        // The files of an agent that has stepped aside would read as a fault.
        if (hosts?.IsAside != true && IsDue())
        {
            _checkedAt = time.GetTimestamp();
            _host = new ObservedHost();
            await CheckAsync(_host, cancellationToken);
        }
    }

    /// <summary>Checks once. Others change the node's files at any moment, so only a second failure in a row ends the verdict.</summary>
    public async Task CheckAsync(HostRoot host, CancellationToken cancellationToken)
    {
        try
        {
            var facts = ReadFacts();
            _facts = facts;
            var node = await LookAsync(host, facts, cancellationToken);
            var report = NodeCheck.Run(node);
            _report = facts.Obstacle is { } obstacle ? report.With(node, [obstacle]) : report;
            _hasFailed = false;
            failures.Clear(JobName, Item);
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            if (_hasFailed)
            {
                failures.Record(Failure.Of(JobName, Item, exception), exception);
                _report = WithoutVerdict();
            }
            else
            {
                LogFailed(exception.Message);
            }

            _hasFailed = true;
        }
    }

    /// <summary>The last known settings and notes stay, because pulls and kept layers go by them.</summary>
    private CheckReport WithoutVerdict()
    {
        if (_report is { } last)
        {
            var notes = last.Findings.Where(finding => finding.Severity == FindingSeverity.Information);
            return last with { Verdict = FlavorVerdict.Unknown, Findings = [.. notes] };
        }

        var flavor = options.Flavor is { } name ? _flavors.Get(name) : _flavors.Unknown;
        return new CheckReport
        {
            Flavor = flavor.Name,
            FlavorTitle = flavor.Title,
            ContainerdVersion = null,
            Verdict = FlavorVerdict.Unknown,
            Socket = options.ContainerdSocket,
            ConfigFiles = [],
            ConfigPath = "",
            Findings = [],
        };
    }

    private bool IsDue()
    {
        if (_hasFailed || _host.HasChanged() || _facts != ReadFacts())
        {
            _changedAt = time.GetTimestamp();
            return true;
        }

        // A containerd that did not answer may do so again without a trace in any file.
        var verdict = _report?.Verdict ?? FlavorVerdict.Unknown;
        var isSettling = verdict != FlavorVerdict.Compatible && time.GetElapsedTime(_changedAt) <= Settling;
        return verdict == FlavorVerdict.Unknown || isSettling || time.GetElapsedTime(_checkedAt) >= Longest;
    }

    private AgentFacts ReadFacts() => new(hosts?.State.Obstacle, hosts?.State.IsLinked == true, layers.Fault);

    private async Task<NodeUnderCheck> LookAsync(HostRoot host, AgentFacts facts, CancellationToken cancellationToken)
    {
        var flavor = options.Flavor is { } name ? _flavors.Get(name) : _flavors.Detect(new HostFacts(host));
        var node = new NodeUnderCheck
        {
            Host = host,
            Flavor = flavor,
            Release = null,
            SocketPath = options.ContainerdSocket,
            NamedConfigFile = options.ContainerdConfig,
            HostsDirectory = options.HostsDirectory ?? flavor.Paths.Hosts ?? _flavors.Unknown.Paths.Hosts!,
            CanWriteHosts = Directory.Exists(options.HostsDirectory) && !WriteAccess.IsDenied(options.HostsDirectory),
            IsRunningAgent = true,
            WantsFallback = options.Hosts.Upstream,
            MirroredRegistries = options.Registries.Count > 0 ? options.Registries : [HostsDirectory.Default],
            StatePath = options.StatePath,
            Agent = HostsTarget.AgentUrl(options.RegistryAddress),
            KeepsLayers = options.Layers.IsOn,
            LayersFault = facts.LayersFault,
            IsLayerDiskFull = layers.IsDiskFull,
        };
        node = await node.AskedAsync(cancellationToken);
        return node with { LinkFault = await link.FindFaultAsync(node.Daemon?.Started, cancellationToken) };
    }

    [LoggerMessage(EventId = 129, Level = LogLevel.Warning, Message = "Cannot check this node, retrying: {Reason}")]
    private partial void LogFailed(string reason);

    /// <summary>What a check takes from other parts of the agent. No file shows a change of it.</summary>
    private sealed record AgentFacts(NodeFinding? Obstacle, bool IsLinked, string? LayersFault);
}
