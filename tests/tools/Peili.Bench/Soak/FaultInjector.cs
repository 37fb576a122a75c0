using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Peili.LocalCluster;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;
using Peili.Reporting;

namespace Peili.Bench.Soak;

/// <summary>Kills agents, restarts containerds, partitions the network and breaks the registry, and records when.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="links">Its links; the registry is the last machine.</param>
/// <param name="betweenNodes">The link between nodes while there is no partition; null for the bridge.</param>
/// <param name="duration">The duration of the soak.</param>
/// <param name="screen">Gets a line for each fault.</param>
internal sealed class FaultInjector(Cluster cluster, WideAreaNetwork links, WideAreaLink? betweenNodes, TimeSpan duration, Screen screen)
{
    /// <summary>The agents of the first nodes are never killed, so that their leaks add up.</summary>
    public const int SteadyNodes = 2;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<Disturbance> _history = new();
    private readonly WideAreaLink _uplink = new(TimeSpan.FromMilliseconds(30), bitsPerSecond: 100_000_000);
    private readonly WideAreaLink _cut = new(TimeSpan.Zero, loss: 1);

    public TimeSpan Now => _clock.Elapsed;

    public bool IsOver => Now >= duration;

    /// <summary>Returns the disturbances that last, or ended after a time.</summary>
    public IEnumerable<Disturbance> Since(TimeSpan time) => _history.Where(disturbance => disturbance.End > time);

    /// <summary>Cuts some nodes off from the others; an empty list connects all.</summary>
    public Task PartitionAsync(IReadOnlyList<ClusterNode> side, CancellationToken cancellationToken)
    {
        bool[] isInside = [.. cluster.Nodes.Select(side.Contains)];
        return links.ConnectAsync(
            (one, other) => other == isInside.Length ? _uplink : isInside[one] == isInside[other] ? betweenNodes : _cut, cancellationToken);
    }

    /// <summary>Injects faults of some kinds, one at a time, until the soak is over.</summary>
    public async Task RunAsync(DisturbanceKind[] kinds, Random random, CancellationToken cancellationToken)
    {
        while (true)
        {
            await WaitAsync(random.Next(8, 30), cancellationToken);
            if (IsOver)
            {
                return;
            }

            var kind = kinds[random.Next(kinds.Length)];
            var candidates = cluster.Nodes.Skip(kind == DisturbanceKind.Agent ? SteadyNodes : 0).ToArray();
            random.Shuffle(candidates);
            var count = kind switch { DisturbanceKind.Upstream => 0, DisturbanceKind.Partition => random.Next(1, 3), _ => 1 };
            var disturbance = new Disturbance(kind, candidates[..count]);
            var isRestart = kind is DisturbanceKind.Agent or DisturbanceKind.Containerd;
            var seconds = isRestart ? random.GetItems([0, 2, 12], 1)[0] : random.Next(5, 30);
            var names = string.Concat(disturbance.Nodes.Select(node => $" {node.Name}"));
            screen.Step(string.Create(CultureInfo.InvariantCulture, $"{kind}{names} for {seconds} s"));
            _history.Enqueue(disturbance);
            var repair = await BreakAsync(disturbance, random, cancellationToken);
            await WaitAsync(seconds, cancellationToken);
            await repair();
            disturbance.End = Now;
        }
    }

    private Task WaitAsync(int seconds, CancellationToken cancellationToken) =>
        Task.Delay(TimeSpan.FromSeconds(Math.Clamp((duration - Now).TotalSeconds + 0.1, 0, seconds)), cancellationToken);

    /// <summary>Returns the repair.</summary>
    private async Task<Func<Task>> BreakAsync(Disturbance disturbance, Random random, CancellationToken cancellationToken)
    {
        switch (disturbance.Kind)
        {
            case DisturbanceKind.Agent:
                await disturbance.Nodes[0].Agent.KillAsync();
                return () => disturbance.Nodes[0].Agent.StartAsync(null, cancellationToken);
            case DisturbanceKind.Containerd:
                await disturbance.Nodes[0].Containerd.StopAsync(random.Next(2) == 0 ? Signal.Terminate : Signal.Kill, cancellationToken);
                return () => disturbance.Nodes[0].Containerd.StartAsync(cancellationToken);
            case DisturbanceKind.Partition:
                await PartitionAsync(disturbance.Nodes, cancellationToken);
                return () => PartitionAsync([], cancellationToken);
            default:
                return await BreakUpstreamAsync(random.Next(4), cancellationToken);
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
