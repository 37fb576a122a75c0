using System.Net;
using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>Runs this agent's node of the overlay.</summary>
internal interface IOverlayHost
{
    /// <summary>The node; null until it has started.</summary>
    OverlayNode? Node { get; }

    /// <summary>Where other agents reach this one; null until the node has started.</summary>
    IPEndPoint? AdvertisedAddress { get; }

    /// <summary>This node's zone; empty if it has none.</summary>
    string Zone { get; }

    Task<OverlayNode> WaitForStartAsync(CancellationToken cancellationToken);
}
