using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>Finds the nodes to ask where a few holders are not enough. Some of them may not be holders.</summary>
internal sealed class AllHolders(PeerOpener peers, IOverlayHost overlay, OtherMembers members)
{
    /// <summary>True if asking all holders can take more connections than every node should open.</summary>
    public bool IsLargeCluster => overlay.Node is { } node && !HolderSearch.Create(node, members()).IsSmallCluster;

    /// <param name="request">The content.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    /// <param name="isThorough">True if the pull fails unless a holder is found.</param>
    /// <param name="sampleSize">In a large cluster, the most listed holders to return. They are from all zones.</param>
    public async Task<IReadOnlyCollection<Peer>> FindAsync(
        ContentRequest request, CancellationToken cancellationToken, bool isThorough = false, int sampleSize = int.MaxValue)
    {
        var first = await peers.LocateAsync(request, cancellationToken, isThorough);
        if (first.Count < HolderSearch.LookupSize || overlay.Node is not { } node)
        {
            return first;
        }

        // A pull waits for this. Asking every member takes one round trip, and listing the holders takes several.
        var search = HolderSearch.Create(node, members(), isThorough: true);
        if (search.IsSmallCluster)
        {
            return [.. first.Union(search.Members.Select(Peer.Of))];
        }

        var found = await search.FindAsync(AnnouncedKeys.Of(request), cancellationToken);
        var sample = HolderSearch.Spread(found.Announced.Concat(found.Others)).Take(sampleSize);
        return [.. first.Union(sample.Select(Peer.Of))];
    }
}
