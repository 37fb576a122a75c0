using System.Diagnostics;
using System.Globalization;
using Peili.Bench.Results;
using Peili.LocalCluster.Kubernetes;
using Peili.Reporting;

namespace Peili.Bench.Operator;

/// <summary>
/// The operator on up to 5,000 nodes: its memory, the time until a new one knows every agent, and its writes when a twentieth of the
/// nodes join, when nothing happens, and when a tenth of them get images.
/// </summary>
internal static class OperatorMeasurement
{
    private static readonly TimeSpan s_idle = TimeSpan.FromSeconds(60);

    /// <summary>Says in one line why it cannot be measured here, or null.</summary>
    public static string? WhyNot => ControlPlanePrograms.WhyNot;

    public static async Task<IReadOnlyList<Figure>> RunAsync(int nodes, Screen screen, CancellationToken cancellationToken)
    {
        int[] standing = [.. Enumerable.Range(0, nodes - (nodes / 20))];
        int[] joining = [.. Enumerable.Range(standing.Length, nodes / 20)];
        var pulling = nodes / 10;
        screen.Step("starting an API server");
        await using var cluster = await LargeCluster.StartAsync(nodes, screen, cancellationToken);
        screen.Step(string.Create(CultureInfo.InvariantCulture, $"adding {standing.Length} nodes"));
        await cluster.AddNodesAsync(standing, isLabelled: true, cancellationToken);
        await cluster.AddMirrorAsync(cancellationToken);
        double joinRate, joinWrites, firstPeak;
        await using (var first = OperatorProcess.Start(cluster.KubeConfig))
        {
            screen.Step("adding their statuses and pods, as an operator of before and the DaemonSet's controller would have");
            await cluster.AddStatusesAsync(standing, cancellationToken);
            await cluster.AddPodsAsync(standing, cancellationToken);
            await first.WhileItRunsAsync(cluster.WaitReadyAsync(standing.Length, cancellationToken));
            screen.Step(string.Create(CultureInfo.InvariantCulture, $"{joining.Length} nodes more join ({Describe(first)})"));
            var join = JoinAsync(cluster, joining, screen, cancellationToken);
            await first.WhileItRunsAsync(join);
            (joinRate, joinWrites) = await join;
            firstPeak = first.Usage.PeakResidentBytes / Units.Mebibyte;
        }

        await cluster.AddPodsAsync(joining, cancellationToken);
        var (throttledSync, throttledPeak) = await SyncThrottledAsync(cluster, screen, cancellationToken);
        screen.Step("starting the operator anew");
        await using var second = OperatorProcess.Start(cluster.KubeConfig);
        await WaitUntilCaughtUpAsync(second, cluster, screen, cancellationToken);
        var resync = await second.CaughtUp;
        var processor = second.Usage.ProcessorTime.TotalSeconds;
        screen.Step(string.Create(CultureInfo.InvariantCulture, $"it caught up in {resync.TotalSeconds:0.0} s ({Describe(second)}); nothing happens for a minute"));
        var (writes, renewals) = await IdleAsync(cluster, screen, cancellationToken);
        screen.Step($"something changes ({Describe(second)})");
        var specChange = await cluster.ChangeSpecAsync(cancellationToken);
        var agentChange = await cluster.ChangeAgentAsync(cancellationToken);
        var used = second.Usage;
        screen.Step($"an ImageSet of ten images for all nodes, which {pulling} of them lack ({Describe(second)})");
        var pullStart = Stopwatch.GetTimestamp();
        var pull = PullAsync(cluster, pulling, cancellationToken);
        await second.WhileItRunsAsync(pull);
        var (pullRate, pullWrites) = await pull;
        var pullPeak = second.Usage.PeakResidentBytes / Units.Mebibyte;
        var pullTime = Stopwatch.GetElapsedTime(pullStart);
        screen.Step(Describe(second));
        var key = $"operator.{nodes}";
        var memory = Target.AtMost(190);
        var writeRate = Target.AtMost(20);
        return
        [
            new($"{key}.rss.mib", $"operator, {nodes} nodes, memory, highest", used.PeakResidentBytes / Units.Mebibyte, "MiB", memory),
            new($"{key}.rss_idle.mib", "the same, after a minute in which nothing happened", used.ResidentBytes / Units.Mebibyte, "MiB"),
            new($"{key}.rss_join.mib", "the same, highest while statuses were made and nodes joined", firstPeak, "MiB", memory),
            new($"{key}.resync.s", "start until it knows every agent", resync.TotalSeconds, "s"),
            new($"{key}.resync.cpu_s", "its processor time for that", processor, "s"),
            new($"{key}.throttled.s", "the same start while every third request gets 429", throttledSync.TotalSeconds, "s"),
            new($"{key}.throttled.rss.mib", "its highest memory meanwhile", throttledPeak, "MiB", memory),
            new($"{key}.join.writes_s", $"its writes a second while {joining.Length} nodes join", joinRate, "1/s", writeRate),
            new($"{key}.join.writes_node", "its writes for each of them", joinWrites, "", Target.AtMost(3.2)),
            new($"{key}.change.s", "a changed spec until the DaemonSet and the conditions say so", specChange.TotalSeconds, "s"),
            new($"{key}.agent_change.s", "a changed verdict of an agent until its NodeMirrorStatus says so", agentChange.TotalSeconds, "s"),
            new($"{key}.idle_writes", "its writes in a minute in which nothing happens", writes, "", Target.AtMost(0)),
            new($"{key}.idle_renewals", "renewals of its lease in that minute", renewals, ""),
            new($"{key}.images.s", $"an ImageSet for all nodes, until {pulling} have pulled it", pullTime.TotalSeconds, "s"),
            new($"{key}.images.rss.mib", "its highest memory meanwhile", pullPeak, "MiB", memory),
            new($"{key}.images.writes_s", "its writes a second meanwhile", pullRate, "1/s", writeRate),
            new($"{key}.images.writes_node", "its writes for each of them", pullWrites, ""),
        ];
    }

