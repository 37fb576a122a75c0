using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;

namespace Peili.Pulls.Tests;

/// <summary>What users see: real pulls of one containerd version, on three nodes with agents and an upstream registry.</summary>
public abstract class PullTests(MirroredCluster nodes) : ClusterTest(nodes)
{
    [Fact]
    public async Task With_upstream_off_an_image_is_pulled_by_tag_by_digest_and_for_one_platform_of_an_index()
    {
        await PrepareAsync();
        var plain = await Nodes.PublishAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed() }, Cancelled);
        var index = await Nodes.PublishAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed() }.WithIndex(), Cancelled);
        await PullAndAnnounceAsync(Nodes.First, plain);
        await PullAndAnnounceAsync(Nodes.First, index);
        await Nodes.Cluster.Upstream.StopAsync();

        await PullAsync(Nodes.Second, plain.ByTag);
        await PullAsync(Nodes.Third, plain.ByDigest);
        await PullAsync(Nodes.Second, index.ByDigest);
        await PullAsync(Nodes.Third, index.ByTag);

        foreach (var node in Nodes.Cluster.Nodes)
        {
            await ShouldHoldAsync(node, plain.Image);
            await ShouldHoldAsync(node, index.Image);
        }

        await Nodes.Cluster.Upstream.StartAsync(Cancelled);
        (await Nodes.Cluster.Upstream.ReadRequestsAsync(Cancelled)).ShouldAllBe(request => request.Client.Equals(Nodes.First.Machine.Address) || !request.IsBlobDownload);
    }

    [Fact]
    public async Task An_imported_image_is_pulled_by_tag_and_by_digest()
    {
        await PrepareAsync();
        var (reference, image) = await ImportAsync(Nodes.First);

        await PullAsync(Nodes.Second, $"{reference}:v1");
        await PullAsync(Nodes.Third, $"{reference}@{image.Root.Digest}");

        await ShouldHoldAsync(Nodes.Second, image);
        await ShouldHoldAsync(Nodes.Third, image);
    }

    [Fact]
    public async Task With_upstream_on_an_image_that_no_peer_has_is_downloaded_once()
    {
        await PrepareAsync();
        var image = await SmallImageAsync();
        await Nodes.Cluster.Upstream.ForgetRequestsAsync(Cancelled);

        await PullAsync(Nodes.Second, image.ByTag);

        await ShouldHoldAsync(Nodes.Second, image.Image);
        var downloads = (await Nodes.Cluster.Upstream.ReadRequestsAsync(Cancelled)).Where(request => request.IsBlobDownload).ToList();
        downloads.ShouldAllBe(request => request.Client.Equals(Nodes.Second.Machine.Address));
        downloads.Count.ShouldBe(image.Image.Layers.Count + 1, "each layer and the configuration");
    }

    [Fact]
    public async Task With_the_agent_stopped_a_pull_goes_to_upstream()
    {
        await PrepareAsync();
        await Nodes.Second.Agent.StopAsync(Cancelled);
        var image = await SmallImageAsync();

        await PullAsync(Nodes.Second, image.ByTag);

        await ShouldHoldAsync(Nodes.Second, image.Image);
    }

    [Fact]
    public async Task With_every_peer_unreachable_a_pull_goes_to_upstream()
    {
        await PrepareAsync();
        var image = await SmallImageAsync();
        await PullAndAnnounceAsync(Nodes.First, image);
        await Nodes.First.Machine.FallSilentAsync(Cancelled);
        await Nodes.Third.Machine.FallSilentAsync(Cancelled);
        try
        {
            // FaultTests of Peili.Fetching.Tests limits the time that silent peers cost.
            var elapsed = await PullAsync(Nodes.Second, image.ByTag);
            Report($"pull with silent peers: {elapsed.TotalMilliseconds:0} ms");
            await ShouldHoldAsync(Nodes.Second, image.Image);
        }
        finally
        {
            await Nodes.First.Machine.SpeakAsync(Cancelled);
            await Nodes.Third.Machine.SpeakAsync(Cancelled);
        }

        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
    }

    [Fact]
    public async Task After_a_crash_of_containerd_the_agent_goes_on()
    {
        await PrepareAsync();
        var before = await SmallImageAsync();
        var after = await SmallImageAsync();
        await PullAndAnnounceAsync(Nodes.First, before);

        // Under load: another node is pulling from it while its containerd goes down and comes back.
        var large = await OneLayerAsync(30_000_000);
        await PullAndAnnounceAsync(Nodes.First, large);
        await Nodes.First.Machine.LimitSendingAsync(160_000_000, Cancelled);
        var underLoad = Nodes.Second.Containerd.PullAsync(large.ByDigest, Patience, Cancelled);
        await Nodes.First.Containerd.RestartAsync(Signal.Kill, Cancelled);
        await Nodes.First.Machine.LimitSendingAsync(null, Cancelled);
        (await underLoad).Error.ShouldBeNull(Nodes.ReadAgentLogs());

        await PullAsync(Nodes.First, after.ByTag);
        await EventuallyAsync(async () => (await MirroredCluster.ReadStatusAsync(Nodes.First, Cancelled)).GetProperty("containerd").GetProperty("connected").GetBoolean());
        await WaitAnnouncedAsync(Nodes.First, after);
        await Nodes.Cluster.Upstream.StopAsync();
        await PullAsync(Nodes.Third, before.ByDigest);
        await PullAsync(Nodes.Third, after.ByDigest);
        Nodes.First.Agent.IsRunning.ShouldBeTrue();
    }

    [Fact]
    public async Task A_corrupted_blob_of_a_peer_is_never_committed_and_the_pull_succeeds_at_the_latest_on_the_next_attempt()
    {
        await PrepareAsync();
        var image = await OneLayerAsync(20_000_000);
        await PullAndAnnounceAsync(Nodes.First, image);
        Nodes.First.Containerd.Content.Corrupt(image.Image.Layers[0], offset: 9_000_000);

        await PullTwiceIfRefusedAsync(Nodes.Second, image.ByDigest);
        await ShouldHoldAsync(Nodes.Second, image.Image);
        (await MirroredCluster.ReadTotalAsync(Nodes.Second, "wrongDigests", Cancelled)).ShouldBePositive();

        // The one good copy now serves the third node, which may meet the corrupted one first.
        await Nodes.Cluster.WaitAnnouncedAsync(Nodes.Second, image.Image, Cancelled);
        await Nodes.Cluster.Upstream.StopAsync();
        await PullTwiceIfRefusedAsync(Nodes.Third, image.ByDigest);
        await ShouldHoldAsync(Nodes.Third, image.Image);
    }
}
