using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Faults;

/// <summary>The agent is starved while it answers a request.</summary>
[Collection(typeof(OnIdleClock))]
public sealed class StarvedRequestTests(Nodes nodes)
{
    private const string AsContainerd = "User-Agent: containerd/v2.1.0";

    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(2);

    private readonly TestBlob _blob = TestBlob.Random(TestBlob.Large);

    [Fact]
    public Task A_transfer_of_containerd_closes_short_and_its_holder_is_not_blamed() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var holder = await StartWithHolderAsync(scenario);
        var ingest = scenario.Ingest(_blob);

        var answer = await scenario.FetchAsync(_blob, AsContainerd);

        (answer.Status, answer.EndedShort, answer.WasReset).ShouldBe((200, true, false));
        scenario.Agent.Locator.IsAvoided(holder.Peer).ShouldBeFalse();
        await scenario.IsNotFoundAsync(_blob.Path, AsContainerd, $"Range: bytes={answer.Body.Length}-");
        await scenario.IsNotFoundAsync(_blob.Path, AsContainerd);
        holder.Gets.Count.ShouldBe(1);
        (await scenario.Agent.ReadStatusAsync()).Pulls.ShouldHaveSingleItem().UpstreamReasons.Keys.ShouldBe(["AgentStarved"]);
        ingest.Abort();
    });

    [Fact]
    public Task A_client_without_a_next_host_gets_all_of_its_blob() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        await StartWithHolderAsync(scenario);

        var answer = await scenario.FetchAsync(_blob);

        answer.Body.ToArray().ShouldBe(_blob.Bytes);
    });

    [Fact]
    public Task A_resolution_is_left_to_the_registry_without_waiting_for_its_answer() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        await using var registry = new FakePeer(exchange =>
        {
            scenario.Agent.Cpu.Stall(s_stall);
            return exchange.HangAsync();
        });
        scenario.Add(FakePeer.Holding(_blob));
        scenario.Change = options => options with { ResolveTags = TagResolution.WhenUpstreamDown };
        await scenario.StartAsync();
        scenario.Know(registry);
        using var client = await RawClient.ConnectAsync(scenario.Agent.Registry);

        await client.SendAsync("HEAD", $"/v2/team/app/manifests/v1?ns={registry.Address}", AsContainerd, "Authorization: Bearer none");

        (await client.ReadHeadAsync()).Status.ShouldBeOneOf(307, 404);
        (await scenario.Agent.ReadStatusAsync()).Pulls.ShouldHaveSingleItem().UpstreamReasons.Keys.ShouldBe(["AgentStarved"]);
    });

    /// <summary>The stall comes when the agent has passed on a part of the blob.</summary>
    private async Task<FakePeer> StartWithHolderAsync(FaultScenario scenario)
    {
        var half = _blob.Length / 2;
        var holder = scenario.Add(FakePeer.Holding(_blob, async exchange =>
        {
            await exchange.SendBlobHeadAsync(_blob);
            await exchange.SendAsync(_blob.Bytes.AsMemory(0, half));
            await exchange.DelayAsync(TimeSpan.FromMilliseconds(50));
            scenario.Agent.Cpu.Stall(s_stall);
            await exchange.SendAsync(_blob.Bytes.AsMemory(half));
        }));
        scenario.Change = options => options with { ResolveTags = TagResolution.WhenUpstreamDown };
        await scenario.StartAsync();
        return holder;
    }
}
