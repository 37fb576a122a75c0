using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>
/// Finds more holders of a tag or blob than one lookup returns. Pulls in an outage, <c>/copies</c> and <c>/locate</c> share it.
/// </summary>
/// <param name="lookup">Finds up to three holders other than the named ones, of which it considers eight.</param>
/// <param name="list">Has a tracker list the holders. Returns null if none does.</param>
/// <param name="members">The other live members.</param>
internal sealed class HolderSearch(
    Func<DirectoryKey, IEnumerable<string>, CancellationToken, ValueTask<LookupResult>> lookup,
    Func<DirectoryKey, CancellationToken, Task<HolderListing?>> list,
    IReadOnlyList<LookupCandidate> members)
{
    /// <summary>The most holders that one lookup returns. Fewer are all there are.</summary>
    public const int LookupSize = 3;

    /// <summary>The most nodes that get a request at the same time.</summary>
    public const int MaxAskedAtOnce = 64;

    /// <summary>These lookups list up to ten holders exhaustively.</summary>
    private const int ListingLookups = 4;

    /// <summary>The other live members.</summary>
    public IReadOnlyList<LookupCandidate> Members => members;

    /// <summary>True if every member can be asked.</summary>
    public bool IsSmallCluster => members.Count <= MaxAskedAtOnce;

    /// <summary>Creates a search among the live members. A thorough one is for a pull that fails without a holder.</summary>
    public static HolderSearch Create(OverlayNode node, IEnumerable<OverlayMember> others, bool isThorough = false)
    {
        var live = others.Where(member => member.IsLive).Select(member => new LookupCandidate(member.Name, member.Address, member.Zone));
        return new HolderSearch(
            (key, known, cancellation) => node.LookupMoreAsync(key, known, cancellation, isThorough), node.ListHoldersAsync, [.. live]);
    }

    /// <summary>Orders nodes so that the first few are a sample of all zones.</summary>
    public static IEnumerable<LookupCandidate> Spread(IEnumerable<LookupCandidate> nodes) =>
        nodes.GroupBy(node => node.Zone).SelectMany(zone => zone.Index()).OrderBy(entry => entry.Index).Select(entry => entry.Item);

    /// <param name="key">The tag or blob.</param>
    /// <param name="cancellationToken">Ends the search.</param>
    public async Task<HolderList> FindAsync(DirectoryKey key, CancellationToken cancellationToken)
    {
        List<LookupCandidate> found = [];
        for (var round = 0; round < ListingLookups; round++)
        {
            var result = await lookup(key, [.. found.Select(holder => holder.Name).Reverse()], cancellationToken);
            found = [.. found.UnionBy(result.Candidates, holder => holder.Name)];
            if (result.Candidates.Count < LookupSize)
            {
                return ToList(found, isExhaustive: result.Outcome != LookupOutcome.Unsure);
            }

            if (round == 0 && !IsSmallCluster && await list(key, cancellationToken) is { } listing)
            {
                return ToList([.. listing.Holders.UnionBy(found, holder => holder.Name)], listing.IsComplete);
            }
        }

        return ToList(found, isExhaustive: false);
    }

    /// <summary>Lookups prefer this node's zone. So where the holders are few and may not be all, members of all zones are added.</summary>
    private HolderList ToList(List<LookupCandidate> holders, bool isExhaustive)
    {
        var needsOthers = IsSmallCluster || (!isExhaustive && holders.Count < MaxAskedAtOnce);
        var others = needsOthers ? members.ExceptBy(holders.Select(holder => holder.Name), member => member.Name) : [];
        var sample = Spread(others.OrderBy(member => member.Name, StringComparer.Ordinal)).Take(MaxAskedAtOnce);
        return new HolderList([.. Spread(holders)], [.. sample], isExhaustive);
    }
}
