using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>
/// Finds all holders of a tag or blob, in a cluster of any size: a tracker lists them. If the trackers are unsure or silent, the members
/// themselves are asked. Pulls in an outage, <c>/copies</c> and <c>/locate</c> share it.
/// </summary>
/// <param name="list">Has a tracker list the holders. Returns null if none does.</param>
/// <param name="members">The other live members.</param>
internal sealed class HolderSearch(
    Func<DirectoryKey, CancellationToken, Task<HolderListing?>> list, IReadOnlyList<LookupCandidate> members)
{
    /// <summary>The most holders that one lookup returns. Fewer are all there are, if the tracker is sure.</summary>
    public const int LookupSize = 3;

    /// <summary>The most nodes that get a request at the same time, and the most members that are asked without being listed.</summary>
    public const int MaxAskedAtOnce = 64;

    /// <summary>The other live members.</summary>
    public IReadOnlyList<LookupCandidate> Members => members;

    /// <summary>True if a node can afford a connection to every member.</summary>
    public bool IsSmallCluster => members.Count <= MaxAskedAtOnce;

    /// <summary>Creates a search among the live members. It finds nobody before the overlay has started.</summary>
    public static HolderSearch Create(OverlayNode? node, IEnumerable<OverlayMember> others)
    {
        var live = others.Where(member => member.IsLive).Select(member => new LookupCandidate(member.Name, member.Address, member.Zone));
        return new HolderSearch(
            (key, cancellation) => node?.ListHoldersAsync(key, cancellation) ?? Task.FromResult<HolderListing?>(null), [.. live]);
    }

    /// <summary>Orders nodes so that the first few are a sample of all zones.</summary>
    public static IEnumerable<LookupCandidate> Spread(IEnumerable<LookupCandidate> nodes) =>
        nodes.GroupBy(node => node.Zone).SelectMany(zone => zone.Index()).OrderBy(entry => entry.Index).Select(entry => entry.Item);

    /// <param name="key">The tag or blob.</param>
    /// <param name="cancellationToken">Ends the search.</param>
    public async Task<HolderList> FindAsync(DirectoryKey key, CancellationToken cancellationToken)
    {
        if (await list(key, cancellationToken) is not { } listing)
        {
            return AddMembers(HolderList.Empty);
        }

        var listed = new HolderList(listing.Holders, [.. listing.Unheard.Take(MaxAskedAtOnce)])
        {
            Tracker = listing.Tracker,
            IsExhaustive = listing is { IsSure: true, HasMore: false },
        };
        return listing.IsSure ? listed : AddMembers(listed);
    }

    /// <summary>Adds the members that are not listed: all of them, or a sample of all zones if they are too many.</summary>
    public HolderList AddMembers(HolderList holders)
    {
        var unlisted = members.ExceptBy(holders.Announced.Select(holder => holder.Name), member => member.Name)
            .OrderBy(member => member.Name, StringComparer.Ordinal).ToList();
        return holders with
        {
            Others = [.. Spread(unlisted).Take(MaxAskedAtOnce)],
            IsExhaustive = holders.IsExhaustive || unlisted.Count <= MaxAskedAtOnce,
        };
    }
}
