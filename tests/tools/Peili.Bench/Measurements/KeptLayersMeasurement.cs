using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;

namespace Peili.Bench.Measurements;

/// <summary>The time that keeping layers adds to a pull on a node whose containerd discards them.</summary>
internal static class KeptLayersMeasurement
{
    private const int Pulls = 40;

    public static async Task<IReadOnlyList<Figure>> RunAsync(ContainerdRelease release, CancellationToken cancellationToken)
    {
        var discarding = new NodeOptions { Containerd = release, Settings = new ContainerdSettings { DiscardUnpackedLayers = true } };
        await using var cluster = await Cluster.StartAsync(new ClusterOptions { Nodes = 2, Node = discarding }, cancellationToken);
        await cluster.Nodes[0].Agent.StartAsync(new AgentOptions { ExtraArguments = ["--keep-layers-release-percent=100"] },
            cancellationToken);
        await cluster.Nodes[1].Agent.StartAsync(new AgentOptions { ExtraArguments = ["--keep-layers=off"] }, cancellationToken);
        await cluster.WaitJoinedAsync(cancellationToken);

        List<double> on = [], off = [];
        for (var pull = 0; pull < 2 * Pulls; pull++)
        {
            // The order alternates (A B B A), so that neither node finds the registry's caches warmer.
            var (node, times) = pull % 4 is 0 or 3 ? (cluster.Nodes[0], on) : (cluster.Nodes[1], off);
            var image = await cluster.PublishAsync(new ImageRecipe { Seed = 8000 + pull }, $"kept/app{pull}", "v1", cancellationToken);
            var result = await node.Containerd.PullAsync(image.ByTag, cancellationToken: cancellationToken);
            times.Add(result.Succeeded ? result.Elapsed.TotalMilliseconds : throw new InvalidOperationException(result.Error));
        }

        return
        [
            new Figure("keep.pull.added.ms", "added to a pull by keeping its layers, median", on.Median() - off.Median(), "ms"),
            new Figure("keep.pull.ratio", "that pull with kept layers / without", on.Median() / off.Median(), "x", Target.AtMost(1.2)),
        ];
    }
}
