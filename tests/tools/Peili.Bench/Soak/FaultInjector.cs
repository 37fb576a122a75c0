using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;
using Peili.Reporting;

namespace Peili.Bench.Soak;

/// <summary>Kills agents, restarts containerds, partitions the network and breaks nodes and the registry, and records when.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="images">The images that its nodes pull.</param>
/// <param name="links">Its links; the registry is the last machine.</param>
/// <param name="betweenNodes">The link between nodes while there is no partition; null for the bridge.</param>
/// <param name="duration">The duration of the soak.</param>
/// <param name="screen">Gets a line for each fault.</param>
internal sealed class FaultInjector(
    Cluster cluster, BuiltImage[] images, WideAreaNetwork links, WideAreaLink? betweenNodes, TimeSpan duration, Screen screen)
{
    /// <summary>The agents of the first nodes are never killed, so that their leaks add up.</summary>
    public const int SteadyNodes = 2;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<Disturbance> _history = new();
    private readonly WideAreaLink _uplink = new(TimeSpan.FromMilliseconds(30), bitsPerSecond: 100_000_000);
    private readonly WideAreaLink _cut = new(TimeSpan.Zero, loss: 1);
    private readonly SoakAgents _agents = new(screen);

    /// <summary>A node has one fault at a time, besides partitions and outages.</summary>
    private readonly Dictionary<ClusterNode, SemaphoreSlim> _turns = cluster.Nodes.ToDictionary(node => node, _ => new SemaphoreSlim(1));
    private volatile bool _hasFailed;

    public int AgentsEndedUnasked => _agents.EndedUnasked;

    public TimeSpan Now => _clock.Elapsed;

    /// <summary>The soak ends early if a fault could not be injected or repaired.</summary>
    public bool IsOver => Now >= duration || _hasFailed;

    /// <summary>Returns the disturbances that last, or ended after a time.</summary>
    public IEnumerable<Disturbance> Since(TimeSpan time) => _history.Where(disturbance => disturbance.End > time);

    /// <summary>Cuts some nodes off from the others; an empty list connects all.</summary>
    public Task PartitionAsync(IReadOnlyList<ClusterNode> side, CancellationToken cancellationToken)
    {
        bool[] isInside = [.. cluster.Nodes.Select(side.Contains)];
        return links.ConnectAsync(
            (one, other) => other == isInside.Length ? _uplink : isInside[one] == isInside[other] ? betweenNodes : _cut, cancellationToken);
    }

    /// <summary>Injects faults of some kinds, one at a time, until the soak is over. Each round has every kind once.</summary>
    public async Task RunAsync(DisturbanceKind[] kinds, Random random, CancellationToken cancellationToken)
    {
        for (var number = 0; ; number++)
        {
            await WaitAsync(random.Next(8, 30), cancellationToken);
            if (IsOver)
            {
                return;
            }

            if (number % kinds.Length == 0)
            {
                random.Shuffle(kinds);
            }

            var kind = kinds[number % kinds.Length];
            var candidates = cluster.Nodes.Skip(SparesSteadyNodes(kind) ? SteadyNodes : 0).ToArray();
            random.Shuffle(candidates);
            var count = kind switch { DisturbanceKind.Upstream => 0, DisturbanceKind.Partition => random.Next(1, 3), _ => 1 };
            var disturbance = new Disturbance(kind, candidates[..count]);
            if (kind is DisturbanceKind.Upstream or DisturbanceKind.Partition)
            {
                await InjectAsync(disturbance, random, cancellationToken);
            }
            else
            {
                await InjectInTurnAsync(disturbance, random, cancellationToken);
            }

            await RestartEndedAgentsAsync(cancellationToken);
        }
    }

    /// <summary>Counts and restarts the agents that have ended, except on nodes whose fault lasts.</summary>
    public async Task RestartEndedAgentsAsync(CancellationToken cancellationToken)
    {
        foreach (var (node, turn) in _turns)
        {
            if (!await turn.WaitAsync(TimeSpan.Zero, cancellationToken))
            {
                continue;
            }

            try
            {
                await _agents.EnsureRunningAsync(node, cancellationToken);
            }
            finally
            {
                turn.Release();
            }
        }
    }

    /// <summary>A restart would hide a leak, and the burst of requests that fills a log would look like one.</summary>
    private static bool SparesSteadyNodes(DisturbanceKind kind) =>
        kind is DisturbanceKind.Agent or DisturbanceKind.PowerLoss or DisturbanceKind.UnreadLog;

    private async Task InjectInTurnAsync(Disturbance disturbance, Random random, CancellationToken cancellationToken)
    {
        var turn = _turns[disturbance.Nodes[0]];
        await turn.WaitAsync(cancellationToken);
        try
        {
            await InjectAsync(disturbance, random, cancellationToken);
        }
        finally
        {
            turn.Release();
        }
    }

    private async Task InjectAsync(Disturbance disturbance, Random random, CancellationToken cancellationToken)
    {
        var isRestart = disturbance.Kind is DisturbanceKind.Agent or DisturbanceKind.Containerd or DisturbanceKind.PowerLoss;
        var seconds = isRestart ? random.GetItems([0, 2, 12], 1)[0] : random.Next(5, 30);
        var names = string.Concat(disturbance.Nodes.Select(node => $" {node.Name}"));
        screen.Step(string.Create(CultureInfo.InvariantCulture, $"{disturbance.Kind}{names} for {seconds} s"));
        disturbance.Start = Now;
        _history.Enqueue(disturbance);
        try
        {
            var repair = await BreakAsync(disturbance, random, cancellationToken);
            await WaitAsync(seconds, cancellationToken);
            await repair();
            disturbance.End = Now;
        }
        catch
        {
            _hasFailed = true;
            throw;
        }
    }

    private Task WaitAsync(int seconds, CancellationToken cancellationToken) =>
        Task.Delay(TimeSpan.FromSeconds(Math.Clamp((duration - Now).TotalSeconds + 0.1, 0, seconds)), cancellationToken);

    /// <summary>Returns the repair.</summary>
    private async Task<Func<Task>> BreakAsync(Disturbance disturbance, Random random, CancellationToken cancellationToken)
    {
        switch (disturbance.Kind)
        {
            case DisturbanceKind.Partition:
                await PartitionAsync(disturbance.Nodes, cancellationToken);
                return () => PartitionAsync([], cancellationToken);
            case DisturbanceKind.Upstream:
                return await BreakUpstreamAsync(random.Next(4), cancellationToken);
            default:
                return await BreakNodeAsync(disturbance.Kind, disturbance.Nodes[0], random, cancellationToken);
        }
    }

    private async Task<Func<Task>> BreakNodeAsync(
        DisturbanceKind kind, ClusterNode node, Random random, CancellationToken cancellationToken)
    {
        switch (kind)
        {
            case DisturbanceKind.Agent:
                await node.Agent.KillAsync();
                return () => _agents.EnsureRunningAsync(node, cancellationToken);
            case DisturbanceKind.PowerLoss:
                await node.Agent.KillAsync();
                DiskFaults.EmptyState(node);
                return () => _agents.EnsureRunningAsync(node, cancellationToken);
            case DisturbanceKind.Containerd:
                await node.Containerd.StopAsync(random.Next(2) == 0 ? Signal.Terminate : Signal.Kill, cancellationToken);
                return () => node.Containerd.StartAsync(cancellationToken);
            case DisturbanceKind.DamagedLayers:
                return DiskFaults.DamageLayers(node, images, random);
            case DisturbanceKind.UnreadableBlobs:
                return DiskFaults.DenyBlobs(node, images, random);
            case DisturbanceKind.UnreadableHosts:
                return DiskFaults.DenyHostsFile(node);
            case DisturbanceKind.ReadOnlyHosts:
                return await DiskFaults.MountHostsReadOnlyAsync(node, cancellationToken);
            case DisturbanceKind.LostHostsBackup:
                DiskFaults.DeleteHostsBackups(node);
                return () => Task.CompletedTask;
            case DisturbanceKind.DescriptorShortage:
                return ProcessFaults.LimitDescriptors(node.Agent.Process, spare: random.Next(3));
            case DisturbanceKind.UnreadLog:
                return await ProcessFaults.BlockLogAsync(node, screen, cancellationToken);
            default:
                throw new ArgumentOutOfRangeException(nameof(kind), kind, "not a fault of one node");
        }
    }

    private async Task<Func<Task>> BreakUpstreamAsync(int manner, CancellationToken cancellationToken)
    {
        var upstream = cluster.Upstream;
        switch (manner)
        {
            case 0:
                await upstream.StopAsync();
                return () => upstream.StartAsync(cancellationToken);
            case 1:
                await upstream.Machine.FallSilentAsync(cancellationToken);
                return () => upstream.Machine.SpeakAsync(cancellationToken);
            default:
                var status = manner == 2 ? 429 : 500;
                upstream.Refuse(status, isRefusing: true);
                return () => Task.Run(() => upstream.Refuse(status, isRefusing: false), cancellationToken);
        }
    }
}
