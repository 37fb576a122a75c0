using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Measurements;

/// <summary>
/// What an agent takes of its node: alone, as one of three that know each other under mutual TLS, and with 20 transfers. Beside it in the same run: 0.1.0.
/// </summary>
internal static class LightMeasurement
{
    private const double MostIdle = 56;
    private const double MostBusy = 76;
    private const double MostStart = 450;
    private const double MaxJoin = 650;

    /// <summary>An agent gives back what its start took once it has come to rest, some 15 s later.</summary>
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(40);

    /// <summary>Leaves no agent running.</summary>
    public static async Task<IReadOnlyList<Figure>> RunAsync(Workbench bench, Screen screen, CancellationToken cancellationToken)
    {
        using var authority = new CertificateAuthority();
        var options = new AgentOptions
        {
            Security = new SecurityFiles(Path.Combine(bench.Cluster.Directory, "security"), authority),
            ExtraArguments = ["--registry-auth", "none"],
        };
        screen.Step("starting three agents, with nothing to do; then 20 transfers of 1 GiB");
        var today = await MeasureAsync(bench, options, isToday: true, screen, cancellationToken);

        screen.Step("the same with 0.1.0");
        var previous = await Command.RunAsync(Checkout.PathOf("scripts", "build-previous"), ["0.1.0"], "", cancellationToken);
        if (previous.ExitCode != 0)
        {
            screen.Line($"0.1.0 is not measured: {previous.Error.Trim()}");
            return today;
        }

        var program = Path.Combine(previous.Output.Trim(), "peili-agent");
        return [.. today, .. await MeasureAsync(bench, options with { Program = program }, isToday: false, screen, cancellationToken)];
    }

    private static async Task<Figure[]> MeasureAsync(Workbench bench, AgentOptions options, bool isToday, Screen screen, CancellationToken cancellationToken)
    {
        var first = bench.Holder.Agent;
        await first.StartAsync(options with { Seeds = [] }, cancellationToken);
        var start = first.Process.ReadUsage().ProcessorTime.TotalMilliseconds;
        await Task.Delay(Idle, cancellationToken);
        var alone = ReadResident(first);
        foreach (var node in bench.Cluster.Nodes.Skip(1))
        {
            await node.Agent.StartAsync(options, cancellationToken);
        }

        // The others are asked: to answer again and again would cost it more than joining does.
        var last = bench.Cluster.Nodes[^1];
        await bench.Cluster.WaitSeenAsync(last, cancellationToken);
        var joined = last.Agent.Process.ReadUsage().ProcessorTime.TotalMilliseconds;
        screen.Step($"processor: {start:0} ms to start, {joined:0} ms until two others see it as ready");
        await bench.WaitReadyAsync(cancellationToken);
        await Task.Delay(Idle, cancellationToken);
        var three = bench.Cluster.Nodes.Max(node => ReadResident(node.Agent));
        var busy = await MemoryMeasurement.RunAsync(bench, screen, cancellationToken);
        foreach (var node in bench.Cluster.Nodes)
        {
            await node.Agent.StopAsync(cancellationToken);
        }

        var (prefix, which) = isToday ? ("", "") : ("previous.", ", 0.1.0");
        return
        [
            new Figure($"{prefix}agent.idle.rss.mib", $"memory, idle{which}", alone, "MiB", Bound(MostIdle)),
            new Figure($"{prefix}agent.idle.three.rss.mib", $"memory, idle, largest of three{which}", three, "MiB", Bound(MostIdle)),
            new Figure($"{prefix}agent.rss.mib", $"memory, 20 x 1 GiB, larger agent{which}", busy, "MiB", Bound(MostBusy)),
            new Figure($"{prefix}agent.start.cpu.ms", $"processor to start{which}", start, "ms", Bound(MostStart)),
            new Figure($"{prefix}agent.start.three.cpu.ms", $"processor to start, and join two others{which}", joined, "ms", Bound(MaxJoin)),
        ];

        Target? Bound(double most) => isToday ? Target.AtMost(most) : null;
    }

    private static double ReadResident(AgentProcess agent) => agent.Process.ReadUsage().ResidentBytes / Units.Mebibyte;
}
