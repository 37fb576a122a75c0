using Peili.LocalCluster.Images;
using Peili.Reporting;

namespace Peili.Demo.K3s;

/// <summary>The demonstration where Docker is: k3s nodes in containers, on which the operator installs agents. One pulls an image from upstream, upstream goes off, the others pull it from each other.</summary>
internal static class K3sDemonstration
{
    private const int Nodes = 3;

    /// <summary>Five layers, as a web application may have; nothing in it runs.</summary>
    private static ImageRecipe Shop { get; } = new()
    {
        Seed = 20,
        Layers = [new(56 << 20), new(32 << 20), new(20 << 20), new(8 << 20) { Gzip = true }, new(1 << 19) { Gzip = true }],
    };

    /// <param name="keep">Whether to leave the cluster running until Enter or Ctrl-C.</param>
    /// <param name="screen">Where to show it.</param>
    /// <param name="cancellationToken">Ends it at once; nothing is left behind.</param>
    /// <exception cref="InvalidOperationException">Something did not work; the message has what it said.</exception>
    internal static async Task RunAsync(bool keep, Screen screen, CancellationToken cancellationToken)
    {
        await using var engine = await DockerEngine.FindAsync();
        if (await K3sImages.WhyNotAsync(engine, cancellationToken) is { } reason)
        {
            throw new InvalidOperationException(reason);
        }

        var starting = K3sCluster.StartAsync(engine, Nodes, cancellationToken);
        await screen.FollowAsync($"starting k3s in {Nodes} containers, and registries that stand for upstream", starting);
        await using var cluster = await starting;
        if (cluster.Images.IsStandIn)
        {
            screen.Step($"the nodes run a stand-in: Docker lacks {K3sImages.K3s}");
        }

        await ShowAsync(cluster, screen, cancellationToken);
        if (keep)
        {
            screen.Line("The cluster runs until you press Enter. In another terminal:");
            screen.Verbatim($"  docker exec -it {cluster.Nodes[0].Container.Id[..12]} kubectl describe nodemirrorstatus");
            await Task.Run(Console.ReadLine, CancellationToken.None).WaitAsync(cancellationToken);
        }
    }

    /// <summary>Installs Peili, and has every node pull an image, all but the first while upstream is off.</summary>
    /// <exception cref="InvalidOperationException">Something did not work; the message has what it said.</exception>
    private static async Task ShowAsync(K3sCluster cluster, Screen screen, CancellationToken cancellationToken)
    {
        var publishing = cluster.PublishAsync(Shop, K3sRegistry.Name, "demo/shop", cancellationToken);
        await screen.FollowAsync("the nodes are Ready; pushing an image of 117 MB to upstream", publishing);
        var image = $"{K3sRegistry.Name}/{await publishing}";
        var installing = cluster.PluginAsync("install", cancellationToken);
        await screen.FollowAsync("kubectl peili install: no registry has Peili's images", installing);
        screen.Verbatim(await installing);
        var first = cluster.Nodes[0];
        await screen.FollowAsync($"a pod on {first.Name} needs {image}", cluster.PullAsync(first, image, cancellationToken));
        screen.Step($"{first.Name} pulled it from upstream");
        var granting = Task.WhenAll(
            cluster.WaitForGrantAsync(image, cancellationToken), PrivateImageStep.PrepareAsync(cluster, cancellationToken));
        await screen.FollowAsync($"a pod on {first.Name} pulls a private image with its pull secret", granting);
        await ShowCoverageAsync(cluster, image, screen, cancellationToken);
        await Task.WhenAll(cluster.Upstream.Containers.Select(registry => registry.StopAsync(cancellationToken)));
        screen.Step("upstream is switched off");
        foreach (var node in cluster.Nodes.Skip(1))
        {
            await screen.FollowAsync($"a pod on {node.Name} needs {image}", cluster.PullAsync(node, image, cancellationToken));
            screen.Step($"{node.Name} pulled it from other nodes");
        }

        await PrivateImageStep.ShowAsync(cluster, screen, cancellationToken);
        const string build = "local.peili.invalid/report:dev";
        var loading = cluster.LoadAsync(new ImageRecipe { Seed = 21 }, build, cancellationToken);
        await screen.FollowAsync($"kubectl peili load: no registry has {build}", loading);
        screen.Verbatim(await loading);
        await screen.FollowAsync($"a pod on {first.Name} needs {build}", cluster.PullAsync(first, build, cancellationToken));
    }

    /// <summary>Shows the prediction for two workloads: one of the pulled image, and one of an image that no node has.</summary>
    private static async Task ShowCoverageAsync(K3sCluster cluster, string image, Screen screen, CancellationToken cancellationToken)
    {
        await cluster.KubectlAsync($"create deployment shop --image={image} --replicas=0", cancellationToken);
        await cluster.KubectlAsync($"create deployment report --image={K3sRegistry.Name}/demo/report:1.0 --replicas=0", cancellationToken);
        var predicting = cluster.PluginAsync("coverage", cancellationToken);
        await screen.FollowAsync("kubectl peili coverage: which workloads could start if upstream failed now?", predicting);
        screen.Verbatim(await predicting);
    }
}
