using System.Globalization;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Network;

namespace Peili.Pulls.Tests.Layers;

/// <summary>Nodes whose containerd discards layers, on every release. PEILI_TEST_PULLS sets the number of pulls that race.</summary>
public abstract class KeptLayersTests(DiscardingCluster nodes) : ClusterTest(nodes)
{
    protected static int Pulls =>
        int.TryParse(Environment.GetEnvironmentVariable("PEILI_TEST_PULLS"), CultureInfo.InvariantCulture, out var pulls) ? pulls : 10;

    [Fact]
    public async Task Layers_are_kept_shared_in_an_outage_and_deleted_with_their_image()
    {
        await PrepareAsync();
        var image = await SmallImageAsync();

        await PullAndAnnounceAsync(Nodes.First, image);
        await PullAsync(Nodes.First, image.ByDigest);

        (await CountLayersAsync(Nodes.First, image)).ShouldBe(2);
        await Nodes.Cluster.Upstream.StopAsync();
        await PullAsync(Nodes.Second, image.ByTag);
        (await CountLayersAsync(Nodes.Second, image)).ShouldBe(2);

        await Nodes.First.Containerd.RemoveImageAsync(image.ByTag, Cancelled);
        (await CountLayersAsync(Nodes.First, image)).ShouldBe(0);

        // The manifest is the same, and has no labels now.
        await WaitAnnouncedAsync(Nodes.Second, image);
        await PullAsync(Nodes.First, image.ByTag);
        (await CountLayersAsync(Nodes.First, image)).ShouldBe(2);
    }

    [Fact]
    public async Task Parallel_pulls_of_tiny_images_lose_no_layer_under_forced_garbage_collection()
    {
        await PrepareAsync();
        var images = await PublishTinyAsync(Pulls);

        var pulls = Parallel.ForEachAsync(
            images, new ParallelOptions { MaxDegreeOfParallelism = 2 }, async (image, _) => await PullAsync(Nodes.First, image.ByTag));
        while (!pulls.IsCompleted)
        {
            await CollectAsync(Nodes.First);
        }

        await pulls;
        (await CountLayersAsync(Nodes.First, images)).ShouldBe(images.Length);
    }

    [Fact]
    public async Task Missing_layers_are_reported_and_filled_in_from_a_peer_after_the_remedy()
    {
        await PrepareAsync();
        var image = await Nodes.PublishAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed() }.WithIndex(), Cancelled);
        await Task.WhenAll(Nodes.Cluster.Nodes.Select(async node =>
        {
            await node.Agent.KillAsync();
            await PullAsync(node, image.ByTag);
            (await CountLayersAsync(node, image)).ShouldBe(0, "the control without an agent");
        }));
        await PrepareAsync();

        foreach (var reference in new[] { image.ByTag, image.ByDigest })
        {
            AgentCommand? located = null;
            await EventuallyAsync(
                async () => (located = await LocateAsync(reference)).Output.Split('\n').Count(LacksLayers) == 2, () => located?.Output);
            located!.Status.ShouldBe(1);
            located.Output.ShouldContain($"ctr --namespace k8s.io content fetch {reference}");
        }

        var listed = await Nodes.First.Agent.ReadAsync($"/images?filter={image.ByTag}", Cancelled);
        listed.GetProperty("images")[0].GetProperty("missingLayers").GetInt32().ShouldBe(2);
        await AsOperatorAsync(
            Nodes.First, (client, agent) => client.WatchAsync(agent, new WatchRequest { Images = { image.ByTag } }, Cancelled));
        await WaitForStateAsync(LayerState.NoSource);

        (await Nodes.Second.Containerd.RunCtrAsync(["content", "fetch", "--plain-http", image.ByDigest], Cancelled)).OutputOrThrow("fetch");
        await Nodes.Cluster.WaitAnnouncedAsync(Nodes.Second, image.Image, Cancelled);
        await Nodes.Cluster.Upstream.StopAsync();

        // A new request ends the wait for the next retry.
        await AsOperatorAsync(
            Nodes.First, (client, agent) => client.WatchAsync(agent, new WatchRequest { Images = { image.ByTag } }, Cancelled));
        await WaitForStateAsync(LayerState.Complete);
        await CollectAsync(Nodes.First);
        await ShouldHoldAsync(Nodes.First, image.Image);
        (await LocateAsync(image.ByTag)).Status.ShouldBe(0);

        bool LacksLayers(string line) =>
            line.Contains(image.Image.Root.Digest[..19], StringComparison.Ordinal)
                && line.EndsWith("no, lacks layers", StringComparison.Ordinal);

        Task<AgentCommand> LocateAsync(string reference) => AgentCommand.RunAsync(Nodes.First, ["locate", reference], Cancelled);

        Task WaitForStateAsync(LayerState state) => AsOperatorAsync(Nodes.First, (client, agent) =>
            EventuallyAsync(async () => (await client.StatusAsync(agent, Cancelled)).WatchedLayers.SequenceEqual([state])));
    }

    /// <summary>Returns how many layers of the images are on the node's disk after a garbage collection.</summary>
    protected static async Task<int> CountLayersAsync(ClusterNode node, params PushedImage[] images)
    {
        await CollectAsync(node);
        return images.SelectMany(image => image.Image.Layers).Count(node.Containerd.Content.Has);
    }

    /// <summary>The images share a repository, so that their manifests are pending together.</summary>
    protected async Task<PushedImage[]> PublishTinyAsync(int count)
    {
        var images = new PushedImage[count];
        for (var index = 0; index < count; index++)
        {
            var seed = MirroredCluster.NextSeed();
            images[index] = await Nodes.Cluster.PublishAsync(ImageRecipe.OneLayer(seed, 32), "test/tiny", $"v{seed}", Cancelled);
        }

        return images;
    }

    protected async Task AsOperatorAsync(ClusterNode node, Func<AgentClient, AgentEndpoint, Task> call)
    {
        var (certificate, key) = Nodes.Authority.Issue("spiffe://peili.dev/operator");
        var credentials = PeerCredentials.Parse(Nodes.Authority.Pem, certificate, key);
        using var client = new AgentClient(() => credentials, TimeProvider.System, Patience);
        await using var forward = new PortForward(node.Machine, node.Agent.AdvertisedEndpoint);
        await call(client, new AgentEndpoint(node.Name, forward.EndPoint));
    }

    private static async Task CollectAsync(ClusterNode node)
    {
        (await node.Containerd.RunCtrAsync(["leases", "create", "--id", "test"], Cancelled)).OutputOrThrow("ctr leases create");
        (await node.Containerd.RunCtrAsync(["leases", "rm", "--sync", "test"], Cancelled)).OutputOrThrow("ctr leases rm");
    }
}
