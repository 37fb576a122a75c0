using Peili.LocalCluster;

namespace Peili.Pulls.Tests;

/// <summary>A firewall passes TCP between the nodes but no UDP, as the security group of Terraform's EKS module does.</summary>
public sealed class TcpOnlyTests(Herd2_1 nodes) : ClusterTest(nodes), IClassFixture<Herd2_1>
{
    private const long LayerSize = 16_000_000;

    [Fact]
    [RunsAlone]
    public async Task A_new_image_leaves_upstream_once_and_a_held_one_survives_an_outage()
    {
        await PrepareAsync();
        var all = Nodes.Cluster.Nodes;
        foreach (var (node, other) in all.SelectMany(node => all.Where(other => other != node).Select(other => (node, other))))
        {
            await node.Machine.BlockUdpAsync(other.Machine, Cancelled);
        }

        foreach (var node in all)
        {
            await EventuallyAsync(async () => await CountMembersWithoutUdpAsync(node) == all.Count - 1);
        }

        var held = await SmallImageAsync();
        await PullAndAnnounceAsync(Nodes.First, held);
        await Nodes.Cluster.Upstream.Machine.LimitSendingAsync(64_000_000, Cancelled);
        var image = await OneLayerAsync(LayerSize);
        await Nodes.Cluster.Upstream.ForgetRequestsAsync(Cancelled);

        await Task.WhenAll(all.Select(node => PullAsync(node, image.ByTag)));

        (await UpstreamRatioAsync(image)).ShouldBeLessThanOrEqualTo(1.05, Nodes.ReadAgentLogs());
        await Nodes.Cluster.WaitForGrantAsync(Nodes.First, image.ByTag, Cancelled);
        await Nodes.Cluster.Upstream.StopAsync();
        await PullAsync(Nodes.Second, held.ByDigest);
        await ShouldHoldAsync(Nodes.Second, held.Image);
    }

    private static async Task<int> CountMembersWithoutUdpAsync(ClusterNode node) =>
        (await MirroredCluster.ReadStatusAsync(node, Cancelled)).GetProperty("overlay").GetProperty("members").EnumerateArray()
            .Count(member => member.GetProperty("condition").GetString() == "UdpBlocked");
}
