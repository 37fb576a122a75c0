using System.Net;
using Peili.AgentApi;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;

namespace Peili.Pulls.Tests.Layers;

/// <summary>The newest release also runs the tests that do not depend on the release.</summary>
public sealed class KeptLayersTests2_1(DiscardingCluster2_1 nodes) : KeptLayersTests(nodes), IClassFixture<DiscardingCluster2_1>
{
    private const string OurLabels = "containerd.io/gc.ref.content.peili.";

    private ClusterNode Node => Nodes.First;

    [Theory]
    [InlineData("--keep-layers=off")]
    [InlineData("--filter=/test/app")]
    [InlineData("--registry=other.example")]
    [InlineData("--inspect")]
    public async Task Layers_of_images_that_are_not_to_be_kept_are_released_and_no_new_ones_are_kept(string option)
    {
        await PrepareAsync();
        var (earlier, later) = (await SmallImageAsync(), await SmallImageAsync());
        await PullAsync(Node, earlier.ByTag);
        (await CountLayersAsync(Node, earlier)).ShouldBe(2);

        await Node.Agent.StopAsync(Cancelled);
        await Node.Agent.StartAsync(Nodes.OptionsOf(option), Cancelled);
        await PullAsync(Node, later.ByTag);

        (await CountLayersAsync(Node, later)).ShouldBe(0);
        await EventuallyAsync(() => Task.FromResult(!earlier.Image.Layers.Any(Node.Containerd.Content.Has)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Cleanup_and_release_remove_our_labels_and_no_others(bool isCleanup)
    {
        await PrepareAsync();
        var image = await SmallImageAsync();
        await PullAsync(Node, image.ByTag);
        var (ours, shared) = (image.Image.Layers[0], image.Image.Layers[1]);
        await CtrAsync("content", "label", image.Image.Root.Digest, $"containerd.io/gc.ref.content.other={shared.Digest}");
        (await CtrAsync("content", "ls")).ShouldContain(OurLabels);

        if (isCleanup)
        {
            await Node.Agent.StopAsync(Cancelled);
            var cleanup = await AgentCommand.RunAsync(Node, ["cleanup", "--state-path", Node.Agent.StatePath], Cancelled);
            cleanup.Status.ShouldBe(0, cleanup.Output + cleanup.Error);
        }
        else
        {
            await AsOperatorAsync(Node, async (client, agent) => (await client.ReleaseAsync(agent, Cancelled)).ShouldBeEmpty());
        }

        // No collection is forced here.
        image.Image.Blobs.Where(blob => !Node.Containerd.Content.Has(blob)).ShouldBe([ours]);
        (await CtrAsync("content", "ls")).ShouldNotContain(OurLabels);
        await (isCleanup ? Task.CompletedTask : AsOperatorAsync(Node, (client, agent) => client.AcquireAsync(agent, Cancelled)));
    }

    [Fact]
    public async Task Discarded_layers_of_the_images_for_new_nodes_come_from_the_registry_from_the_remedy_or_from_a_peer()
    {
        await PrepareAsync();
        var open = await SmallImageAsync();
        var closed = await Nodes.Cluster.PublishAsync(
            new ImageRecipe { Seed = MirroredCluster.NextSeed() }, "private/agent", "1", Cancelled);
        foreach (var node in Nodes.Cluster.Nodes)
        {
            await node.Agent.KillAsync();
            await PullAsync(node, open.ByDigest);
            var pull = await node.Containerd.PullAsync(closed.ByDigest, new NetworkCredential("node", "secret"), timeout: null, Cancelled);
            pull.Succeeded.ShouldBeTrue(pull.Error);
            (await CountLayersAsync(node, open, closed)).ShouldBe(0, "the control without an agent");
        }

        var options = Nodes.OptionsOf($"--bootstrap-image={open.ByDigest}", $"--bootstrap-image={closed.ByDigest}");
        await Node.Agent.StartAsync(options, Cancelled);
        await WaitForAsync(Node, state => state.Error.Contains("without pull secrets", StringComparison.Ordinal));
        (await CountLayersAsync(Node, open, closed)).ShouldBe(2);

        await CtrAsync("content", "fetch", "--plain-http", "--user", "node:secret", closed.ByDigest);
        await WaitForAsync(Node, state => state.Complete);

        await Nodes.Cluster.Upstream.StopAsync();
        await Nodes.Second.Agent.StartAsync(options, Cancelled);
        await WaitForAsync(Nodes.Second, state => state.Complete);
        (await CountLayersAsync(Nodes.Second, open, closed)).ShouldBe(4);

        Task WaitForAsync(ClusterNode node, Func<BootstrapImage, bool> isExpectedOfClosed) => AsOperatorAsync(node, (client, agent) =>
            EventuallyAsync(async () => (await client.StatusAsync(agent, Cancelled)).BootstrapImages is [{ Complete: true }, var second]
                && isExpectedOfClosed(second)));
    }

    [Fact]
    public async Task Every_image_runs_although_the_agent_is_killed_at_random()
    {
        await PrepareAsync();
        var random = new Random(1);
        var images = new List<PushedImage>();
        for (var round = 0; round < Pulls / 2; round++)
        {
            var recipe = ImageRecipe.OneLayer(MirroredCluster.NextSeed(), 32) with
            {
                Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)],
                Command = ["/bin/busybox", "true"],
            };
            images.Add(await Nodes.PublishAsync(recipe, Cancelled));
            var pull = PullAsync(Node, images[^1].ByTag);
            await Task.WhenAny(pull, Task.Delay(random.Next(150), Cancelled));
            await Node.Agent.KillAsync();
            await pull;
            await Node.Agent.StartAsync(cancellationToken: Cancelled);
        }

        await CountLayersAsync(Node);
        foreach (var image in images)
        {
            await CtrAsync("run", "--rm", "--null-io", "--cgroup=", image.ByTag, image.Image.Root.Hex);
        }
    }

    private async Task<string> CtrAsync(params string[] arguments) =>
        (await Node.Containerd.RunCtrAsync(arguments, Cancelled)).OutputOrThrow($"ctr {string.Join(' ', arguments)}");
}
