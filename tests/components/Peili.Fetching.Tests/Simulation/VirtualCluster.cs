using System.Globalization;
using System.Net;
using Peili.Containerd.Configuration;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>
/// Nodes, a registry and their network on virtual time. The fetch engines and the trackers are real. containerd, the registry and HTTP are
/// scripted. Set the properties, and call <see cref="RunAsync"/> once.
/// </summary>
internal sealed class VirtualCluster
{
    private const int TraceLines = 150;

    private readonly List<VirtualNode> _nodes = [];
    private readonly Queue<string> _trace = [];
    private readonly List<Exception> _defects = [];
    private long _startedAt;

    public VirtualCluster() => Registry = new ScriptedRegistry(this);

    public int NodeCount { get; init; } = 3;

    /// <summary>The number of zones. Neighbouring nodes share one.</summary>
    public int Zones { get; init; } = 1;

    /// <summary>False for the control of a measurement.</summary>
    public bool HasAgents { get; init; } = true;

    /// <summary>The release of containerd.</summary>
    public ReleaseNumber Release { get; init; } = new(2, 1, 0);

    /// <summary>Set it to use <see cref="ScriptedRegistry.CorruptResponses"/>. Ingests then write their bytes to files.</summary>
    public bool MayCorruptDownloads { get; init; }

    public RelayOptions Relay { get; init; } = new();

    /// <summary>The overlay's source of chance.</summary>
    public Random Random { get; init; } = new(1);

    /// <summary>Set to let each pull begin its layers in another order, as containerd's goroutines do.</summary>
    public Random? LayerOrder { get; init; }

    /// <summary>The agents' log entries above the level Debug.</summary>
    public List<string> Remarks { get; } = [];

    /// <summary>The link that all traffic between zones shares.</summary>
    public Link BetweenZones { get; init; } = new(VirtualNode.LinkRate, TimeSpan.FromMilliseconds(2));

    /// <summary>The virtual time after which the script counts as hung.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromMinutes(20);

    public VirtualClock Clock { get; } = new();

    public ScriptedRegistry Registry { get; }

    public IReadOnlyList<VirtualNode> Nodes => _nodes;

    /// <summary>Selects the newest patch of a containerd release by its first two numbers.</summary>
    public static ReleaseNumber ParseRelease(string release)
    {
        var version = Version.Parse(release);
        return new ReleaseNumber(version.Major, version.Minor, int.MaxValue);
    }

    /// <summary>Starts the nodes, lets the agents meet, and runs a script. If it fails, the test's output has the last log lines.</summary>
    public async Task RunAsync(Func<VirtualCluster, Task> script)
    {
        try
        {
            await Clock.RunAsync(() => StartAndRunAsync(script), Limit);
            _defects.ShouldBeEmpty();
        }
        catch
        {
            TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', [.. _trace, .. _defects.Select(defect => $"{defect}")]));
            throw;
        }
        finally
        {
            _nodes.ForEach(node => node.Dispose());
        }
    }

    public VirtualNode FindNode(IPEndPoint address) => _nodes.First(node => node.Address.Equals(address));

    /// <summary>Returns the route from one agent to another.</summary>
    public Route RouteBetween(VirtualNode sender, VirtualNode receiver)
    {
        Link[] links = sender.Zone == receiver.Zone
            ? [sender.Sending, receiver.Receiving]
            : [sender.Sending, BetweenZones, receiver.Receiving];
        return new Route(Clock, links, () => sender.IsSilent || sender.IsAgentHung || receiver.IsSilent || receiver.IsAgentHung);
    }

    public Task WaitAsync(double seconds) => Clock.DelayAsync(TimeSpan.FromSeconds(seconds));

    public async Task WaitUntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await WaitAsync(seconds: 0.005);
        }
    }

    /// <summary>Fails the test if a task that nobody awaits throws.</summary>
    public void Watch(Task task) => _ = task.ContinueWith(
        failed => _defects.Add(failed.Exception!), CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    public void Trace(string node, string message)
    {
        var seconds = Clock.GetElapsedTime(_startedAt).TotalSeconds;
        _trace.Enqueue(string.Create(CultureInfo.InvariantCulture, $"{seconds,8:0.000} {node} {message}"));
        if (_trace.Count > TraceLines)
        {
            _trace.Dequeue();
        }
    }

    private async Task StartAndRunAsync(Func<VirtualCluster, Task> script)
    {
        for (var number = 0; number < NodeCount; number++)
        {
            _nodes.Add(new VirtualNode(this, number, $"zone{number * Zones / NodeCount}"));
        }

        if (HasAgents)
        {
            _nodes.ForEach(node => node.StartAgent());
            await WaitAsync(seconds: 30);
        }

        _startedAt = Clock.GetTimestamp();
        await script(this);
    }
}
