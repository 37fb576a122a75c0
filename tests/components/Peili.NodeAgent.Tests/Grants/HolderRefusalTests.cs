using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Grants;

/// <summary>With <c>Verified</c>, a holder resolves a private image only for a peer that checks grants.</summary>
public sealed class HolderRefusalTests(Nodes nodes)
{
    [Fact]
    public async Task Peer_that_does_not_check_grants_is_refused()
    {
        await using var holder = await TestAgent.StartAsync(
            await nodes.HoldingAsync(),
            [],
            options => options with { PrivateImages = PrivateImages.Verified, ResolveTags = TagResolution.WhenUpstreamDown });
        const string Tag = "/v2/team/app/manifests/1?ns=registry.test";

        var checking = await RawClient.GetAsync(holder.Peer, Tag, "Peili-Checks-Grants: true");
        var notChecking = await RawClient.GetAsync(holder.Peer, Tag);

        checking.Status.ShouldBe(200);
        notChecking.Status.ShouldBe(404);
    }
}
