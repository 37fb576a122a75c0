using System.Globalization;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Healthy;

/// <summary>
/// The price of TLS between containerd and its agent. Two nodes pull the same images from a peer in turn. The agent of one has
/// <c>--registry-auth none</c>, and so plain HTTP.
/// </summary>
internal sealed class PortTlsMeasurement(Cluster cluster, TokenRegistry registry, AgentOptions agent, CancellationToken cancellationToken)
{
    private const int SmallRounds = 40;
    private const int LargeRounds = 5;
    private const long LargeSize = 128 * 1024 * 1024;
    private const double Gibibyte = 1024.0 * 1024 * 1024;

    private static readonly LayerRecipe s_smallLayer = new(50_000) { Gzip = true };
    private static readonly TimeSpan s_roundTrip = TimeSpan.FromMilliseconds(25);

    private int _images;

    public static async Task<IReadOnlyList<Figure>> RunAsync(Screen screen, CancellationToken cancellationToken)
    {
        await using var cluster = await Cluster.StartAsync(new ClusterOptions { Nodes = 0 }, cancellationToken);
        using var authority = new CertificateAuthority();
        await using var registry = new TokenRegistry(cluster.Upstream.Machine, authority);
        await registry.StartAsync(cancellationToken);
        var agent = new AgentOptions
        {
            Security = new SecurityFiles(Path.Combine(cluster.Directory, "security"), authority),
            Environment = await TrustStore.WriteAsync(cluster.Directory, authority, cancellationToken),
        };
        var measurement = new PortTlsMeasurement(cluster, registry, agent, cancellationToken);
        await measurement.AddNodeAsync(agent);

        screen.Step($"pulling {SmallRounds} small and {LargeRounds} large images, by plain HTTP and by TLS in turn");
        var pair = await measurement.AddPairAsync(agent);
        var small = await measurement.CompareAsync(pair, SmallRounds, [s_smallLayer, s_smallLayer], cost => cost.Seconds);

        // Before the large images: a node that finds two holders of one takes a reorder buffer of 16 MiB, with or without TLS.
        var memory = (Plain: PeakMebibytes(pair.Plain), Tls: PeakMebibytes(pair.Tls));
        var large = await measurement.CompareLargeAsync(pair);

        screen.Step("the large images again, without AES instructions");
        await Task.WhenAll(pair.Plain.Agent.StopAsync(cancellationToken), pair.Tls.Agent.StopAsync(cancellationToken));
        var weak = await measurement.CompareLargeAsync(await measurement.AddPairAsync(await measurement.WithoutAesAsync()));

        var table = new PageTable("a pull from a peer", "plain HTTP", "TLS");
        table.Add("a small image", Format(small.Plain * 1000, "0 ms"), Format(small.Tls * 1000, "0 ms"));
        table.Add("CPU time for a GiB", PageTable.Seconds(large.Plain), PageTable.Seconds(large.Tls));
        table.Add("the same, without AES instructions", PageTable.Seconds(weak.Plain), PageTable.Seconds(weak.Tls));
        table.Add("the agent's peak memory with the small images", Format(memory.Plain, "0 MiB"), Format(memory.Tls, "0 MiB"));
        PerformancePage.Table = table;
        return
        [
            new Figure("tls.small.ratio", "a small pull from a peer, TLS / plain HTTP", small.Tls / small.Plain, "x", Target.AtMost(1.1)),
            new Figure("tls.cpu_s_per_gib", "CPU time that TLS adds", large.Tls - large.Plain, "s/GiB"),
            new Figure("tls.no_aes.cpu_s_per_gib", "the same, without AES instructions", weak.Tls - weak.Plain, "s/GiB"),
            new Figure("tls.memory_mib", "peak memory that TLS adds to the agent", memory.Tls - memory.Plain, "MiB"),
        ];
    }

    private static string Format(double value, string format) => value.ToString(format, CultureInfo.InvariantCulture);

    private static double PeakMebibytes(ClusterNode node) => node.Agent.Process.ReadUsage().PeakResidentBytes / (1024.0 * 1024);

    private static TimeSpan ReadProcessorTime(ClusterNode node) =>
        node.Agent.Process.ReadUsage().ProcessorTime + node.Containerd.Process.ReadUsage().ProcessorTime;

