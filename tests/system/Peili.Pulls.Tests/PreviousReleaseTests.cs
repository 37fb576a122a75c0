using Peili.LocalCluster;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests;

/// <summary>During a rollout agents of the last release and of this one are in one overlay, and relay to each other.</summary>
public sealed class PreviousReleaseTests(Herd2_1 nodes) : ClusterTest(nodes), IClassFixture<Herd2_1>
{
    private const long LayerSize = 16_000_000;

    [Fact]
    [RunsAlone]
    public async Task An_image_leaves_upstream_once_and_either_release_serves_the_other_in_an_outage()
    {
        await MixAsync();

        await ShouldDownloadOnceAsync();
        await ShouldServeEachOtherAsync(previous: Nodes.First, current: Nodes.Second);
    }

    private async Task ShouldServeEachOtherAsync(ClusterNode previous, ClusterNode current)
    {
        var (onPrevious, onCurrent) = (await OneLayerAsync(LayerSize), await OneLayerAsync(LayerSize));
        await PullAndAnnounceAsync(previous, onPrevious);
        await PullAndAnnounceAsync(current, onCurrent);
        foreach (var node in Nodes.Cluster.Nodes.Except([previous, current]))
        {
            await node.Agent.StopAsync(Cancelled);
        }

        await Nodes.Cluster.Upstream.StopAsync();
        await PullAsync(current, onPrevious.ByDigest);
        await PullAsync(previous, onCurrent.ByDigest);

        await ShouldHoldAsync(current, onPrevious.Image);
        await ShouldHoldAsync(previous, onCurrent.Image);
    }

    private async Task ShouldDownloadOnceAsync()
    {
        await Nodes.Cluster.Upstream.Machine.LimitSendingAsync(64_000_000, Cancelled);
        await Nodes.Cluster.Upstream.ForgetRequestsAsync(Cancelled);
        var recipe = new ImageRecipe { Seed = MirroredCluster.NextSeed(), Layers = [new(LayerSize), new(LayerSize)] };
        var image = await Nodes.PublishAsync(recipe, Cancelled);

        await Task.WhenAll(Nodes.Cluster.Nodes.Select(node => PullAsync(node, image.ByTag)));

        var ratio = await UpstreamRatioAsync(image);
        Report($"agents of {PreviousRelease.Version} and of this release: upstream sent {ratio:0.00} x the image");
        ratio.ShouldBeLessThanOrEqualTo(1.05, Nodes.ReadAgentLogs());
    }

    /// <summary>Every other agent, the first among them, is of the last release.</summary>
    private async Task MixAsync()
    {
        Assert.SkipWhen(PreviousRelease.WhyNoAgent is not null, PreviousRelease.WhyNoAgent ?? "");
        await PrepareAsync();
        foreach (var node in Nodes.Cluster.Nodes.Where((_, number) => number % 2 == 0))
        {
            await node.Agent.StopAsync(Cancelled);
            await node.Agent.StartAsync(Nodes.OptionsOf() with { Program = PreviousRelease.Agent }, Cancelled);
        }

        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
    }
}