    private static Task WaitUntilCaughtUpAsync(
        OperatorProcess process, LargeCluster cluster, Screen screen, CancellationToken cancellationToken)
    {
        var agents = cluster.Agents.All.ToDictionary(agent => agent, agent => agent.Calls);
        return process.WhileItRunsAsync(new Progress(screen).WaitAsync(() => Task.FromResult(DescribeWait()), cancellationToken));

        string? DescribeWait()
        {
            var asked = agents.Count(agent => agent.Key.Calls > agent.Value);
            return process.CaughtUp.IsCompleted ? null : $"it has asked {asked} of {agents.Count} agents";
        }
    }

    private static async Task<(TimeSpan Duration, double PeakMebibytes)> SyncThrottledAsync(
        LargeCluster cluster, Screen screen, CancellationToken cancellationToken)
    {
        screen.Step("starting the operator behind a proxy that responds to every third request with 429");
        await using var proxy = await cluster.StartProxyAsync();
        using var throttling = proxy.Throttle(retryAfter: 1);
        var kubeConfig = $"{cluster.KubeConfig}.throttled";
        await File.WriteAllTextAsync(kubeConfig, proxy.KubeConfig, cancellationToken);
        await using var process = OperatorProcess.Start(kubeConfig);
        await WaitUntilCaughtUpAsync(process, cluster, screen, cancellationToken);
        screen.Step($"it caught up after {proxy.Throttled.Values.Sum()} such responses ({Describe(process)})");
        return (await process.CaughtUp, process.Usage.PeakResidentBytes / Units.Mebibyte);
    }

    private static async Task<(double Rate, double PerNode)> JoinAsync(
        LargeCluster cluster, int[] joining, Screen screen, CancellationToken cancellationToken)
    {
        var begun = await cluster.WritesAsync(cancellationToken);
        await cluster.AddNodesAsync(joining, isLabelled: false, cancellationToken);
        var (before, start) = (await cluster.WritesAsync(cancellationToken), Stopwatch.GetTimestamp());
        await cluster.WaitReadyAsync(joining[^1] + 1, cancellationToken);
        var (after, seconds) = (await cluster.WritesAsync(cancellationToken), Stopwatch.GetElapsedTime(start).TotalSeconds);

        ShowWrites(screen, Difference(begun, after));

        // The nodes themselves were made here.
        var all = OperatorsOf(Difference(begun, after)) - joining.Length;
        return (OperatorsOf(Difference(before, after)) / seconds, (double)all / joining.Length);
    }

    private static async Task<(double Rate, double PerNode)> PullAsync(
        LargeCluster cluster, int pulling, CancellationToken cancellationToken)
    {
        var (before, start) = (await cluster.WritesAsync(cancellationToken), Stopwatch.GetTimestamp());
        var others = 1 + await cluster.PullImagesAsync(pulling, cancellationToken); // the ImageSet itself
        var (after, seconds) = (await cluster.WritesAsync(cancellationToken), Stopwatch.GetElapsedTime(start).TotalSeconds);
        var all = OperatorsOf(Difference(before, after)) - others;
        return (all / seconds, (double)all / pulling);
    }

    private static async Task<(long Writes, long Renewals)> IdleAsync(LargeCluster cluster, Screen screen, CancellationToken cancellationToken)
    {
        var before = await cluster.WritesAsync(cancellationToken);
        await Task.Delay(s_idle, cancellationToken);
        var writes = Difference(before, await cluster.WritesAsync(cancellationToken));
        ShowWrites(screen, writes);
        return (OperatorsOf(writes), writes.GetValueOrDefault("leases"));
    }

    private static void ShowWrites(Screen screen, Dictionary<string, long> writes)
    {
        foreach (var (resource, count) in writes.Where(entry => entry.Value > 0))
        {
            screen.Step($"  {count} writes of {resource}");
        }
    }

    // The lease must be renewed; the endpoints of the service kubernetes are the API server's own.
    private static long OperatorsOf(Dictionary<string, long> writes) => writes.Where(entry => entry.Key is not ("leases" or "endpoints")).Sum(entry => entry.Value);

    private static Dictionary<string, long> Difference(Dictionary<string, long> before, Dictionary<string, long> after) =>
        after.ToDictionary(entry => entry.Key, entry => entry.Value - before.GetValueOrDefault(entry.Key), StringComparer.Ordinal);

    public static string Describe(OperatorProcess process) => string.Create(
        CultureInfo.InvariantCulture,
        $"memory {process.Usage.ResidentBytes / Units.Mebibyte:0} MiB, at most {process.Usage.PeakResidentBytes / Units.Mebibyte:0} MiB, processor {process.Usage.ProcessorTime.TotalSeconds:0.0} s");
}
