using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.ColdStart;

/// <summary>containerd 2.1 holds a download slot for each request. Nodes must not fill theirs with waits for each other.</summary>
[Tier(Tier.E2E)]
[Collection(typeof(OnIdleClock))]
public sealed class DownloadSlotTests
{
    private const string Containerd = "User-Agent: containerd/v2.1.0";

    [Fact]
    public async Task A_request_frees_its_slot_for_a_queued_download_once_and_then_waits_for_the_origin()
    {
        var blob = TestBlob.Random(2_000_000);
        await using var one = await ContainerdProcess.StartAsync();
        await using var two = await ContainerdProcess.StartAsync(release: "2.1");
        using var time = new IdleClock(one, two);
        await using var first = await TestAgent.StartInOverlayAsync(one, "first", [], replace: time.Register);
        await using var second = await TestAgent.StartInOverlayAsync(two, "second", [first.Peer], Patient, time.Register);
        await Eventually.IsTrueAsync(() => Knows(first, "second") && Knows(second, "first"), "they have met");
        await time.FollowMachineAsync(Task.WhenAll(first.WaitForTrackersAsync(blob), second.WaitForTrackersAsync(blob)));
        using var origin = new ImitatedIngest(first.Store, blob.Bytes);
        using var child = new ImitatedIngest(second.Store, blob.Bytes);
        using var queued = ImitatedIngest.Open(second.Store, 1000);
        origin.Open();
        child.Open();
        (await second.BeginSessionAsync(queued)).BecomeOrigin(wasClosedShort: false);
        var session = await second.BeginSessionAsync(child);
        (await first.BeginSessionAsync(origin)).BecomeOrigin(wasClosedShort: false);
        (await RawClient.GetAsync(first.Registry, blob.Path)).Status.ShouldBe(404);

        var yielded = await RawClient.GetAsync(second.Registry, blob.Path, Containerd);
        var repeated = RawClient.GetAsync(second.Registry, blob.Path, Containerd);
        origin.Write(blob.Length);

        (yielded.Status, yielded.Body.Length, yielded.EndedShort).ShouldBe((200, 0, true));
        (await repeated).Body.ToArray().AsSpan().SequenceEqual(blob.Bytes).ShouldBeTrue();
        (session.Role.Yields, session.IsOrigin).ShouldBe((1, false));
    }

    [Fact]
    public async Task A_node_that_freed_its_slot_follows_the_one_that_took_its_place_so_the_blob_enters_their_zone_once()
    {
        var blob = TestBlob.Random(2_000_000);
        await using var one = await ContainerdProcess.StartAsync();
        await using var two = await ContainerdProcess.StartAsync(release: "2.1");
        await using var three = await ContainerdProcess.StartAsync();
        using var time = new IdleClock(one, two, three);
        await using var far = await TestAgent.StartInOverlayAsync(one, "far", [], options => options with { Zone = "far" }, time.Register);
        await using var busy = await TestAgent.StartInOverlayAsync(two, "busy", [far.Peer], Near, time.Register);
        await using var idle = await TestAgent.StartInOverlayAsync(three, "idle", [far.Peer], Near, time.Register);
        TestAgent[] agents = [far, busy, idle];
        await Eventually.IsTrueAsync(() => Knows(busy, "idle") && Knows(idle, "busy") && Knows(far, "idle"), "they have met");
        await time.FollowMachineAsync(Task.WhenAll(agents.Select(agent => agent.WaitForTrackersAsync(blob))));
        using ImitatedIngest origin = new(far.Store, blob.Bytes), late = new(busy.Store, blob.Bytes), early = new(idle.Store, blob.Bytes);
        using var queued = ImitatedIngest.Open(busy.Store, 1000);
        Array.ForEach([origin, late, early], ingest => ingest.Open());
        (await busy.BeginSessionAsync(queued)).BecomeOrigin(wasClosedShort: false);
        var (lateSession, earlySession) = (await busy.BeginSessionAsync(late), await idle.BeginSessionAsync(early));
        (await far.BeginSessionAsync(origin)).BecomeOrigin(wasClosedShort: false);
        (await RawClient.GetAsync(far.Registry, blob.Path)).Status.ShouldBe(404);

        (await RawClient.GetAsync(busy.Registry, blob.Path, Containerd)).EndedShort.ShouldBeTrue();
        origin.Write(blob.Length);
        (await RawClient.GetAsync(idle.Registry, blob.Path, Containerd)).Body.Length.ShouldBe(blob.Length);
        early.Write(blob.Length);
        (await RawClient.GetAsync(busy.Registry, blob.Path, Containerd)).Body.Length.ShouldBe(blob.Length);

        earlySession.Role.Path.ShouldBe(["far"]);
        lateSession.Role.Path.ShouldBe(["far", "idle"]);

        static AgentOptions Near(AgentOptions options) => Patient(options) with { Zone = "near" };
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_download_that_may_have_queued_does_not_measure_the_registry(bool hasOther)
    {
        var blob = TestBlob.Random(1000);
        await using var containerd = await ContainerdProcess.StartAsync(release: "2.1");
        await using var agent = await TestAgent.StartInOverlayAsync(containerd, "first", []);
        using var other = hasOther ? ImitatedIngest.Open(agent.Store, 2000) : null;
        using var ingest = new ImitatedIngest(agent.Store, blob.Bytes);
        ingest.Open();
        await (other is null ? Task.CompletedTask : agent.BeginSessionAsync(other));
        var session = await agent.BeginSessionAsync(ingest);

        (await RawClient.GetAsync(agent.Registry, blob.Path, Containerd)).Status.ShouldBe(404);

        (session.IsOrigin, session.Role.Download?.StartsAtOnce).ShouldBe((true, !hasOther));
    }

    private static AgentOptions Patient(AgentOptions options) =>
        options with { Relay = options.Relay with { Wait = TimeSpan.FromSeconds(20) } };

    private static bool Knows(TestAgent agent, string name) =>
        agent.Services.GetRequiredService<ClusterOverlay>().Node?.FindMember(name) is not null;
}
