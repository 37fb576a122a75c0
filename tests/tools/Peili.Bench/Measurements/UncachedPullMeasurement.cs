using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;

namespace Peili.Bench.Measurements;

/// <summary>Measures the time that an agent adds to the pull of an image that no peer has.</summary>
internal static class UncachedPullMeasurement
{
    private const int Pulls = 20;

    public static async Task<IReadOnlyList<Figure>> RunAsync(ContainerdRelease release, CancellationToken cancellationToken)
    {
        var options = new ClusterOptions { Nodes = 3, Node = new NodeOptions { Containerd = release } };
        await using var cluster = await Cluster.StartAsync(options, cancellationToken);
        await Task.WhenAll(cluster.Nodes.Select(node => node.Agent.StartAsync(new AgentOptions(), cancellationToken)));
        await cluster.WaitJoinedAsync(cancellationToken);
        await cluster.Nodes[2].Agent.StopAsync(cancellationToken);

        List<double> with = [], without = [];
        for (var pull = 0; pull < 2 * Pulls; pull++)
        {
            // The order alternates (A B B A), so that neither node finds the registry's caches warmer.
            var (node, times) = pull % 4 is 0 or 3 ? (cluster.Nodes[1], with) : (cluster.Nodes[2], without);
            var image = await cluster.PublishAsync(new ImageRecipe { Seed = 7000 + pull }, $"uncached/app{pull}", "v1", cancellationToken);
            var result = await node.Containerd.PullAsync(image.ByTag, cancellationToken: cancellationToken);
            times.Add(result.Succeeded ? result.Elapsed.TotalMilliseconds : throw new InvalidOperationException(result.Error));
        }

        return
        [
            new Figure("miss.pull.added.ms", "added to the pull of an image that no peer has", with.Median() - without.Median(), "ms"),
            new Figure("miss.pull.ratio", "that pull with an agent / without", with.Median() / without.Median(), "x", Target.AtMost(1.3)),
        ];
    }
}