    /// <summary>Hides the AES instructions from OpenSSL, from Go, and from the agent's choice of a cipher.</summary>
    private async Task<AgentOptions> WithoutAesAsync()
    {
        var cpuInfo = Path.Combine(cluster.Directory, "cpuinfo");
        await File.WriteAllTextAsync(cpuInfo, "flags\t: sse2\n", cancellationToken);
        var program = Path.Combine(cluster.Directory, "agent-without-aes");
        var script = $"""
            #!/bin/sh
            exec unshare --mount sh -ec 'mount --bind "$0" /proc/cpuinfo; exec "$@"' "{cpuInfo}" "{AgentOptions.DefaultProgram}" "$@"

            """;
        await File.WriteAllTextAsync(program, script, cancellationToken);
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var environment = new Dictionary<string, string>(agent.Environment, StringComparer.Ordinal)
        {
            ["OPENSSL_ia32cap"] = "~0x200000200000000",
            ["GODEBUG"] = "cpu.aes=off,cpu.pclmulqdq=off",
        };
        return agent with { Program = program, Environment = environment };
    }

    private async Task<(ClusterNode Plain, ClusterNode Tls)> AddPairAsync(AgentOptions options) =>
        (await AddNodeAsync(options with { ExtraArguments = ["--registry-auth", "none"] }), await AddNodeAsync(options));

    private async Task<ClusterNode> AddNodeAsync(AgentOptions options)
    {
        var settings = new NodeOptions { Containerd = HealthyCluster.Release, Settings = new() { Environment = options.Environment } };
        var node = await cluster.AddNodeAsync(settings, cancellationToken);
        await node.Agent.StartAsync(options, cancellationToken);
        await cluster.WaitJoinedAsync(cancellationToken);
        return node;
    }

    /// <summary>Returns the CPU seconds of a node's agent and containerd for a GiB, which include unpacking.</summary>
    private Task<(double Plain, double Tls)> CompareLargeAsync((ClusterNode Plain, ClusterNode Tls) pair) =>
        CompareAsync(pair, LargeRounds, [new(LargeSize)], cost => cost.ProcessorSeconds * Gibibyte / LargeSize);

    /// <summary>Returns each node's median. Each round has a new image, and reverses the order of the nodes.</summary>
    private async Task<(double Plain, double Tls)> CompareAsync(
        (ClusterNode Plain, ClusterNode Tls) pair, int rounds, IReadOnlyList<LayerRecipe> layers, Func<Cost, double> figure)
    {
        List<(ClusterNode Node, double Figure)> results = [];
        ClusterNode[] order = [pair.Plain, pair.Tls];
        for (var round = 0; round < rounds; round++)
        {
            var image = await HoldAsync(layers, order);
            foreach (var node in order)
            {
                results.Add((node, figure(await PullAsync(node, image))));
            }

            Array.Reverse(order);
        }

        var figures = results.ToLookup(result => result.Node, result => result.Figure);
        return (figures[pair.Plain].Median(), figures[pair.Tls].Median());
    }

    private async Task<PushedImage> HoldAsync(IReadOnlyList<LayerRecipe> layers, ClusterNode[] askers)
    {
        _images++;
        var built = await cluster.BuildAsync(new ImageRecipe { Seed = _images, Layers = layers }, cancellationToken);
        var image = await registry.PushAsync(built, $"library/app{_images}", "v1", cancellationToken);
        registry.RoundTrip = TimeSpan.Zero;
        await PullAsync(cluster.Nodes[0], image);
        await cluster.WaitAnnouncedAsync(cluster.Nodes[0], image.References, askers, cancellationToken);
        registry.RoundTrip = s_roundTrip;
        return image;
    }

    private async Task<Cost> PullAsync(ClusterNode node, PushedImage image)
    {
        var before = ReadProcessorTime(node);
        var seconds = await HealthyCluster.PullAsync(node, [image], cancellationToken);
        return new Cost(seconds, (ReadProcessorTime(node) - before).TotalSeconds);
    }

    private sealed record Cost(double Seconds, double ProcessorSeconds);
}
