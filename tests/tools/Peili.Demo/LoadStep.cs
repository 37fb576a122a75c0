using Peili.LocalCluster.Kubernetes;
using Peili.Reporting;

namespace Peili.Demo;

/// <summary>Shows <c>kubectl peili load</c>: a pod runs an image that no registry has ever had.</summary>
internal sealed class LoadStep(KubernetesCluster cluster, Kubectl kubectl, Screen screen, Promises promises)
{
    private const string Name = "local.peili.invalid/shop:dev";

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var archive = Path.Combine(cluster.Machines.Directory, "shop.tar");
        var recipe = DemoImages.RunnableShop;
        var image = await cluster.Machines.BuildAsync(recipe with { Layers = [.. recipe.Layers, new(1 << 20)] }, cancellationToken);
        await image.WriteOciArchiveAsync(archive, Name, cancellationToken);

        screen.Step("kubectl peili load shop.tar: a new build of the shop with one more layer, which no registry has");
        var output = (await cluster.PluginAsync(["load", archive], cancellationToken)).OutputOrThrow("kubectl peili load");
        screen.Line();
        screen.Verbatim(output);
        var holders = (await kubectl.ReadAsync("get loadedimages -o jsonpath={..status.nodes[*]}", cancellationToken)).Split(' ');
        var node = cluster.Nodes.First(node => !holders.Contains(node.Name, StringComparer.Ordinal)).Name;

        screen.Step($"a pod on {node}, which has no copy, needs {Name}");
        var start = await new DemoPod(kubectl, "shop-dev", node, Name).StartAsync(cancellationToken);
        promises.Check("a loaded image ran on a node without a copy", start.Error is { } error ? [error] : []);
        promises.Check(
            "kubectl peili load sent only the new layer", output.Contains("sent 1 of", StringComparison.Ordinal) ? [] : [output]);
    }
}
