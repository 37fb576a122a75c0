using System.Collections.Concurrent;
using System.Net;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.Overlay;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>Stands in for the overlay where peers are fakes on bare sockets: offers the same peers for everything, less those that failed.</summary>
internal sealed class FixedLocator(params IEnumerable<Peer> peers) : IPeerLocator
{
    private readonly ConcurrentDictionary<Peer, bool> _avoided = new();

    /// <summary>A peer named by its address.</summary>
    public static Peer PeerAt(IPEndPoint address) => new(address.ToString(), address);

    /// <summary>A peer that is no longer offered, as by a tracker with outdated records.</summary>
    public Peer? Forgotten { get; set; }

    /// <summary>The peers in other zones.</summary>
    public HashSet<Peer> Remote { get; } = [];

    public bool IsAvoided(Peer peer) => _avoided.ContainsKey(peer);

    public ValueTask<HolderLookup> LocateAsync(ContentRequest request, bool isThorough, CancellationToken cancellationToken) =>
        new(new HolderLookup([.. peers.Where(peer => peer != Forgotten && (isThorough || !IsAvoided(peer)))], IsConclusive: true));

    public bool Avoid(Peer peer) => _avoided.TryAdd(peer, true);

    public RoundTripTime RoundTripOf(Peer peer) => default;

    public bool IsInOtherZone(Peer peer) => Remote.Contains(peer);
}
