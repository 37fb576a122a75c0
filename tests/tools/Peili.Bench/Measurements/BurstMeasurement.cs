using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Measurements;

/// <summary>The memory of two agents under mutual TLS, while one node pulls 67 images of three layers at once from the other.</summary>
internal static class BurstMeasurement
{
    private const int Images = 67;
    private const double MaxMebibytes = 115;

    /// <summary>So slow that all requests are open together.</summary>
    private const long LinkBitsPerSecond = 200_000_000;

    /// <summary>Just small enough for the agent to buffer it.</summary>
    private static readonly LayerRecipe s_layer = new(4_000_000);

    private static readonly TimeSpan s_pullTimeout = TimeSpan.FromMinutes(5);

    /// <param name="release">A containerd before 2.1, which fetches three layers of each image instead of three in all.</param>
    /// <param name="screen">Shows the steps.</param>
    /// <param name="cancellationToken">Interrupts the measurement.</param>
    public static async Task<IReadOnlyList<Figure>> RunAsync(ContainerdRelease release, Screen screen, CancellationToken cancellationToken)
    {
        screen.Step($"pulling {Images} images at once from another node, with upstream down");
        var options = new ClusterOptions { Nodes = 2, Node = new() { Containerd = release } };
        await using var cluster = await Cluster.StartAsync(options, cancellationToken);
        using var authority = new CertificateAuthority();
        var (holder, puller) = (cluster.Nodes[0], cluster.Nodes[1]);
        var agents = new AgentOptions { Security = new SecurityFiles(Path.Combine(cluster.Directory, "security"), authority) };
        await Task.WhenAll(cluster.Nodes.Select(node => node.Agent.StartAsync(agents, cancellationToken)));
        await cluster.WaitJoinedAsync(cancellationToken);

        List<PushedImage> images = [];
        for (var number = 1; number <= Images; number++)
        {
            var recipe = new ImageRecipe { Seed = number, Layers = [s_layer, s_layer, s_layer] };
            images.Add(await cluster.PublishAsync(recipe, $"burst/image{number}", "v1", cancellationToken));
            if (await PullAsync(holder, images[^1]) is { } error)
            {
                throw new InvalidOperationException($"the holder's pull failed: {error}");
            }
        }

        await cluster.WaitAnnouncedAsync(holder, images[^1].Image, cancellationToken);
        await holder.Machine.LimitSendingAsync(LinkBitsPerSecond, cancellationToken);
        cluster.Upstream.Refuse(503, isRefusing: true);
        string?[] results = await Task.WhenAll(images.Select(image => PullAsync(puller, image)));
        var errors = results.OfType<string>().ToList();
        errors.Take(3).ToList().ForEach(screen.Verbatim);
        return
        [
            new Figure("burst.failed", "failed pulls of 67 at once", errors.Count, "pulls", Target.AtMost(0)),
            new Figure("burst.rss.mib", "memory with 200 requests", ReadPeak(puller), "MiB", Target.AtMost(MaxMebibytes)),
            new Figure("burst.holder.rss.mib", "memory of their holder", ReadPeak(holder), "MiB", null),
        ];

        async Task<string?> PullAsync(ClusterNode node, PushedImage image) =>
            (await node.Containerd.PullAsync(image.ByTag, s_pullTimeout, cancellationToken)).Error;
    }

    private static double ReadPeak(ClusterNode node) => node.Agent.Process.ReadUsage().PeakResidentBytes / Units.Mebibyte;
}
