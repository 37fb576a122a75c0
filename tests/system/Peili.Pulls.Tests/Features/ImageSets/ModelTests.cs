using Peili.AgentApi;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;

namespace Peili.Pulls.Tests.Features.ImageSets;

/// <summary>An image of a sixth of the disk, on nodes that discard layers, with default settings.</summary>
public sealed class ModelTests(ModelTests.DiscardingNodes nodes) : StagingTest(nodes), IClassFixture<ModelTests.DiscardingNodes>
{
    private const long DiskSize = 120_000_000;

    private ulong _watchVersion;

    [Fact]
    public async Task The_image_of_a_set_leaves_the_registry_once_and_is_kept_until_the_set_is_gone()
    {
        Assert.SkipWhen(Nodes.WhyNot is not null, Nodes.WhyNot ?? "");
        await MountDiskAsync(Nodes.First);
        await MountDiskAsync(Node);
        var third = Nodes.Cluster.Nodes[2];
        await MountDiskAsync(third);
        var recipe = new ImageRecipe { Seed = MirroredCluster.NextSeed(), Layers = [new(DiskSize / 6)] };
        var model = await Nodes.PublishAsync(recipe, Cancelled);
        var layer = model.Image.Layers[0];
        await WatchAsync(Node, model.ByTag);

        // A workload's first pod pulls the image before the operator can name it.
        var beforePull = new WatchRequest { Version = ++_watchVersion, Partial = true, SelectsWorkloads = true };
        await AsOperatorAsync((client, agent) => client.WatchAsync(agent, beforePull, Cancelled), Nodes.First);
        await PullAndAnnounceAsync(Nodes.First, model);
        await WatchAsync(Nodes.First, model.ByTag);
        await StageAsync(model);
        await WaitForAsync(StagingState.Staged);
        var record = (await MirroredCluster.ReadStatusAsync(Node, Cancelled)).GetProperty("pulls")[0];
        record.GetProperty("peerBytes").GetInt64().ShouldBeGreaterThanOrEqualTo(layer.Size);
        await PullAsync(Node, model.ByTag);
        await WaitForNoLeaseAsync();
        (await HasLayerAsync(Node, model)).ShouldBeTrue(Nodes.ReadAgentLogs());

        await WatchAsync(Nodes.First);
        await EventuallyAsync(async () => !await HasLayerAsync(Nodes.First, model), () => "the layer is still kept");

        // The operator has not named the set's images to the new agent yet.
        await Node.Agent.StopAsync(Cancelled);
        await Node.Agent.StartAsync(Nodes.OptionsOf(), Cancelled);
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
        await Nodes.Cluster.WaitAnnouncedAsync(Node, model.Image, Cancelled);
        await Nodes.Cluster.WaitForGrantAsync(Node, model.ByDigest, Cancelled);
        Nodes.Cluster.Upstream.Refuse(500, isRefusing: true);
        await WatchAsync(third, model.ByTag);
        await PullAsync(third, model.ByTag);

        await WaitForNoLeaseAsync();
        (await HasLayerAsync(Node, model)).ShouldBeTrue(Nodes.ReadAgentLogs());
        (await HasLayerAsync(third, model)).ShouldBeTrue(Nodes.ReadAgentLogs());
        var requests = await Nodes.Cluster.Upstream.ReadRequestsAsync(Cancelled);
        requests.Where(request => request.Method == "GET").Sum(request => request.BodyBytes).ShouldBeLessThan(layer.Size * 11 / 10);
    }

    /// <summary>The disk is mounted only in the node's namespace.</summary>
    private static async Task<bool> HasLayerAsync(ClusterNode node, PushedImage image) =>
        (await node.Machine.RunAsync("test", ["-e", node.Containerd.Content.PathOf(image.Image.Layers[0])], Cancelled)).ExitCode == 0;

    private Task WatchAsync(ClusterNode node, params string[] images) => AsOperatorAsync(
        (client, agent) => client.WatchAsync(agent, new WatchRequest { Version = ++_watchVersion, Images = { images } }, Cancelled), node);

    private async Task MountDiskAsync(ClusterNode node)
    {
        await node.Agent.KillAsync();
        await node.Containerd.StopAsync(Signal.Kill, Cancelled);
        string[] arguments = ["-t", "tmpfs", "-o", $"size={DiskSize}", "tmpfs", Path.GetDirectoryName(node.Containerd.Content.Root)!];
        (await node.Machine.RunAsync("mount", arguments, Cancelled)).OutputOrThrow("mount");
        await node.Containerd.StartAsync(Cancelled);
        await node.Agent.StartAsync(Nodes.OptionsOf(), Cancelled);
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
    }

    public sealed class DiscardingNodes() : MirroredCluster(new ClusterOptions
    {
        Nodes = 3,
        Node = new() { Containerd = ContainerdRelease.V2_1, Settings = new() { DiscardUnpackedLayers = true } },
    });
}
