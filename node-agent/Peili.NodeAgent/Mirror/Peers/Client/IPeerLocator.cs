using Peili.NodeAgent.Common.Protocol;
using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Client;

/// <summary>Finds the peers that hold a content.</summary>
internal interface IPeerLocator
{
    /// <summary>Finds holders, best first. It has its own timeout, and returns none for a miss.</summary>
    /// <param name="request">The content.</param>
    /// <param name="isThorough">True if the pull may fail unless a holder is found.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    ValueTask<HolderLookup> LocateAsync(ContentRequest request, bool isThorough, CancellationToken cancellationToken);

    /// <summary>Stops offering a peer until it answers a probe. Returns false if it is unknown or already avoided.</summary>
    bool Avoid(Peer peer);

    /// <summary>Returns the measured round trip to a peer.</summary>
    RoundTripTime RoundTripOf(Peer peer);

    /// <summary>Returns true if a peer and this node are in different zones.</summary>
    bool IsInOtherZone(Peer peer);
}
