using System.Net;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>A real node of the overlay, and thus a real tracker, on the virtual network.</summary>
internal sealed class VirtualOverlay : IOverlayHost, IOverlayTransport, IRandomSource
{
    private readonly VirtualCluster _cluster;
    private readonly VirtualNode _owner;

    public VirtualOverlay(VirtualCluster cluster, VirtualNode owner)
    {
        _cluster = cluster;
        _owner = owner;
        var options = new OverlayOptions
        {
            Name = owner.Name,
            AdvertiseAddress = PeerAddress.From(owner.Address),
            Zone = owner.Zone,
            Keys = ClusterKeys.Insecure,
            KnownPeers = [.. cluster.Nodes.Where(node => node != owner).Select(node => PeerAddress.From(node.Address))],
        };
        Node = new OverlayNode(options, this, cluster.Clock, this);
    }

    public OverlayNode Node { get; }

    public IPEndPoint AdvertisedAddress => _owner.Address;

    public string Zone => _owner.Zone;

    /// <summary>False after its agent was killed. The node's timers continue, but nobody hears it.</summary>
    private bool IsRunning => _owner.Agent?.Overlay == this;

    public Task<OverlayNode> WaitForStartAsync(CancellationToken cancellationToken) => Task.FromResult(Node);

    public void Fill(Span<byte> destination) => _cluster.Random.NextBytes(destination);

    public void Send(in PeerAddress to, ReadOnlySpan<byte> datagram)
    {
        var target = _cluster.FindNode(to.ToEndPoint());
        var route = _cluster.RouteBetween(_owner, target);
        if (IsRunning && !route.IsCut)
        {
            var bytes = datagram.ToArray();
            var sender = PeerAddress.From(_owner.Address);
            var delay = (route.RoundTrip / 2) + (target.Lateness / 4);
            _cluster.Clock.Schedule(delay, () => target.Agent?.Overlay.Node.Received(bytes, sender));
        }
    }

    public void Call(in PeerAddress to, ReadOnlyMemory<byte> body, uint call, TimeSpan timeout)
    {
        var target = _cluster.FindNode(to.ToEndPoint());
        var route = _cluster.RouteBetween(_owner, target);
        if (!IsRunning || route.IsCut)
        {
            _cluster.Clock.Schedule(timeout, () => Node.CallEnded(call, []));
            return;
        }

        var bytes = body.ToArray();
        _cluster.Clock.Schedule(route.RoundTrip, () =>
        {
            var server = target.Agent?.Overlay.Node;
            var reply = server?.Serve(bytes) ?? [];
            server?.Served();
            Node.CallEnded(call, reply);
        });
    }

    public void Drain()
    {
        // Datagrams are delivered as they arrive, so none waits in a socket.
    }
}
