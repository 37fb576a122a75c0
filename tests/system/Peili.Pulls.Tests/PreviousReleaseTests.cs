using Peili.LocalCluster;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests;

/// <summary>During a rollout agents of an earlier release and of this one are in one overlay, and relay to each other.</summary>
public sealed class PreviousReleaseTests(Herd2_1 nodes) : ClusterTest(nodes), IClassFixture<Herd2_1>
{
    private const long LayerSize = 16_000_000;

    /// <summary>TwoVersionsTests exchanges blobs with 0.1.0 too, in both directions. 0.3.0 is the last without grants.</summary>
    public static TheoryData<string> Releases => TestScope.IsAll ? [.. PreviousRelease.Versions] : ["0.3.0", PreviousRelease.Last];

    [Theory]
    [MemberData(nameof(Releases))]
    [RunsAlone]
    public async Task An_image_leaves_upstream_once_and_either_release_serves_the_other_in_an_outage(string version)
    {
        await MixAsync(new PreviousRelease(version));

        await ShouldDownloadOnceAsync(version);
        var onCurrent = await ShouldServeEachOtherAsync(previous: Nodes.First, current: Nodes.Second);
        if (Version.Parse(version) < new Version(0, 4, 0))
        {
            await ShouldNotWeakenVerifiedAsync(previous: Nodes.First, current: Nodes.Second, onCurrent);
        }
    }

    /// <returns>The image that the agent of this release has served.</returns>
    private async Task<PushedImage> ShouldServeEachOtherAsync(ClusterNode previous, ClusterNode current)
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
        return onCurrent;
    }

    /// <summary>The registry is down, and has never accepted a pull of the image's new name.</summary>
    private async Task ShouldNotWeakenVerifiedAsync(ClusterNode previous, ClusterNode current, PushedImage image)
    {
        var name = (image with { Repository = "private/ungranted" }).ByTag;
        (await current.Containerd.RunCtrAsync(["images", "tag", image.ByTag, name], Cancelled)).OutputOrThrow("ctr images tag");
        await current.Agent.StopAsync(Cancelled);
        await current.Agent.StartAsync(Nodes.OptionsOf() with { ExtraArguments = ["--private-images", "Verified"] }, Cancelled);
        try
        {
            await Outages.OutageCluster.WaitAnnouncedAsync(current, [name], previous);

            (await previous.Containerd.PullAsync(name, TimeSpan.FromMinutes(1), Cancelled)).Succeeded.ShouldBeFalse();

            (await current.Agent.ReadTextAsync("/metrics", Cancelled)).ShouldMatch(@"peili_agent_old_agent_refusals_total\S* [1-9]");
        }
        finally
        {
            await current.Agent.StopAsync(Cancelled);
            await current.Agent.StartAsync(Nodes.OptionsOf(), Cancelled);
        }
    }

    private async Task ShouldDownloadOnceAsync(string version)
    {
        await Nodes.Cluster.Upstream.Machine.LimitSendingAsync(64_000_000, Cancelled);
        await Nodes.Cluster.Upstream.ForgetRequestsAsync(Cancelled);
        var recipe = new ImageRecipe { Seed = MirroredCluster.NextSeed(), Layers = [new(LayerSize), new(LayerSize)] };
        var image = await Nodes.PublishAsync(recipe, Cancelled);

        await Task.WhenAll(Nodes.Cluster.Nodes.Select(node => PullAsync(node, image.ByTag)));

        var ratio = await UpstreamRatioAsync(image);
        Report($"agents of {version} and of this release: upstream sent {ratio:0.00} x the image");
        ratio.ShouldBeLessThanOrEqualTo(1.05, Nodes.ReadAgentLogs());
    }

    /// <summary>Every other agent, the first among them, is of the earlier release.</summary>
    private async Task MixAsync(PreviousRelease previous)
    {
        Assert.SkipWhen(previous.WhyNoAgent is not null, previous.WhyNoAgent ?? "");
        await PrepareAsync();
        foreach (var node in Nodes.Cluster.Nodes.Where((_, number) => number % 2 == 0))
        {
            await node.Agent.StopAsync(Cancelled);
            await node.Agent.StartAsync(Nodes.OptionsOf() with { Program = previous.Agent }, Cancelled);
        }

        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
    }
}
