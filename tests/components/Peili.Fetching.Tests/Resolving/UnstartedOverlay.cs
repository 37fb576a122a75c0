using System.Net;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>No tracker lists the holders, so every member is asked.</summary>
internal sealed class UnstartedOverlay : IOverlayHost
{
    public OverlayNode? Node => null;

    public IPEndPoint? AdvertisedAddress => null;

    public string Zone => "a";

    public Task<OverlayNode> WaitForStartAsync(CancellationToken cancellationToken) =>
        new TaskCompletionSource<OverlayNode>().Task.WaitAsync(cancellationToken);
}
