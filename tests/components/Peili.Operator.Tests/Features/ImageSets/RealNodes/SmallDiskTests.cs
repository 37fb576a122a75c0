using System.Globalization;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.ImageSets.RealNodes;

/// <summary>A node that discards layers, with a kubelet that evicts pods when the disk of the images is 85 % full.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class SmallDiskTests(SharedRealCluster shared)
{
    private const string Name = "small-disk";
    private const string Root = "/var/lib/containerd";
    private const long DiskSize = 1_000_000_000;
    private const long LayerSize = DiskSize / 200;

    /// <summary>Sizes a file so that the disk is full to so many thousandths.</summary>
    private const string Fill = """
        touch "$0/logs"
        set -- "$1" $(df -B1 --output=size,used "$0" | tail -1) "$(stat -c %s "$0/logs")"
        size=$(($2 * $1 / 1000 - $3 + $4))
        truncate -s "$size" "$0/logs"
        fallocate -l "$size" "$0/logs"
        """;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Layers_in_use_stay_between_the_thresholds_of_kubelet_and_go_before_it_evicts()
    {
        await using var scene = await SetScene.StartAsync(shared, Name);
        var cluster = scene.Cluster;
        var pool = new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = Name }, ["priority"] = 1 };
        await cluster.ApplyMirrorAsync(Name, pool);
        var options = new KubernetesNodeOptions
        {
            ImageDiskSize = DiskSize,
            Settings = new ContainerdSettings { DiscardUnpackedLayers = true },
            Labels = new Dictionary<string, string> { ["pool"] = Name },
        };

        // Other tests of this cluster fill a disk beyond the threshold.
        var evictions = await ListEvictionsAsync(cluster);
        var node = await cluster.Kubernetes.AddNodeAsync(options, Cancellation);
        try
        {
            await RealCluster.IsTrueAsync(async () => await ReadConditionAsync(cluster, node, "Ready") == "True", "the node mirrors");
            await KeepAsync(scene, node);
            await ReleaseAsync(scene, node);
            (await ListEvictionsAsync(cluster)).Except(evictions, StringComparer.Ordinal).ShouldBeEmpty();
        }
        finally
        {
            await cluster.Kubernetes.RemoveNodeAsync(node, Cancellation);
            await cluster.KubectlAsync("delete", "registrymirror", Name, "--wait=false");
        }
    }

    private static async Task KeepAsync(SetScene scene, KubernetesNode node)
    {
        var running = await scene.PublishAsync("team/running", LayerSize);
        var listed = await scene.PublishAsync("team/listed", LayerSize);
        var unused = await scene.PublishAsync("team/unused", LayerSize);
        await FillAsync(node, thousandths: 790);
        await scene.DeployAsync("running", node, running.ByTag);
        await scene.ApplySetAsync($$"""{ images: ["{{listed.ByTag}}"], nodeSelector: { pool: {{Name}} } }""");
        (await scene.StartsAsync("running")).ShouldBeTrue();
        await scene.WaitForSetAsync(status => status.Nodes is { Ready: 1, Pulling: 0 }, "the node has the set's image with its layers");

        // A layer counts as in use for five minutes after its pull.
        if (TestScope.IsAll)
        {
            (await node.Containerd.PullAsync(unused.ByTag, cancellationToken: Cancellation)).Error.ShouldBeNull();
            (await HasLayersAsync(node, unused)).ShouldBeTrue();
            await Task.Delay(TimeSpan.FromMinutes(4), Cancellation);
            await RealCluster.IsTrueAsync(async () => !await HasLayersAsync(node, unused), "the unused layers are released");
        }

        await FillAsync(node, thousandths: 840);
        (await node.Containerd.RunCtrAsync(["leases", "create", "--id", "test"], Cancellation)).OutputOrThrow("ctr");
        (await node.Containerd.RunCtrAsync(["leases", "rm", "--sync", "test"], Cancellation)).OutputOrThrow("ctr");
        (await HasLayersAsync(node, running)).ShouldBeTrue();
        (await HasLayersAsync(node, listed)).ShouldBeTrue();
    }

    /// <summary>Other files take all the room that the agent gives up, and stay just below kubelet's threshold.</summary>
    private static async Task ReleaseAsync(SetScene scene, KubernetesNode node)
    {
        var cluster = scene.Cluster;

        // Layers in use stay longer while kubelet has unused images to delete.
        var images = (await node.Containerd.RunCtrAsync(["images", "ls", "-q"], Cancellation)).OutputOrThrow("ctr").Split('\n');
        foreach (var image in images.Where(image => image.Contains("operator:", StringComparison.Ordinal)
            || image.Contains("unused:", StringComparison.Ordinal)))
        {
            await node.Containerd.RemoveImageAsync(image, Cancellation);
        }

        await RealCluster.IsTrueAsync(
            async () =>
            {
                await FillAsync(node, thousandths: 848);
                return await cluster.KubectlAsync("get", "nodemirrorstatus", node.Name, "-o", "jsonpath={..keptLayerBytes}") is "" or "0"
                    && await ReadConditionAsync(cluster, node, "LayersKept") == "False";
            },
            "the node says that it keeps no layers");

        var status = await cluster.PluginAsync("status");
        status.ExitCode.ShouldBe(1);
        status.Output.ShouldContain($"Node {node.Name}, DiskFull");
        (await scene.StartsAsync("running")).ShouldBeTrue();

        await FillAsync(node, thousandths: 800);
        await RealCluster.IsTrueAsync(async () => await ReadConditionAsync(cluster, node, "LayersKept") == "", "free space is the remedy");
    }

    internal static async Task FillAsync(KubernetesNode node, int thousandths) =>
        (await node.Machine.RunAsync("sh", ["-ec", Fill, Root, thousandths.ToString(CultureInfo.InvariantCulture)], Cancellation))
            .OutputOrThrow("fill");

    private static async Task<string[]> ListEvictionsAsync(RealCluster cluster)
    {
        var events = await cluster.KubectlAsync(
            "get", "events", "-A", "-o", """jsonpath={range .items[*]}{.metadata.name} {.reason}{"\n"}{end}""");
        return [.. events.Split('\n').Where(line => line.Contains(" Evict", StringComparison.Ordinal))];
    }

    private static async Task<bool> HasLayersAsync(KubernetesNode node, PushedImage image)
    {
        var files = image.Image.Layers.Select(layer => $"{Root}/io.containerd.content.v1.content/blobs/sha256/{layer.Hex}");
        return (await node.Machine.RunAsync("ls", files, Cancellation)).ExitCode == 0;
    }

    private static Task<string> ReadConditionAsync(RealCluster cluster, KubernetesNode node, string type) => cluster.KubectlAsync(
        "get", "nodemirrorstatus", node.Name, "--ignore-not-found", "-o", $"jsonpath={{.status.conditions[?(@.type==\"{type}\")].status}}");
}
