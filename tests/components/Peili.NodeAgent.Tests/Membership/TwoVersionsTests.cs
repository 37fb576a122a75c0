using System.Net;
using System.Text.Json;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Network;
using Peili.NodeAgent.Tests.Features.Coverage;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Membership;

/// <summary>A rollout takes hours on a large cluster: an agent of the last release and one of today are on one overlay.</summary>
public sealed class TwoVersionsTests(Nodes nodes)
{
    [Fact]
    public async Task The_new_one_gets_what_the_old_one_holds()
    {
        await using var today = await TestAgent.StartInOverlayAsync(await nodes.EmptyAsync(), "new", []);
        await using var old = await StartOldAsync(today, await nodes.HoldingAsync());

        await Eventually.IsTrueAsync(async () => (await today.ReadStatusAsync()).Overlay.Members is [{ State: "alive", Name: "old" }], "it is met");
        (await today.PullAsync($"/v2/team/app/blobs/{nodes.Layer}?ns=registry.test")).ShouldBe(nodes.Image.Blobs[nodes.Layer]);
    }

    [Fact]
    public async Task The_old_one_gets_what_the_new_one_holds()
    {
        await using var today = await TestAgent.StartInOverlayAsync(await nodes.HoldingAsync(), "new", []);
        var registry = FreePort.Find();
        var operations = FreePort.Find();
        await using var old = await StartOldAsync(today, await nodes.EmptyAsync(), registry, operations);
        await Eventually.IsTrueAsync(() => IsAnnouncedByNewAsync(operations), "the old one finds the holder");

        var answer = await RawClient.GetAsync(registry, $"/v2/team/app/blobs/{nodes.Layer}?ns=registry.test");

        answer.Status.ShouldBe(200);
        answer.Body.ToArray().ShouldBe(nodes.Image.Blobs[nodes.Layer]);
        await Eventually.IsTrueAsync(async () => (await today.ReadStatusAsync()).Overlay.Members is [{ State: "alive", Name: "old" }], "it is met");
    }

    [Fact]
    public async Task The_new_one_counts_the_copy_of_the_old_one()
    {
        await using var today = await TestAgent.StartInOverlayAsync(await nodes.EmptyAsync(), "new", []);
        await using var old = await StartOldAsync(today, await nodes.HoldingAsync());

        await today.WaitForCopiesAsync($"ref={nodes.Index.Name}", "None on old, only on old");
    }

    private static async Task<AgentExecutable> StartOldAsync(
        TestAgent seed, ContainerdProcess containerd, IPEndPoint? registry = null, IPEndPoint? operations = null)
    {
        Assert.SkipWhen(PreviousRelease.WhyNoAgent is not null, PreviousRelease.WhyNoAgent ?? "");
        var peer = FreePort.Find();
        var agent = AgentExecutable.Start(
            [
                "serve", "--insecure", "--node-name", "old", "--containerd-socket", containerd.Socket, "--state-path", Path.Combine(seed.StatePath, "old"),
                "--registry-address", $"{registry ?? FreePort.Find()}", "--peer-address", $"{peer}", "--advertise-address", $"{peer}",
                "--ops-address", $"{operations ?? FreePort.Find()}",
                "--seed", $"{seed.Peer}", "--resolve-tags", "Always", "--registry-auth", "none",
            ],
            program: PreviousRelease.Agent);
        (await agent.Output.ReadLineAsync(TestContext.Current.CancellationToken)).ShouldBe("ready");
        return agent;
    }

    private async Task<bool> IsAnnouncedByNewAsync(IPEndPoint operations)
    {
        var answer = await RawClient.GetAsync(operations, $"/locate?ref={nodes.Layer}");
        return answer.Status == 200 && JsonElement.Parse(answer.Body.ToArray()).IsAnnouncedBy("new");
    }
}
