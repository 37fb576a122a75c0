using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>Finds the nodes to ask where a few holders are not enough. Some of them may not be holders.</summary>
internal sealed class AllHolders(PeerOpener peers, IOverlayHost overlay, OtherMembers members)
{
    /// <param name="request">The content.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    /// <param name="isThorough">True if the pull fails unless a holder is found.</param>
    public async Task<IReadOnlyCollection<Peer>> FindAsync(
        ContentRequest request, CancellationToken cancellationToken, bool isThorough = false)
    {
        var first = await peers.LocateAsync(request, cancellationToken, isThorough);
        if (first.Count < HolderSearch.LookupSize || overlay.Node is not { } node)
        {
            return first;
        }

        // A pull waits for this. Asking every member takes one round trip, and listing the holders takes several.
        var search = HolderSearch.Create(node, members(), isThorough: true);
        var others = search.IsSmallCluster
            ? search.Members
            : (await search.FindAsync(AnnouncedKeys.Of(request), cancellationToken)).Announced;
        return [.. first.Union(others.Select(Peer.Of))];
    }
}
