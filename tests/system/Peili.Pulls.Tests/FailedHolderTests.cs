using Peili.LocalCluster;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests;

/// <summary>What agents report when the only holder of an image cannot deliver it.</summary>
public sealed class FailedHolderTests(Cluster2_1 nodes) : ClusterTest(nodes), IClassFixture<Cluster2_1>
{
    [Fact]
    public async Task No_blob_of_a_holder_with_a_closed_port_is_recorded_as_absent()
    {
        string[] rule = ["INPUT", "--protocol", "tcp", "--dport", "29951", "--jump", "REJECT", "--reject-with", "tcp-reset"];
        await PrepareAsync();
        var nowhere = await SmallImageAsync();
        await PullAsync(Nodes.Second, nowhere.ByTag);
        (await ReadReasonsAsync(Nodes.Second, nowhere)).ShouldBe(["NotInCluster"], "also while the agents are new");

        PushedImage[] images = [await SmallImageAsync(), await SmallImageAsync()];
        foreach (var image in images)
        {
            await PullAndAnnounceAsync(Nodes.First, image);
        }

        (await Nodes.First.Machine.RunAsync("iptables", ["--append", .. rule], Cancelled)).OutputOrThrow("iptables");
        try
        {
            foreach (var image in images)
            {
                await PullAsync(Nodes.Second, image.ByTag);
                (await ReadReasonsAsync(Nodes.Second, image)).ShouldBe(["PeerFailed"]);
            }
        }
        finally
        {
            (await Nodes.First.Machine.RunAsync("iptables", ["--delete", .. rule], Cancelled)).OutputOrThrow("iptables");
        }
    }

    private static async Task<List<string>> ReadReasonsAsync(ClusterNode node, PushedImage image)
    {
        var pulls = (await MirroredCluster.ReadStatusAsync(node, Cancelled)).GetProperty("pulls").EnumerateArray();
        var pull = pulls.First(pull => pull.GetProperty("image").GetString() == image.ByTag);
        return [.. pull.GetProperty("upstreamReasons").EnumerateObject().Select(reason => reason.Name)];
    }
}
