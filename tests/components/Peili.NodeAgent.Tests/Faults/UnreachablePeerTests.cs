using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;

namespace Peili.NodeAgent.Tests.Faults;

/// <summary>Fault injection: peers that take connections and never answer, refuse them, or let them hang.</summary>
[Collection(typeof(OnIdleClock))]
public sealed class UnreachablePeerTests(Nodes nodes)
{
    private readonly TestBlob _blob = TestBlob.Random(TestBlob.Small);

    [Fact]
    public Task Peers_out_of_reach_make_a_miss_and_are_asked_once() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var silent = scenario.Add(FakePeer.Silent());
        using var full = await FullListener.StartAsync();
        await scenario.StartAsync(full.Address, await FakePeer.RefusingAsync());

        await scenario.IsNotFoundAsync(_blob.Path);
        await scenario.IsNotFoundAsync(_blob.Path);

        silent.Requests.Count.ShouldBe(1);
        scenario.Agent.Statistics.Misses.ShouldBe(2);
        scenario.Agent.Log.Errors.ShouldBeEmpty();
    });

    [Fact]
    public Task A_peer_that_stays_silent_hides_no_holder_and_is_not_asked_any_more() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var silent = scenario.Add(FakePeer.Silent());
        scenario.Add(FakePeer.Holding(_blob));
        await scenario.StartAsync();

        (await scenario.FetchAsync(_blob)).Status.ShouldBe(200);
        await Eventually.IsTrueAsync(() => scenario.Agent.Locator.IsAvoided(silent.Peer), "the silent one is avoided");
        var asked = silent.Requests.Count;
        (await scenario.FetchAsync(_blob)).Status.ShouldBe(200);

        silent.Requests.Count.ShouldBe(asked);
    });

    [Fact]
    public async Task Without_upstream_a_pull_asks_its_first_holder_although_no_tracker_names_it()
    {
        await using var holder = FakePeer.Holding(_blob);
        await using var agent = await TestAgent.StartAsync(await nodes.EmptyAsync(), [holder.Address]);
        var content = ContentRequest.Parse($"registry.test/app@{_blob.Digest}")!;
        var path = $"/v2/app/blobs/{_blob.Digest}?ns=registry.test";

        // A pull is forgotten after 10 s without a request, unless one is open.
        agent.Pulls.Begin(content, isRetry: true);
        agent.Pulls.Of(content).BeginRequest(isDownload: true);
        (await RawClient.GetAsync(agent.Registry, path)).Status.ShouldBe(200);
        agent.Locator.Forgotten = holder.Peer;

        (await RawClient.GetAsync(agent.Registry, path)).Status.ShouldBe(200);
    }
}
