using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Grants;

/// <summary>Unless it has <c>Serve</c>, a holder refuses a pull without a grant. This one records none, not even for imports.</summary>
public sealed class HolderRefusalTests(Nodes nodes)
{
    [Fact]
    public async Task Pull_without_a_grant_gets_no_manifest()
    {
        await using var holder = await TestAgent.StartAsync(
            await nodes.HoldingAsync(),
            [],
            options => options with
            {
                PrivateImages = PrivateImages.Refuse,
                ResolveTags = TagResolution.WhenUpstreamDown,
                Upstream = new() { UsesPullCredentials = false, NodeCredentials = ["registry.test"] },
            });
        const string Tag = "/v2/team/app/manifests/1?ns=registry.test";

        var checking = await RawClient.GetAsync(holder.Peer, Tag, "Peili-Checks-Grants: true");
        var notChecking = await RawClient.GetAsync(holder.Peer, Tag);

        checking.Status.ShouldBe(200);
        notChecking.Status.ShouldBe(404);
    }
}
