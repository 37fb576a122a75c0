using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Tests.Features.LoadedImages.RealNodes;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>The life of a cluster with three pools, on nodes that discard layers. Each step is followed by an outage.</summary>
public sealed class PoolLifeTests
{
    [Fact]
    public async Task Pools_come_and_go_and_nodes_move_without_a_lost_or_silently_opened_image()
    {
        var discarding = new KubernetesNodeOptions { Settings = new ContainerdSettings { DiscardUnpackedLayers = true } };
        await using var cluster = await RealCluster.StartAsync(discarding, nodes: 4);
        var names = cluster.Nodes.Select(node => node.Name).ToArray();
        var originalHosts = cluster.ReadHosts();
        await LabelAsync("gpu", names[1], names[2]);
        await LabelAsync("spot", names[3]);
        await cluster.InstallAsync();
        await PoolScene.ApplyPoolAsync(cluster, "system", "{}");
        await PoolScene.WaitForPoolsAsync(cluster, "system", "system", "system", "system");
        var scene = await PoolScene.FillAsync(cluster);
        var before = await scene.PullInOutageAsync();
        before.ShouldBe(names.SelectMany(node => new[] { $"{node}: public image", $"{node}: private image", $"{node}: loaded image" }));

        // The holders move to another pool.
        await PoolScene.ApplyPoolAsync(cluster, "gpu", "{}");
        await CheckAsync("system", "gpu", "gpu", "system");

        // A pool that chooses Serve opens no image of the others, and still gets the private one with its secret.
        await PoolScene.ApplyPoolAsync(cluster, "spot", """{"privateImages":"Serve"}""");
        await CheckAsync("system", "gpu", "gpu", "spot");

        // It returns to the default, and gets the holder of the private image.
        await PoolScene.ApplyPoolAsync(cluster, "spot", """{"upstreamFallback":false}""");
        await LabelAsync("spot", names[2]);
        await CheckAsync("system", "gpu", "spot", "spot");

        // It is emptied. Its hosts files have no fallback, so its agents restore them.
        await LabelAsync("gpu", names[2], names[3]);
        await CheckAsync("system", "gpu", "gpu", "gpu");

        await cluster.KubectlAsync("delete", "registrymirror", "gpu");
        await CheckAsync("system", "system", "system", "system");
        const string Unexpected = "--field-selector=involvedObject.kind=RegistryMirror,type=Warning,reason!=UpstreamDown";
        const string Texts = "jsonpath={range .items[*]}{.reason}: {.message}{end}";
        (await cluster.KubectlAsync("get", "events", "-A", Unexpected, "-o", Texts)).ShouldBeEmpty();

        // Peili is uninstalled while the holders move. It deletes spot before system, which can move them once more.
        await LabelAsync("spot", names[1], names[2], names[3]);
        (await cluster.PluginAsync("uninstall", "--yes")).OutputOrThrow("uninstall").ShouldNotContain("warning: node");
        cluster.ReadHosts().ShouldBe(originalHosts);
        (await scene.ListPinningNodesAsync()).ShouldBeEmpty();
        foreach (var node in cluster.Nodes)
        {
            (await LoadScene.CtrAsync(node, "content", "ls")).ShouldNotContain("gc.ref.content.peili");
        }

        Task<string> LabelAsync(string pool, params string[] nodes) =>
            cluster.KubectlAsync(["label", "node", .. nodes, $"pool={pool}", "--overwrite"]);

        async Task<string> ReadStatusAsync() => (await cluster.PluginAsync("status", "-o", "json")).Output;

        async Task CheckAsync(params string[] pools)
        {
            await PoolScene.WaitForPoolsAsync(cluster, pools);
            (await ReadStatusAsync()).ShouldNotContain("IneffectiveSetting");
            (await scene.PullInOutageAsync()).ShouldBe(before);
            (await scene.ListPinningNodesAsync()).ShouldBe([names[2], names[3]]);
        }
    }
}
