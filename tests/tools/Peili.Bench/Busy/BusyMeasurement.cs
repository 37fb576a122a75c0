using System.Globalization;
using Peili.Bench.Healthy;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Busy;

/// <summary>Measures a <see cref="BusyDay"/> on nodes without agents, and then on as many new nodes with agents.</summary>
internal sealed class BusyMeasurement(Cluster cluster, TokenRegistry registry, CancellationToken cancellationToken)
{
    private const int Nodes = 4;
    private const int Builds = 60;

    private static readonly TimeSpan s_roundTrip = TimeSpan.FromMilliseconds(25);
    private static readonly int[] s_baseSizes = [2_000_000, 500_000];
    private static readonly LayerRecipe[] s_ownLayers = [new(400_000) { Gzip = true }, new(20_000) { Gzip = true }];

    public static async Task<IReadOnlyList<Figure>> RunAsync(Screen screen, CancellationToken cancellationToken)
    {
        screen.Step($"starting a registry with HTTPS and tokens, and {Nodes} nodes without agents");
        await using var cluster = await Cluster.StartAsync(new ClusterOptions { Nodes = 0 }, cancellationToken);
        using var authority = new CertificateAuthority();
        await using var registry = new TokenRegistry(cluster.Upstream.Machine, authority) { RoundTrip = s_roundTrip };
        await registry.StartAsync(cancellationToken);
        var trust = await TrustStore.WriteAsync(cluster.Directory, authority, cancellationToken);
        var measurement = new BusyMeasurement(cluster, registry, cancellationToken);
        var day = new BusyDay(await measurement.PublishAsync(), cancellationToken);

        var plain = await measurement.AddNodesAsync(trust);
        screen.Step($"each pulls {Builds} builds, two at a time");
        var control = await measurement.MeasureAsync(day, plain);

        screen.Step($"the same on {Nodes} new nodes with agents");
        var mirrored = await measurement.AddNodesAsync(trust);
        await measurement.StartAgentsAsync(mirrored, authority, trust);
        var processorTime = ReadProcessorSeconds(mirrored);
        var result = await measurement.MeasureAsync(day, mirrored);
        processorTime = ReadProcessorSeconds(mirrored) - processorTime;

        PerformancePage.Table = CreateTable(control, result);
        var late = result.Seconds.Count(seconds => seconds > control.Seconds.Median() + 1);
        return
        [
            new("busy.mean.ratio", "mean pull / without agents", result.Mean / control.Mean, "x", Target.AtMost(1.05)),
            new("busy.p90.ratio", "90th percentile / without agents", result.P90 / control.P90, "x"),
            new("busy.worst.ratio", "slowest pull / without agents", result.Worst / control.Worst, "x"),
            new("busy.late", "pulls a second slower than the median without agents", late, "pulls", Target.AtMost(0)),
            new("busy.bytes.ratio", "the registry's bytes / without agents", (double)result.Bytes / control.Bytes, "x", Target.AtMost(0.3)),
            new("busy.cpu", "CPU time of the agents for a pull", 1000 * processorTime / result.Seconds.Count, "ms"),
        ];
    }

    private static double ReadProcessorSeconds(ClusterNode[] nodes) =>
        nodes.Sum(node => node.Agent.Process.ReadUsage().ProcessorTime.TotalSeconds);

    private static PageTable CreateTable(Result control, Result result)
    {
        var table = new PageTable("a busy day", "without Peili", "with Peili");
        Add("the mean pull", day => PageTable.Seconds(day.Mean));
        Add("nine of ten pulls take at most", day => PageTable.Seconds(day.P90));
        Add("the slowest pull", day => PageTable.Seconds(day.Worst));
        Add("the registry sends", day => string.Create(CultureInfo.InvariantCulture, $"{day.Bytes / 1e6:0} MB"));
        return table;

        void Add(string what, Func<Result, string> describe) => table.Add(what, describe(control), describe(result));
    }

    /// <summary>Each build has two layers of its own, on top of none, one or two that builds share.</summary>
    private async Task<List<PushedImage>> PublishAsync()
    {
        List<LayerRecipe> bases = [];
        foreach (var size in s_baseSizes)
        {
            var file = Path.Combine(cluster.Directory, $"base-{size}");
            var content = new byte[size];
            new Random(size).NextBytes(content);
            await File.WriteAllBytesAsync(file, content, cancellationToken);
            bases.Add(new LayerRecipe(size) { Gzip = true, Files = [new ImageFile($"base-{size}", file)] });
        }

        List<PushedImage> builds = [];
        for (var number = 0; number < Builds; number++)
        {
            var recipe = new ImageRecipe { Seed = number, Layers = [.. bases.Take(number % (bases.Count + 1)), .. s_ownLayers] };
            var image = await cluster.BuildAsync(recipe.WithIndex(), cancellationToken);
            builds.Add(await registry.PushAsync(image, "ci/app", $"build{number}", cancellationToken));
        }

        return builds;
    }

    private Task<ClusterNode[]> AddNodesAsync(Dictionary<string, string> trust)
    {
        var options = new NodeOptions { Containerd = HealthyCluster.Release, Settings = new ContainerdSettings { Environment = trust } };
        return Task.WhenAll(Enumerable.Range(0, Nodes).Select(_ => cluster.AddNodeAsync(options, cancellationToken)));
    }

    private async Task StartAgentsAsync(ClusterNode[] nodes, CertificateAuthority authority, Dictionary<string, string> trust)
    {
        var options = new AgentOptions
        {
            Security = new SecurityFiles(Path.Combine(cluster.Directory, "security"), authority),
            Seeds = [.. nodes.Select(node => node.Agent.AdvertisedEndpoint.ToString())],
            Environment = trust,
        };
        await Task.WhenAll(nodes.Select(node => node.Agent.StartAsync(options, cancellationToken)));
        await cluster.WaitJoinedAsync(cancellationToken);
    }

    private async Task<Result> MeasureAsync(BusyDay day, ClusterNode[] nodes)
    {
        var sentBefore = registry.SentBytes;
        var seconds = await day.RunAsync(nodes);
        return new Result(seconds, registry.SentBytes - sentBefore);
    }

    /// <param name="Seconds">The time of each pull.</param>
    /// <param name="Bytes">What the registry has sent.</param>
    private sealed record Result(List<double> Seconds, long Bytes)
    {
        public double Mean => Seconds.Average();

        public double P90 => Seconds.Percentile(90);

        public double Worst => Seconds.Max();
    }
}
