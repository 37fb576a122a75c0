using Peili.LocalCluster;
using Peili.LocalCluster.Network;
using Peili.NodeAgent.Tests.Features.Coverage;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Membership;

/// <summary>A rollout takes hours on a large cluster: an agent of an earlier release and one of today are on one overlay.</summary>
public sealed class TwoVersionsTests(Nodes nodes)
{
    public static TheoryData<string> Releases =>
        TestScope.IsAll ? [.. PreviousRelease.Versions] : [PreviousRelease.Versions[0], PreviousRelease.Last];

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task The_new_one_gets_what_the_old_one_holds(string version)
    {
        await using var today = await TestAgent.StartInOverlayAsync(await nodes.EmptyAsync(), "new", []);
        await using var old = await StartOldAsync(version, today, await nodes.HoldingAsync());

        await Eventually.IsTrueAsync(async () => (await today.ReadStatusAsync()).Overlay.Members is [{ State: "alive", Name: "old" }], "it is met");
        (await today.PullAsync($"/v2/team/app/blobs/{nodes.Layer}?ns=registry.test")).ShouldBe(nodes.Image.Blobs[nodes.Layer]);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task The_old_one_gets_what_the_new_one_holds(string version)
    {
        await using var today = await TestAgent.StartInOverlayAsync(await nodes.HoldingAsync(), "new", []);
        var registry = FreePort.Find();
        await using var old = await StartOldAsync(version, today, await nodes.EmptyAsync(), registry);

        // The old agent does the lookup here, and the first releases give that only milliseconds.
        RawResponse? answer = null;
        await Eventually.IsTrueAsync(
            async () => (answer = await RawClient.GetAsync(registry, $"/v2/team/app/blobs/{nodes.Layer}?ns=registry.test")).Status == 200, "it is found");
        answer!.Body.ToArray().ShouldBe(nodes.Image.Blobs[nodes.Layer]);
        await Eventually.IsTrueAsync(async () => (await today.ReadStatusAsync()).Overlay.Members is [{ State: "alive", Name: "old" }], "it is met");
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task The_new_one_counts_the_copy_of_the_old_one(string version)
    {
        await using var today = await TestAgent.StartInOverlayAsync(await nodes.EmptyAsync(), "new", []);
        await using var old = await StartOldAsync(version, today, await nodes.HoldingAsync());

        await today.WaitForCopiesAsync($"ref={nodes.Index.Name}", "None on old, only on old");
    }

    private static async Task<AgentExecutable> StartOldAsync(
        string version, TestAgent seed, ContainerdProcess containerd, System.Net.IPEndPoint? registry = null)
    {
        var previous = new PreviousRelease(version);
        Assert.SkipWhen(previous.WhyNoAgent is not null, previous.WhyNoAgent ?? "");
        var peer = FreePort.Find();
        var agent = AgentExecutable.Start(
            [
                "serve", "--insecure", "--node-name", "old", "--containerd-socket", containerd.Socket, "--state-path", Path.Combine(seed.StatePath, "old"),
                "--registry-address", $"{registry ?? FreePort.Find()}", "--peer-address", $"{peer}", "--advertise-address", $"{peer}", "--ops-address", $"{FreePort.Find()}",
                "--seed", $"{seed.Peer}", "--resolve-tags", "Always", "--registry-auth", "none",
            ],
            program: previous.Agent);
        (await agent.Output.ReadLineAsync(TestContext.Current.CancellationToken)).ShouldBe("ready");
        return agent;
    }
}
