using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>Finds the nodes to ask where a few holders are not enough. Some of them may not be holders.</summary>
internal sealed class AllHolders(IPeerLocator locator, PeerOpener peers, IOverlayHost overlay, OtherMembers members)
{
    /// <param name="request">The content.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    /// <param name="isThorough">True if the pull fails unless a holder is found.</param>
    /// <param name="sampleSize">The most listed holders to return. They are from all zones.</param>
    public async Task<IReadOnlyCollection<Peer>> FindAsync(
        ContentRequest request, CancellationToken cancellationToken, bool isThorough = false, int sampleSize = int.MaxValue)
    {
        var lookup = await locator.LocateAsync(request, isThorough, cancellationToken);
        var first = peers.Rank(lookup.Holders, request);
        if (lookup is { IsConclusive: true, Holders.Count: < HolderSearch.LookupSize })
        {
            return first;
        }

        var found = await HolderSearch.Create(overlay.Node, members()).FindAsync(AnnouncedKeys.Of(request), cancellationToken);
        return [.. first.Union(found.All.Take(sampleSize).Select(Peer.Of))];
    }
}
