using System.Globalization;
using System.Text.Json;
using Peili.Bench.Busy;
using Peili.Bench.Healthy;
using Peili.Bench.Measurements;
using Peili.Bench.Operator;
using Peili.Bench.Results;
using Peili.Kubernetes.Rest;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.Reporting;

namespace Peili.Bench;

/// <summary>
/// Measures, shows and writes down. Exit status 0: all targets were met; 1: a target was missed, or it could not measure;
/// 64: invalid options.
/// </summary>
internal static class BenchCommand
{
    private const int Failure = 1;
    private const int Usage = 64;

    /// <summary>Runs a benchmark. Those of the operator take a number of nodes, and the others take no arguments.</summary>
    public static async Task<int> RunAsync(BenchPart part, IReadOnlyList<string> arguments)
    {
        const int Step = WorkloadMeasurement.NodeStep;
        const int Max = WorkloadMeasurement.MaxNodes;
        if (arguments.Count == 0)
        {
            return await RunAsync(part, Max);
        }

        if (part is not (BenchPart.Operator or BenchPart.Workloads))
        {
            return Refuse("this benchmark takes no options", Usage);
        }

        return arguments is [var text] && int.TryParse(text, CultureInfo.InvariantCulture, out var nodes)
            && nodes is >= Step and <= Max && nodes % Step == 0
            ? await RunAsync(part, nodes)
            : Refuse($"the only option is the number of nodes: a multiple of {Step}, up to {Max}", Usage);
    }

    private static async Task<int> RunAsync(BenchPart part, int nodes)
    {
        // The oldest containerd that is here; the agent alone is measured.
        var releases = Enum.GetValues<ContainerdRelease>();
        var release = Array.Find(releases, release => Cluster.WhyNot(release) is null);
        var whyNot = part is BenchPart.Operator or BenchPart.Workloads ? OperatorMeasurement.WhyNot : Cluster.WhyNot(release);
        whyNot ??= part is BenchPart.Burst && release == ContainerdRelease.V2_1
            ? "burst needs a containerd before 2.1 (make setup)"
            : null;
        whyNot ??= part is BenchPart.Agent or BenchPart.Healthy or BenchPart.Busy or BenchPart.Tls
            ? Cluster.WhyNot(HealthyCluster.Release)
            : null;
        if (whyNot is not null)
        {
            return Refuse(whyNot, Failure);
        }

        using var interruption = new Interruption();
        try
        {
            return await RunAsync(part, nodes, release, new Screen(), interruption.Token);
        }
        catch (Exception) when (interruption.Token.IsCancellationRequested)
        {
            // Ctrl-C reaches the programs of the cluster, too: whatever broke then, broke for that reason.
            return Refuse("interrupted", Interruption.ExitStatus);
        }
        catch (Exception exception) when (exception is InvalidOperationException or IOException or TimeoutException or JsonException or ApiException)
        {
            return Refuse(exception.Message, Failure);
        }
    }

    private static async Task<int> RunAsync(
        BenchPart part, int nodes, ContainerdRelease release, Screen screen, CancellationToken cancellationToken)
    {
        IReadOnlyList<Figure> figures = part switch
        {
            BenchPart.Operator => await MeasureOperatorAsync(nodes, screen, cancellationToken),
            BenchPart.Workloads => await WorkloadMeasurement.RunAsync(nodes, screen, cancellationToken),
            BenchPart.Metrics => await OnWorkbenchAsync(MeasureMetricsAsync),
            BenchPart.Pair => await OnWorkbenchAsync(PairMeasurement.RunAsync),
            BenchPart.Serve => await OnWorkbenchAsync(MeasureServingAsync),
            BenchPart.Light => await OnWorkbenchAsync(LightMeasurement.RunAsync),
            BenchPart.Miss => await UncachedPullMeasurement.RunAsync(release, cancellationToken),
            BenchPart.Keep => await KeptLayersMeasurement.RunAsync(release, cancellationToken),
            BenchPart.Burst => await BurstMeasurement.RunAsync(release, screen, cancellationToken),
            BenchPart.Healthy => await HealthyMeasurement.RunAsync(screen, cancellationToken),
            BenchPart.Busy => await BusyMeasurement.RunAsync(screen, cancellationToken),
            BenchPart.Tls => await PortTlsMeasurement.RunAsync(screen, cancellationToken),
            _ =>
            [
                .. await OnWorkbenchAsync(MeasureAgentAsync),
                .. await UncachedPullMeasurement.RunAsync(release, cancellationToken),
                .. await KeptLayersMeasurement.RunAsync(release, cancellationToken),
                .. await BurstMeasurement.RunAsync(release, screen, cancellationToken),
                .. await HealthyMeasurement.RunAsync(screen, cancellationToken),
                .. await BusyMeasurement.RunAsync(screen, cancellationToken),
            ],
        };
        return FigureTable.Report(screen, figures);

        async Task<IReadOnlyList<Figure>> OnWorkbenchAsync(Func<Workbench, Screen, CancellationToken, Task<IReadOnlyList<Figure>>> measure)
        {
            await using var bench = await Workbench.CreateAsync(release, screen, cancellationToken);
            return await measure(bench, screen, cancellationToken);
        }
    }

