using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;
using Peili.Reporting;

namespace Peili.Bench.Many;

/// <summary>Measures idle nodes, rollouts, an outage and a restart. It runs once before the agents start, and once with them.</summary>
internal sealed class ManyMeasurement(ManyCluster cluster, Screen screen, CancellationToken cancellationToken)
{
    /// <summary>At this pace two CPUs keep up with the pulls, as the nodes of a real cluster do.</summary>
    private static readonly TimeSpan s_pullInterval = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan s_pullTimeout = TimeSpan.FromMinutes(2);

    /// <param name="idleTime">How long the idle nodes are watched. They rest for half as long before that.</param>
    public async Task<Result> RunAsync(TimeSpan idleTime)
    {
        var idle = await MeasureIdleAsync(idleTime);
        var inTurn = await PullAsync("a new image, five nodes a second", cluster.Nodes, await cluster.PublishAsync(), s_pullInterval);
        var outage = await MeasureOutageAsync();
        var restart = await MeasureRestartAsync();

        // This rollout overloads the machine, and would spoil the rows after it.
        var atOnce = await PullAsync("a new image, all nodes at once", cluster.Nodes, await cluster.PublishAsync(), TimeSpan.Zero);
        return new Result(idle, inTurn, outage, restart, atOnce, await MeasureOutageAsync());
    }

    private async Task<IdleCost> MeasureIdleAsync(TimeSpan duration)
    {
        await screen.FollowAsync($"the nodes rest for {duration.TotalSeconds / 2} s", Task.Delay(duration / 2, cancellationToken));
        var seconds = ReadAgentSeconds() + ReadContainerdSeconds();
        var bytes = ReadLinkBytes();
        await screen.FollowAsync($"watching the idle nodes for {duration.TotalSeconds} s", Task.Delay(duration, cancellationToken));
        var nodeSeconds = cluster.Nodes.Count * duration.TotalSeconds;
        var resident = AgentUsages().Concat(ContainerdUsages()).Sum(usage => usage.ResidentBytes);
        return new IdleCost(
            CpuPercent: 100 * (ReadAgentSeconds() + ReadContainerdSeconds() - seconds) / nodeSeconds,
            Mebibytes: resident / Units.Mebibyte / cluster.Nodes.Count,
            BytesPerSecond: (ReadLinkBytes() - bytes) / nodeSeconds);
    }

    private async Task<Pulls> MeasureOutageAsync()
    {
        var image = await cluster.PublishAsync();
        var first = await cluster.Nodes[0].Containerd.PullAsync(image.ByTag, s_pullTimeout, cancellationToken);
        if (!first.Succeeded)
        {
            throw new InvalidOperationException($"the pull before the outage failed: {first.Error}");
        }

        cluster.Registry.IsDown = true;
        var pulls = await PullAsync("an outage, and one node has the image", [.. cluster.Nodes.Skip(1)], image, s_pullInterval);
        cluster.Registry.IsDown = false;
        return pulls;
    }

    private async Task<Pulls> MeasureRestartAsync() => await PullAsync(
        "a new image, two nodes a second, while all agents restart", [.. cluster.Nodes.Shuffle()], await cluster.PublishAsync(),
        TimeSpan.FromSeconds(0.5), meanwhile: cluster.RestartAgentsAsync);

    private async Task<Pulls> PullAsync(
        string what, IReadOnlyList<ClusterNode> nodes, PushedImage image, TimeSpan interval, Func<Task>? meanwhile = null)
    {
        screen.Step(what);
        var progress = new Progress(screen);
        var ended = 0;
        var sentBytes = cluster.Registry.SentBytes;
        var agentSeconds = ReadAgentSeconds();
        var containerdSeconds = ReadContainerdSeconds();
        var pulling = Task.WhenAll(nodes.Select(PullInTurnAsync));
        await Task.WhenAll(pulling, meanwhile?.Invoke() ?? Task.CompletedTask);
        var results = await pulling;
        var pulls = new Pulls(
            results,
            Downloads: (double)(cluster.Registry.SentBytes - sentBytes) / image.Image.Blobs.Sum(blob => blob.Size),
            CpuRatio: (ReadAgentSeconds() - agentSeconds) / (ReadContainerdSeconds() - containerdSeconds));
        if (Array.Find(results, result => !result.Succeeded) is { } failed)
        {
            screen.Step($"  {pulls.Failed} of {results.Length} pulls failed, the first with: {failed.Error}");
        }

        return pulls;

        async Task<PullResult> PullInTurnAsync(ClusterNode node, int turn)
        {
            await Task.Delay(interval * turn, cancellationToken);
            var result = await node.Containerd.PullAsync(image.ByTag, s_pullTimeout, cancellationToken);
            progress.Show($"{Interlocked.Increment(ref ended)} of {nodes.Count} pulls");
            return result;
        }
    }

    private IEnumerable<ProcessUsage> AgentUsages() =>
        cluster.Nodes.Where(node => node.Agent.IsRunning).Select(node => node.Agent.Process.ReadUsage());

    private IEnumerable<ProcessUsage> ContainerdUsages() => cluster.Nodes.Select(node => node.Containerd.Process.ReadUsage());

    private double ReadAgentSeconds() => AgentUsages().Sum(usage => usage.ProcessorTime.TotalSeconds);

    private double ReadContainerdSeconds() => ContainerdUsages().Sum(usage => usage.ProcessorTime.TotalSeconds);

    private long ReadLinkBytes() => cluster.Nodes.Select(node => node.Machine.ReadLinkCounters()).Sum(link => link.Sent + link.Received);

    public sealed record Result(IdleCost Idle, Pulls InTurn, Pulls Outage, Pulls Restart, Pulls AtOnce, Pulls OverloadedOutage);

    /// <summary>The mean of all nodes, for containerd and agent together.</summary>
    /// <param name="CpuPercent">Of one core.</param>
    /// <param name="Mebibytes">Resident memory.</param>
    /// <param name="BytesPerSecond">Sent and received.</param>
    public sealed record IdleCost(double CpuPercent, double Mebibytes, double BytesPerSecond);

    /// <param name="Results">One for each node. No pull is retried.</param>
    /// <param name="Downloads">The registry's bytes, divided by the image's size.</param>
    /// <param name="CpuRatio">The agents' CPU time, divided by containerd's. It has no meaning if agents have restarted.</param>
    public sealed record Pulls(IReadOnlyList<PullResult> Results, double Downloads, double CpuRatio)
    {
        public int Failed => Results.Count(result => !result.Succeeded);

        public double MedianSeconds => Results.Select(result => result.Elapsed.TotalSeconds).Median();
    }
}
