using System.Text.Json.Nodes;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Tests.Features.ImageSets.RealNodes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.LoadedImages.RealNodes;

/// <summary>The choice of an upload's node in a pool of two nodes with small disks.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class UploadNodeTests(SharedRealCluster shared)
{
    private const string Pool = "upload-pool";
    private const string Domain = "upload.invalid";
    private const string Name = $"{Domain}/app:1";
    private const string Sibling = $"{Domain}/app:2";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Upload_goes_to_another_node_if_one_that_runs_beside_it_has_taken_the_room()
    {
        await using var scene = await LoadScene.StartAsync(shared, Pool);
        var cluster = scene.Cluster;
        var limits = new JsonObject { ["prefixes"] = new JsonArray(Domain) };
        await cluster.ApplyMirrorAsync(
            Pool, new() { ["nodeSelector"] = new JsonObject { ["pool"] = Pool }, ["priority"] = 1, ["loadedImages"] = limits });
        var labels = new Dictionary<string, string> { ["pool"] = Pool };
        var options = new KubernetesNodeOptions { ImageDiskSize = 1_000_000_000, Labels = labels };
        var nodes = new List<KubernetesNode>();
        try
        {
            nodes.Add(await cluster.Kubernetes.AddNodeAsync(options, Cancellation));
            nodes.Add(await cluster.Kubernetes.AddNodeAsync(options, Cancellation));
            await Task.WhenAll(nodes.Select(node => WaitUntilReadyAsync(cluster, node)));
            await LoadAsync(scene, nodes);
        }
        finally
        {
            foreach (var node in nodes)
            {
                await cluster.Kubernetes.RemoveNodeAsync(node, Cancellation);
            }

            await cluster.KubectlAsync("delete", "registrymirror", Pool);
        }
    }

    private static async Task LoadAsync(LoadScene scene, List<KubernetesNode> nodes)
    {
        // The operator prefers the node of a name's last version, and the names of one digest have the same node.
        await scene.PluginAsync(0, "load", await WriteAsync(632, 1000, Name), await WriteAsync(632, 1000, Sibling), "--copies", "1");
        var holder = (await scene.ReadAsync(Name)).Status!.Nodes.ShouldHaveSingleItem();
        await SmallDiskTests.FillAsync(nodes.Single(node => node.Name == holder), thousandths: 815);

        string[] rebuilds = [await WriteAsync(633, 20_000_000, Name), await WriteAsync(634, 20_000_000, Sibling)];
        var output = await scene.PluginAsync(0, ["load", .. rebuilds]);

        nodes.ShouldAllBe(node => output.Contains($") to {node.Name}\n", StringComparison.Ordinal), output);

        await Task.WhenAll(nodes.Select(node => SmallDiskTests.FillAsync(node, thousandths: 840)));
        (await scene.PluginAsync(3, "load", await WriteAsync(635, 20_000_000, Name)))
            .ShouldMatch("node .*: the disk is too full: .* MiB are missing");

        Task<string> WriteAsync(int seed, long size, string name) => scene.WriteArchiveAsync(ImageRecipe.OneLayer(seed, size), name);
    }

    private static Task WaitUntilReadyAsync(RealCluster cluster, KubernetesNode node)
    {
        const string Ready = "jsonpath={.status.conditions[?(@.type==\"Ready\")].status}";
        return RealCluster.IsTrueAsync(
            async () => await cluster.KubectlAsync("get", "nodemirrorstatus", node.Name, "--ignore-not-found", "-o", Ready) == "True",
            $"{node.Name} mirrors");
    }
}
