using System.Globalization;
using Peili.Bench.Healthy;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Security;
using Peili.Reporting;
using Result = Peili.Bench.Many.ManyMeasurement.Result;

namespace Peili.Bench.Many;

/// <summary>Compares many real nodes on this machine, first without agents and then with them. It needs no Kubernetes.</summary>
internal static class ManyCommand
{
    private const string Name = "many";
    private const int DefaultNodes = 140;
    private const int MinNodes = 2;

    public static Task<int> RunAsync(IReadOnlyList<string> arguments) => BenchArguments.RunAsync(
        arguments,
        $"{Name} [--nodes {MinNodes}-{ManyCluster.MaxNodes}]",
        (parsed, cancellationToken) => RunAsync(ReadNodes(parsed), new Screen(), cancellationToken));

    private static int ReadNodes(BenchArguments arguments)
    {
        var text = arguments.GetText("--nodes", $"{DefaultNodes}");
        return int.TryParse(text, CultureInfo.InvariantCulture, out var nodes) && nodes is >= MinNodes and <= ManyCluster.MaxNodes
            ? nodes
            : throw new FormatException($"--nodes takes a whole number from {MinNodes} to {ManyCluster.MaxNodes}");
    }

    private static async Task<int> RunAsync(int nodes, Screen screen, CancellationToken cancellationToken)
    {
        if (ManyCluster.WhyNot(nodes) is { } reason)
        {
            throw new InvalidOperationException(reason);
        }

        screen.Step($"starting a registry with HTTPS and tokens, and {nodes} nodes without agents");
        await using var machines = await Cluster.StartAsync(new ClusterOptions { Nodes = 0 }, cancellationToken);
        using var authority = new CertificateAuthority();
        await using var registry = new TokenRegistry(machines.Upstream.Machine, authority) { RoundTrip = TimeSpan.FromMilliseconds(25) };
        await registry.StartAsync(cancellationToken);
        var cluster = new ManyCluster(machines, registry, authority, screen, cancellationToken);
        await cluster.AddNodesAsync(nodes);
        var measurement = new ManyMeasurement(cluster, screen, cancellationToken);
        var control = await measurement.RunAsync(idleTime: TimeSpan.FromSeconds(20));

        screen.Step("starting an agent on each node");
        await cluster.StartAgentsAsync();

        // The 90 s also close the connections of the start, which would spare the rollout its handshakes.
        var result = await measurement.RunAsync(idleTime: TimeSpan.FromSeconds(60));
        if (machines.Nodes.FirstOrDefault(node => !node.Agent.IsRunning) is { } stopped)
        {
            throw new InvalidOperationException($"the agent of {stopped.Name} has ended:\n{stopped.Agent.Log}");
        }

        PerformancePage.Table = CreateTable(nodes, control, result);
        screen.Verbatim($"\n{PerformancePage.Table.ToMarkdown()}");
        return FigureTable.Report(screen, CreateFigures($"{Name}.{nodes}", control, result));
    }

    private static Figure[] CreateFigures(string key, Result control, Result result) =>
    [
        new($"{key}.idle.cpu", "an idle agent's share of a core", result.Idle.CpuPercent - control.Idle.CpuPercent, "%"),
        new($"{key}.idle.mib", "its resident memory", result.Idle.Mebibytes - control.Idle.Mebibytes, "MiB"),
        new($"{key}.idle.bytes_s", "its traffic", result.Idle.BytesPerSecond - control.Idle.BytesPerSecond, "B/s"),
        new($"{key}.in_turn.ratio", "median pull / without agents", result.InTurn.MedianSeconds / control.InTurn.MedianSeconds, "x"),
        new($"{key}.in_turn.downloads", "downloads", result.InTurn.Downloads, "", Target.AtMost(2)),
        new($"{key}.in_turn.cpu", "the agents' CPU time / containerd's", result.InTurn.CpuRatio, "x"),
        new($"{key}.at_once.ratio", "median pull / without agents", result.AtOnce.MedianSeconds / control.AtOnce.MedianSeconds, "x"),
        new($"{key}.at_once.downloads", "downloads", result.AtOnce.Downloads, ""),
        new($"{key}.at_once.cpu", "the agents' CPU time / containerd's", result.AtOnce.CpuRatio, "x"),
        new($"{key}.failed", "failed pulls in both rollouts", result.InTurn.Failed + result.AtOnce.Failed, "", Target.AtMost(0)),
        new($"{key}.outage.failed", "failed pulls in the outage", result.Outage.Failed, "", Target.AtMost(0)),
        new($"{key}.outage.overloaded.failed", "the same, in an overload", result.OverloadedOutage.Failed, "", Target.AtMost(0)),
        new($"{key}.restart.ratio", "median pull / without agents", result.Restart.MedianSeconds / control.Restart.MedianSeconds, "x"),
        new($"{key}.restart.downloads", "downloads", result.Restart.Downloads, ""),
        new($"{key}.restart.failed", "failed pulls while the agents restart", result.Restart.Failed, "", Target.AtMost(0)),
    ];

    private static PageTable CreateTable(int nodes, Result control, Result result)
    {
        var table = new PageTable($"{nodes} nodes", "without Peili", "with Peili");
        Add("an idle node's CPU time", run => Format(run.Idle.CpuPercent, "0.00", "% of a core"));
        Add("its resident memory", run => Format(run.Idle.Mebibytes, "0", "MiB"));
        Add("its traffic, sent and received", run => Format(run.Idle.BytesPerSecond / 1000, "0.0", "kB/s"));
        Add("a new image, five nodes a second", run => PageTable.Rollout(run.InTurn.MedianSeconds, run.InTurn.Downloads));
        Add("an outage, and one node has the image", run => DescribeFailures(run.Outage));
        Add("a new image, while all agents restart", run =>
            $"{PageTable.Rollout(run.Restart.MedianSeconds, run.Restart.Downloads)}, {run.Restart.Failed} pulls fail");
        Add("a new image, all nodes at once", run => PageTable.Rollout(run.AtOnce.MedianSeconds, run.AtOnce.Downloads));
        Add("an outage right after that", run => DescribeFailures(run.OverloadedOutage));
        return table;

        void Add(string what, Func<Result, string> describe) => table.Add(what, describe(control), describe(result));

        static string DescribeFailures(ManyMeasurement.Pulls pulls) => $"{pulls.Failed} of {pulls.Results.Count} pulls fail";

        static string Format(double value, string format, string unit) => $"{value.ToString(format, CultureInfo.InvariantCulture)} {unit}";
    }
}
