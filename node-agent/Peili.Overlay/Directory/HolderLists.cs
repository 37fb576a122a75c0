using Peili.Overlay.Core;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Directory;

/// <summary>
/// Lists all holders of a key, by a bulk call to a tracker. A lookup is cheaper, but names only three, and prefers the asker's zone.
/// </summary>
internal sealed class HolderLists(
    MemberView view, PlacementTable placement, TrackerOrder order, Tracker tracker, CandidateList candidates, Messenger messenger)
{
    /// <summary>Asks the trackers in turn, until one is sure. The result is null if all are silent, or older than 0.9.0.</summary>
    public void Begin(DirectoryKey key, Action<HolderListing?> done) =>
        Ask(key, order.ForLookup(placement.Of(key.Slot)), place: 0, unsure: null, done);

    public HoldersReply Answer(DirectoryKey key)
    {
        var holders = tracker.ListHolders(key);
        var spread = holders.Select(holder => view[holder].Record).OrderBy(record => record.NameHash)
            .GroupBy(record => record.ZoneHash).SelectMany(zone => zone.Index()).OrderBy(entry => entry.Index);
        var reply = new HoldersReply { Sure = tracker.IsSureOf(key), More = holders.Count > HolderListing.MaxHolders };
        reply.Holder.AddRange(spread.Take(HolderListing.MaxHolders).Select(entry => entry.Item.NameHash));
        return reply;
    }

    private void Ask(DirectoryKey key, Trackers trackers, int place, HolderListing? unsure, Action<HolderListing?> done)
    {
        if (place == trackers.Count)
        {
            done(unsure);
        }
        else if (trackers[place] == view.Self)
        {
            Take(Answer(key));
        }
        else if (view[trackers[place]] is { IsLive: true } entry)
        {
            var request = new BulkRequest { Holders = new HoldersRequest { Key = KeyBytes.Of(key) } };
            messenger.Call(entry.Record.Address, request, Timing.TcpCheck, reply => Take(reply?.Holders));
        }
        else
        {
            Take(null);
        }

        void Take(HoldersReply? reply)
        {
            var listing = reply is { Holder.Count: <= HolderListing.MaxHolders } ? Read(reply) : null;
            if (listing is not null && reply is { Sure: true })
            {
                done(listing);
                return;
            }

            var isLonger = listing is not null && listing.Holders.Count >= (unsure?.Holders.Count ?? 0);
            Ask(key, trackers, place + 1, isLonger ? listing : unsure, done);
        }
    }

    private HolderListing Read(HoldersReply reply)
    {
        var members = reply.Holder.Select(view.FindName).ToList();
        var holders = new List<LookupCandidate>(members.Count);
        foreach (var member in members)
        {
            candidates.Add(holders, member, includeAvoided: true);
        }

        // A holder can be so new that its news has not arrived here.
        return new HolderListing(holders, IsComplete: reply is { Sure: true, More: false } && members.TrueForAll(member => member >= 0));
    }
}
