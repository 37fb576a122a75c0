using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.Overlay;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>When the few holders of one lookup are taken for all.</summary>
public sealed class AllHoldersTests
{
    private static readonly Peer[] s_nodes =
        [.. Enumerable.Range(1, 5).Select(port => new Peer($"node{port}", new IPEndPoint(IPAddress.Loopback, port)))];

    [Theory]
    [InlineData(0, true, 0)]
    [InlineData(2, true, 2)]
    [InlineData(3, true, 5)]
    [InlineData(0, false, 5)]
    [InlineData(1, false, 5)]
    public async Task Only_a_sure_tracker_ends_the_search(int named, bool isSure, int expectedNodes)
    {
        var tracker = new Tracker(new HolderLookup(s_nodes[..named], isSure));
        var time = TimeProvider.System;
        var slow = new SlowParents(time, NullLogger<SlowParents>.Instance);
        var health = new PeerHealth(tracker, time, NullLogger<PeerHealth>.Instance);
        var peers = new PeerOpener(client: null!, tracker, health, slow, statistics: null!, time, NullLogger<PeerOpener>.Instance);
        var all = new AllHolders(tracker, peers, new UnstartedOverlay(), () => s_nodes.Select(MemberOf));

        var found = await all.FindAsync(ContentRequest.Parse("registry.test/team/app:1")!, TestContext.Current.CancellationToken);

        found.Count.ShouldBe(expectedNodes);
    }

    private static OverlayMember MemberOf(Peer node) => new(
        node.Name, PeerAddress.From(node.Address), "a", "0.10.0", 1, 1, MemberState.Alive, MemberStatus.Ready, UdpBlocked: false,
        Avoided: false);

    private sealed class Tracker(HolderLookup answer) : IPeerLocator
    {
        public ValueTask<HolderLookup> LocateAsync(ContentRequest request, bool isThorough, CancellationToken cancellationToken) =>
            new(answer);

        public bool Avoid(Peer peer) => false;

        public RoundTripTime RoundTripOf(Peer peer) => default;

        public bool IsInOtherZone(Peer peer) => false;
    }
}