    private static async Task<IReadOnlyList<Figure>> MeasureOperatorAsync(int nodes, Screen screen, CancellationToken cancellationToken)
    {
        IReadOnlyList<Figure> figures =
        [
            .. await OperatorMeasurement.RunAsync(nodes, screen, cancellationToken),
            .. await WorkloadMeasurement.RunAsync(nodes, screen, cancellationToken),
        ];
        PerformancePage.Table = OperatorTable.Create(nodes, figures);
        return figures;
    }

    private static async Task<IReadOnlyList<Figure>> MeasureAgentAsync(Workbench bench, Screen screen, CancellationToken cancellationToken)
    {
        var light = await LightMeasurement.RunAsync(bench, screen, cancellationToken);
        screen.Step("starting an agent ten times");
        var start = await StartMeasurement.RunAsync(bench, cancellationToken);
        var serve = await MeasureServingAsync(bench, screen, cancellationToken);
        var metrics = await MeasureMetricsAsync(bench, screen, cancellationToken);
        screen.Step("asking for 1000 blobs that nobody has");
        var miss = await MissMeasurement.RunAsync(bench, cancellationToken);
        screen.Step("waiting a minute and a half, in which nobody asks for anything");
        var idle = await IdleMeasurement.RunAsync(bench, cancellationToken);
        screen.Step("asking 1000 times for a blob that nobody has and this node fetches, and as often with --relay=off");
        var relayMiss = await RelayMissMeasurement.RunAsync(bench, cancellationToken);
        screen.Step("streaming 20 blobs from agent to agent while they grow");
        var growing = await GrowingMeasurement.RunAsync(bench, cancellationToken);
        screen.Step("relaying 1 GiB under TLS, two agents and two nginx in turn:");
        var pair = await PairMeasurement.RunAsync(bench, screen, cancellationToken);
        return [.. light, .. serve, .. metrics, .. miss, .. start, .. idle, .. relayMiss, .. growing, .. pair];
    }

    private static async Task<IReadOnlyList<Figure>> MeasureServingAsync(
        Workbench bench, Screen screen, CancellationToken cancellationToken)
    {
        await bench.Holder.Agent.StartAsync(new AgentOptions(), cancellationToken);
        await bench.Relay.Agent.StartAsync(new AgentOptions(), cancellationToken);
        await bench.WaitReadyAsync(cancellationToken);
        screen.Step("serving 1 GiB, agent and nginx in turn:");
        var serve = await new ServeMeasurement(bench, screen, cancellationToken).RunAsync();
        screen.Step("relaying 10 MB from agent to agent, 200 times");
        var relay = await RelayMeasurement.RunAsync(bench, cancellationToken);
        return [.. serve, .. relay];
    }

    private static async Task<IReadOnlyList<Figure>> MeasureMetricsAsync(Workbench bench, Screen screen, CancellationToken cancellationToken)
    {
        screen.Step("serving with metrics and without, in turn");
        var cost = await MetricsCostMeasurement.RunAsync(bench, screen, cancellationToken);
        screen.Step("scraping an agent with 20 transfers that knows 5,000 members, 100 times");
        var scrape = await ScrapeMeasurement.RunAsync(bench, cancellationToken);
        return [.. cost, .. scrape];
    }

    private static int Refuse(string message, int status)
    {
        Console.Error.WriteLine($"bench: {message}");
        return status;
    }
}
