using System.Text.RegularExpressions;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.ColdStart;

/// <summary>What is still arriving is filtered by the name that this node's containerd pulls it under, whatever the asking node calls it.</summary>
[Tier(Tier.E2E)]
public sealed class RelayedNamesTests
{
    private const int Length = 3_000_000;

    [Theory]
    [InlineData("secret/app", 404)]
    [InlineData("team/app", 200)]
    [InlineData(null, 404)]
    public async Task A_layer_that_is_arriving_is_given_by_its_own_name(string? pulledAs, int status)
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await TestAgent.StartInOverlayAsync(containerd, "first", [], options => options with { Filters = [new Regex("/secret/", RegexOptions.NonBacktracking)] });
        using var ingest = ImitatedIngest.Open(agent.Store, Length);
        if (pulledAs is not null)
        {
            (await RawClient.GetAsync(agent.Registry, $"/v2/{pulledAs}/blobs/{ingest.Digest}?ns=registry.test")).Status.ShouldBe(404, "nobody has it");
        }

        ingest.Write(Length);

        using var client = await RawClient.ConnectAsync(agent.Peer);
        await client.SendAsync("GET", $"/v2/team/app/blobs/{ingest.Digest}?ns=registry.test", "X-Peili-Relay: second 9 100", "Connection: close");
        (await client.ReadHeadAsync()).Status.ShouldBe(status);
    }

    [Fact]
    public async Task A_layer_that_is_arriving_is_not_given_with_the_relay_off()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await TestAgent.StartInOverlayAsync(containerd, "first", [], options => options with { Relay = new RelayOptions { IsOn = false } });
        using var ingest = ImitatedIngest.Open(agent.Store, Length);
        (await RawClient.GetAsync(agent.Registry, $"/v2/team/app/blobs/{ingest.Digest}?ns=registry.test")).Status.ShouldBe(404, "nobody has it");
        ingest.Write(Length);

        using var client = await RawClient.ConnectAsync(agent.Peer);
        await client.SendAsync("GET", $"/v2/team/app/blobs/{ingest.Digest}?ns=registry.test", "X-Peili-Relay: second 9 100", "Connection: close");
        (await client.ReadHeadAsync()).Status.ShouldBe(404);
    }
}
