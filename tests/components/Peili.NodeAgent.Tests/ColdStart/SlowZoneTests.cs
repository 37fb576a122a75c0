using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Tests.Support;
using Peili.Overlay.ColdStart;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.ColdStart;

[Collection(typeof(OnIdleClock))]
public sealed class SlowZoneTests(Nodes nodes)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("near", true)]
    [InlineData("far", false)]
    public async Task A_node_learns_of_a_slow_link_with_a_blob_from_its_own_zone(string holderZone, bool learns)
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        using var time = new IdleClock(containerd, await nodes.HoldingAsync());
        await using var holder = await TestAgent.StartInOverlayAsync(
            await nodes.HoldingAsync(), "holder", [], options => options with { Zone = holderZone }, time.Register);
        await using var puller = await TestAgent.StartInOverlayAsync(
            containerd, "puller", [holder.Peer], options => options with { Zone = "near" }, time.Register);
        var path = $"/v2/team/app/blobs/{nodes.Layer}?ns=registry.test";
        await puller.PullAsync(path);

        holder.Pulls.OtherZones.Adopt(TransferTiming.MaxDelay);
        await puller.PullAsync(path);

        puller.Pulls.OtherZones.IsSlow.ShouldBe(learns);
        puller.Statistics.PeerBytes.ShouldBeGreaterThan(0);
    }

    /// <summary>A full link drops the tracker's replies. The next tracker must then know where the blob enters the zone.</summary>
    [Fact]
    public async Task A_node_that_fetches_a_large_blob_from_another_zone_holds_a_lease_for_its_own_zone()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        using var time = new IdleClock(containerd, await nodes.HoldingAsync());
        await using var holder = await TestAgent.StartInOverlayAsync(
            await nodes.HoldingAsync(), "holder", [], options => options with { Zone = "far" }, time.Register);
        await using var gateway = await TestAgent.StartInOverlayAsync(
            containerd, "gateway", [holder.Peer], options => options with { Zone = "near" }, time.Register);
        await using var next = await TestAgent.StartInOverlayAsync(
            await nodes.EmptyAsync(), "next", [holder.Peer, gateway.Peer], options => options with { Zone = "near" }, time.Register);
        var path = $"/v2/team/app/blobs/{nodes.Layer}?ns=registry.test";
        await gateway.PullAsync(path);
        using var ingest = new ImitatedIngest(gateway.Store, nodes.Image.Blobs[nodes.Layer]);
        ingest.Open();
        await gateway.PullAsync(path);
        var session = gateway.Services.GetRequiredService<BlobSessions>().Find(nodes.Layer).ShouldNotBeNull();
        session.SetCandidates(["next"]);
        await gateway.PullAsync(path);
        session.Role.Candidates.ShouldBeEmpty("a gateway that loses its holder must not wait for a node that waits for it");
        var overlay = next.Services.GetRequiredService<ClusterOverlay>().Node.ShouldNotBeNull();
        var number = 0UL;

        // With InZoneOnly, a tracker names a parent only if a node of the zone holds the blob or a lease.
        await time.FollowMachineAsync(Eventually.IsTrueAsync(
            async () =>
            {
                session.KeepAlive();
                var request = new RoleQuestion(AnnouncedKeys.Of(nodes.Layer), ++number, 0, TestBlob.Large, QuestionReason.First, 0, []);
                var assignment = await overlay.AskRoleAsync(request with { InZoneOnly = true }, TransferTiming.Attempt, CancellationToken.None);
                return assignment is { Kind: RoleKind.Child, Candidates: [{ Name: "gateway" }, ..] };
            },
            "the next node follows the gateway"));
    }

    /// <summary>A full link drops packets, so a holder's headers can take seconds. A child that left would fetch a second copy.</summary>
    [Fact]
    public Task In_an_outage_a_node_stays_live_while_its_holder_is_silent() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Large);
        var holder = scenario.Add(FakePeer.Silent());
        await scenario.StartAsync();
        var session = await scenario.Agent.BeginSessionAsync(scenario.Ingest(blob));
        RegistryPath.TryParse($"/v2/team/app/blobs/{blob.Digest}", out var path, out _).ShouldBeTrue();
        scenario.Agent.Pulls.Begin(new ContentRequest(path, "registry.test"), isRetry: true);
        using var client = await RawClient.ConnectAsync(scenario.Agent.Registry);
        await client.SendAsync("GET", $"/v2/team/app/blobs/{blob.Digest}?ns=registry.test");
        await Eventually.IsTrueAsync(() => holder.Gets.Count > 0, "the holder is asked");

        await Task.Delay(TransferTiming.RelayStall + TransferTiming.Tick, scenario.Time, Cancellation);

        session.IsLive.ShouldBeTrue();
    });

    /// <summary>containerd moves the file before it writes its database. After a 404, the child would fetch from another zone.</summary>
    [Fact]
    public async Task A_parent_serves_a_blob_that_containerd_has_committed_and_not_yet_listed()
    {
        var blob = TestBlob.Random(TestBlob.Small);
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await TestAgent.StartInOverlayAsync(containerd, "parent", []);
        using var ingest = new ImitatedIngest(agent.Store, blob.Bytes);
        ingest.Open();
        var session = await agent.BeginSessionAsync(ingest);
        ingest.Write(blob.Length);
        ingest.Commit();
        await Eventually.IsTrueAsync(() => session.Ingest.State == GrowingBlobState.Committed, "the commit is seen");

        var response = await RawClient.GetAsync(agent.Peer, blob.Path, "X-Peili-Relay: child 2 0");

        response.Status.ShouldBe(200);
        response.Body.ToArray().ShouldBe(blob.Bytes);
    }

    /// <summary>containerd removes an ingest with wrong bytes too. The file in the store is then another namespace's.</summary>
    [Fact]
    public async Task A_refused_ingest_gives_no_access_to_the_blob_of_another_namespace()
    {
        var blob = TestBlob.Random(TestBlob.Small);
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await TestAgent.StartInOverlayAsync(containerd, "parent", []);
        using var ingest = new ImitatedIngest(agent.Store, blob.Bytes);
        ingest.Open();
        var session = await agent.BeginSessionAsync(ingest);
        Directory.CreateDirectory(agent.Store.BlobDirectory);
        await File.WriteAllBytesAsync(Path.Combine(agent.Store.BlobDirectory, blob.Digest.Hex), blob.Bytes, Cancellation);
        ingest.Write(blob.Length);
        ingest.Abort();
        await Eventually.IsTrueAsync(() => session.Ingest.State is GrowingBlobState.Committed or GrowingBlobState.Aborted, "it has ended");

        (await RawClient.GetAsync(agent.Peer, blob.Path)).Status.ShouldBe(404);
    }

    /// <summary>Two trackers number the nodes differently. The order prevents cycles, and a gateway is in none.</summary>
    [Theory]
    [InlineData(true, 200)]
    [InlineData(false, 503)]
    public async Task Only_a_gateway_lets_a_child_with_an_earlier_place_wait_for_its_first_byte(bool isGateway, int status)
    {
        var blob = TestBlob.Random(TestBlob.Small);
        await using var containerd = await ContainerdProcess.StartAsync();
        using var time = new IdleClock(containerd);
        await using var agent = await TestAgent.StartInOverlayAsync(containerd, "parent", [], replace: time.Register);
        using var ingest = new ImitatedIngest(agent.Store, blob.Bytes);
        ingest.Open();
        var session = await agent.BeginSessionAsync(ingest);
        session.SetOrdinal(2);
        session.Follow(["holder"], isGateway);
        session.KeepAlive(TransferTiming.MaxSilence);

        var response = RawClient.GetAsync(agent.Peer, blob.Path, "X-Peili-Relay: child 1 20000");

        // A refusal comes at once. The pause only gives it the chance to come before the bytes.
        await Task.WhenAny(response, Task.Delay(TransferTiming.Heartbeat, time, Cancellation));
        ingest.Write(blob.Length);

        (await response).Status.ShouldBe(status);
    }

    [Theory]
    [InlineData(false, "near", "far", true)]
    [InlineData(true, "near", "far", false)]
    [InlineData(true, "far", "far", true)]
    [InlineData(true, "far", "near", true)]
    public async Task Without_upstream_a_slow_link_replaces_no_source_in_the_zone(bool isSlow, string source, string peer, bool replaces)
    {
        await using var far = await TestAgent.StartInOverlayAsync(
            await nodes.HoldingAsync(), "far", [], options => options with { Zone = "far" });
        await using var near = await TestAgent.StartInOverlayAsync(
            await nodes.EmptyAsync(), "near", [far.Peer], options => options with { Zone = "near" });
        RegistryPath.TryParse($"/v2/team/app/blobs/{nodes.Layer}", out var path, out _).ShouldBeTrue();
        var request = new MirrorRequest(new DefaultHttpContext(), Listener.Registry, new ContentRequest(path, "registry.test"), null, 0);
        var context = new RelayContext(near.Services.GetRequiredService<FetchServices>(), request, near.Pulls.Of(request.Content), null);
        await Eventually.IsTrueAsync(() => context.IsInOtherZone(new Peer("far", far.Peer)), "they have met");

        near.Pulls.OtherZones.Adopt(isSlow ? TransferTiming.MaxDelay : TimeSpan.Zero);

        context.MayReplace(new Peer(source, far.Peer), new Peer(peer, far.Peer)).ShouldBe(replaces);
    }
}
