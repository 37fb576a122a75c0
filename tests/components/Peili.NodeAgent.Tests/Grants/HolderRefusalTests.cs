using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Peili.AgentApi;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Grants;

/// <summary>Unless it has <c>Serve</c>, a holder refuses a pull without a grant.</summary>
public sealed class HolderRefusalTests(Nodes nodes)
{
    private const string Tag = "/v2/team/app/manifests/1?ns=registry.test";

    [Fact]
    public async Task Pull_without_a_grant_gets_no_manifest()
    {
        // This holder records no grant, not even for imports.
        await using var holder = await TestAgent.StartAsync(
            await nodes.HoldingAsync(),
            [],
            options => options with
            {
                PrivateImages = PrivateImages.Refuse,
                ResolveTags = TagResolution.WhenUpstreamDown,
                Upstream = new() { UsesPullCredentials = false, NodeCredentials = ["registry.test"] },
            });

        var checking = await RawClient.GetAsync(holder.Peer, Tag, "Peili-Checks-Grants: true");
        var notChecking = await RawClient.GetAsync(holder.Peer, Tag);

        checking.Status.ShouldBe(200);
        notChecking.Status.ShouldBe(404);
    }

    [Fact]
    [Tier(Tier.E2E)]
    public async Task Unverified_image_is_served_until_its_repository_is_known_to_be_private()
    {
        var image = TestImage.Create("registry.test/team/app:1", layers: 1, layerSize: 100);
        await using var containerd = await ContainerdProcess.StartAsync();
        await containerd.ImportAsPulledAsync(image);
        await using var holder = await TestAgent.StartAsync(
            containerd,
            [],
            options => options with { PrivateImages = PrivateImages.Verified, ResolveTags = TagResolution.WhenUpstreamDown });
        var store = holder.Services.GetRequiredService<GrantStore>();
        await store.Loaded.WaitAsync(TestContext.Current.CancellationToken);
        (await RawClient.GetAsync(holder.Peer, Tag)).Status.ShouldBe(404);

        holder.Services.GetRequiredService<KeptImages>().Set([image.Name], unverified: [image.Name], watched: []);
        (await RawClient.GetAsync(holder.Peer, Tag)).Status.ShouldBe(200);

        var repository = new GrantList { Repository = "registry.test/team/app" };
        var secret = ByteString.CopyFrom(new byte[CredentialHashes.Length]);
        store.Merge(repository.With(secret, isRevoked: false, DateTimeOffset.UtcNow)).ShouldBeTrue();
        (await RawClient.GetAsync(holder.Peer, Tag)).Status.ShouldBe(404);
    }
}
