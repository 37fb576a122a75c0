using Google.Protobuf;
using Peili.AgentApi;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Outages;

namespace Peili.Pulls.Tests.Features.ImageSets;

/// <summary>A vendor has deleted an image before Peili was installed, so no registry can give it a grant.</summary>
public sealed class DeletedImageTests(Cluster2_1 nodes) : StagingTest(nodes), IClassFixture<Cluster2_1>
{
    private ulong _version;

    [Fact]
    public async Task Nodes_serve_it_only_while_the_set_that_keeps_it_allows_unverified_images()
    {
        await PrepareAsync();
        var image = await SmallImageAsync();
        await Nodes.First.Agent.StopAsync(Cancelled);
        await PullAsync(Nodes.First, image.ByTag);
        await Nodes.Cluster.Upstream.DeleteAsync(image, Cancelled);
        await Nodes.First.Agent.StartAsync(Nodes.OptionsOf(), Cancelled);
        await OutageCluster.WaitAnnouncedAsync(Nodes.First, [.. image.Image.Blobs.Select(blob => blob.Digest), image.ByTag], Node);

        await KeepAsync(image, isUnverified: false);
        (await Node.Containerd.PullAsync(image.ByTag, cancellationToken: Cancelled)).Error.ShouldNotBeNull().ShouldContain("not found");

        await KeepAsync(image, isUnverified: true);
        await PullAsync(Node, image.ByTag);
        await ShouldHoldAsync(Node, image.Image);

        await KeepAsync(image, isUnverified: false);
        (await Nodes.Third.Containerd.PullAsync(image.ByTag, cancellationToken: Cancelled)).Succeeded.ShouldBeFalse();
    }

    private async Task KeepAsync(PushedImage image, bool isUnverified)
    {
        string[] names = [image.ByTag, image.ByDigest];
        var request = new WatchRequest { Version = ++_version, Kept = { names }, Unverified = { isUnverified ? names : [] } };
        foreach (var node in Nodes.Cluster.Nodes)
        {
            await AsOperatorAsync((client, agent) => client.WatchAsync(agent, request.ToByteArray(), Cancelled), node);
        }
    }
}
