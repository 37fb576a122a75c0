using Peili.Containerd.Tests.Support;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.ColdStart;

public sealed class SlowZoneTests(Nodes nodes)
{
    [Theory]
    [InlineData("near", true)]
    [InlineData("far", false)]
    public async Task A_node_learns_of_a_slow_link_with_a_blob_from_its_own_zone(string holderZone, bool learns)
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var holder = await TestAgent.StartInOverlayAsync(
            await nodes.HoldingAsync(), "holder", [], options => options with { Zone = holderZone });
        await using var puller = await TestAgent.StartInOverlayAsync(
            containerd, "puller", [holder.Peer], options => options with { Zone = "near" });

        await Eventually.IsTrueAsync(
            async () =>
            {
                holder.Pulls.OtherZones.Adopt(TransferTiming.MaxDelay);
                var response = await RawClient.GetAsync(puller.Registry, $"/v2/team/app/blobs/{nodes.Layer}?ns=registry.test");
                return response.Status == 200 && puller.Pulls.OtherZones.IsSlow == learns;
            },
            "the blob arrives");

        puller.Statistics.PeerBytes.ShouldBeGreaterThan(0);
    }
}
