using Peili.NodeAgent.Membership;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Fetching;

/// <summary>Finds the nodes to ask where a few holders are not enough. Some of them may not be holders.</summary>
internal sealed class AllHolders(PeerOpener peers, OtherMembers members)
{
    /// <summary>The most holders that one lookup returns. Fewer are all there are.</summary>
    private const int LookupSize = 3;

    /// <summary>In clusters up to this size every member is asked.</summary>
    private const int MaxMembersAsked = 64;

    /// <summary>In larger clusters each lookup draws another sample of the holders.</summary>
    private const int SampleLookups = 16;

    /// <param name="request">The content.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    /// <param name="isThorough">True if the pull fails unless a holder is found.</param>
    public async Task<IReadOnlyCollection<Peer>> FindAsync(
        ContentRequest request, CancellationToken cancellationToken, bool isThorough = false)
    {
        var holders = new HashSet<Peer>(await peers.LocateAsync(request, cancellationToken, isThorough));
        if (holders.Count < LookupSize)
        {
            return holders;
        }

        var live = members().Where(member => member.IsLive).Take(MaxMembersAsked + 1).ToList();
        if (live.Count <= MaxMembersAsked)
        {
            holders.UnionWith(live.Select(member => new Peer(member.Name, member.Address.ToEndPoint())));
            return holders;
        }

        var samples = Enumerable.Range(0, SampleLookups).Select(_ => peers.LocateAsync(request, cancellationToken).AsTask());
        holders.UnionWith((await Task.WhenAll(samples)).SelectMany(sample => sample));
        return holders;
    }
}
