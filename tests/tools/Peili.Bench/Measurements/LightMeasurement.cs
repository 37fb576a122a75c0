using Peili.Bench.Results;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Measurements;

/// <summary>
/// What an agent takes of its node: alone, as one of three that know each other under mutual TLS, with 20 transfers, and after them.
/// </summary>
internal static class LightMeasurement
{
    private const double MaxIdleMebibytes = 56;
    private const double MaxIdlePrivateMebibytes = 23;

    /// <summary>
    /// What the design allows: 56 MiB idle, 10 of the memory budget, 4 for 20 connections, and one window of 16.
    /// The relay takes the window only while at most six transfers run, so its use depends on how evenly the 20 end.
    /// </summary>
    private const double MaxBusyMebibytes = 86;

    /// <summary>An agent gives back what its start took once it has come to rest, some 15 s later.</summary>
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(40);

    /// <summary>After transfers it also waits for their connections to close.</summary>
    private static readonly TimeSpan s_rest = TimeSpan.FromMinutes(3);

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
        screen.Step("resting for three minutes");
        await Task.Delay(s_rest, cancellationToken);
        var rested = bench.Cluster.Nodes.Max(node => ReadResident(node.Agent));
        var restedPrivate = bench.Cluster.Nodes.Max(node => node.Agent.Process.ReadUsage().PrivateBytes) / Units.Mebibyte;
        foreach (var node in bench.Cluster.Nodes)
        {
            await node.Agent.StopAsync(cancellationToken);
        }

        var table = new PageTable("an agent", "resident memory");
        table.Add("idle and alone", $"{alone:0} MiB");
        table.Add("idle, the largest of three", $"{three:0} MiB");
        table.Add("during 20 transfers of 1 GiB at once", $"{busy:0} MiB");
        table.Add("three minutes after them", $"{rested:0} MiB, of which {restedPrivate:0} MiB private");
        PerformancePage.Table = table;
        return
        [
            new Figure("agent.idle.rss.mib", "memory, idle", alone, "MiB", Target.AtMost(MaxIdleMebibytes)),
            new Figure("agent.idle.three.rss.mib", "memory, idle, largest of three", three, "MiB", Target.AtMost(MaxIdleMebibytes)),
            new Figure("agent.rss.mib", "memory, 20 x 1 GiB, larger agent", busy, "MiB", Target.AtMost(MaxBusyMebibytes)),
            new Figure("agent.rested.rss.mib", "memory, after the transfers", rested, "MiB", Target.AtMost(MaxIdleMebibytes)),
            new Figure("agent.rested.private.mib", "of which private", restedPrivate, "MiB", Target.AtMost(MaxIdlePrivateMebibytes)),
            new Figure("agent.start.cpu.ms", "processor to start", start, "ms"),
            new Figure("agent.start.three.cpu.ms", "processor to start, and join two others", joined, "ms"),
        ];
    }

    private static double ReadResident(AgentProcess agent) => agent.Process.ReadUsage().ResidentBytes / Units.Mebibyte;
}
