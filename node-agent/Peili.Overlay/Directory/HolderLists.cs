using Peili.Overlay.Core;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Directory;

/// <summary>
/// Lists all holders of a key, by a bulk call to a tracker. A lookup is cheaper, but names only three, and prefers the asker's zone.
/// </summary>
internal sealed class HolderLists(
    TimerQueue timers, MemberView view, PlacementTable placement, TrackerOrder order, Tracker tracker, CandidateList candidates,
    Messenger messenger)
{
    /// <summary>Without a list, the caller connects to every member. So the wait for a list grows with their number.</summary>
    private TimeSpan FirstTimeout => TimeSpan.FromTicks(
        Math.Min(Timing.FirstList.Ticks + (view.LiveCount * Timing.FirstListPerMember.Ticks), Timing.LongestFirstList.Ticks));

    /// <summary>
    /// Asks the tracker that every member asks first. If it is unsure or silent, asks all trackers at once. The result is the first sure
    /// list, or else the longest one; null if all trackers are silent.
    /// </summary>
    public void Begin(DirectoryKey key, Action<HolderListing?> done)
    {
        var trackers = order.ForRoles(placement.Of(key.Slot));
        if (trackers.Count == 0)
        {
            done(null);
            return;
        }

        Ask(key, trackers.First, FirstTimeout, first =>
        {
            if (first is { IsSure: true })
            {
                done(first);
            }
            else
            {
                AskAll(key, trackers, done);
            }
        });
    }

    public HoldersReply Answer(DirectoryKey key)
    {
        var holders = tracker.ListHolders(key);
        var unheard = Enumerable.Range(0, view.End).Where(MayBeUnheard).Except(holders);
        return new HoldersReply
        {
            Holder = { NameInZoneOrder(holders) },
            Unheard = { NameInZoneOrder(unheard) },
            Sure = tracker.IsSureOf(key),
            More = holders.Count > HolderListing.MaxHolders,
        };
    }

    /// <summary>A member that answers probes only through others cannot announce here, unless TCP takes the place of UDP.</summary>
    private bool MayBeUnheard(int member) => view.IsSettling(member, timers.Now)
        || (view[member].IsLive
            && (view[member].Flags & (MemberFlags.DirectProbeFailed | MemberFlags.UdpBlocked)) == MemberFlags.DirectProbeFailed);

    /// <summary>Returns the hashes of as many names as a list has room for, one of each zone in turn.</summary>
    private IEnumerable<ulong> NameInZoneOrder(IEnumerable<int> members) => members
        .Select(member => view[member].Record).OrderBy(record => record.NameHash)
        .GroupBy(record => record.ZoneHash).SelectMany(zone => zone.Index()).OrderBy(entry => entry.Index)
        .Take(HolderListing.MaxHolders).Select(entry => entry.Item.NameHash);

    private void AskAll(DirectoryKey key, Trackers trackers, Action<HolderListing?> done)
    {
        List<HolderListing?> replies = [];
        var isDone = false;
        for (var place = 0; place < trackers.Count && !isDone; place++)
        {
            Ask(key, trackers[place], 2 * FirstTimeout, Take);
        }

        void Take(HolderListing? listing)
        {
            replies.Add(listing);
            if (!isDone && (listing is { IsSure: true } || replies.Count == trackers.Count))
            {
                isDone = true;
                done(replies.OfType<HolderListing>().MaxBy(reply => (reply.IsSure, reply.Holders.Count)));
            }
        }
    }

    private void Ask(DirectoryKey key, int member, TimeSpan timeout, Action<HolderListing?> done)
    {
        if (member == view.Self)
        {
            done(Read(view[member].Record.Name, Answer(key)));
        }
        else if (view[member] is { IsLive: true, Record: var record })
        {
            var request = new BulkRequest { Holders = new HoldersRequest { Key = KeyBytes.Of(key) } };
            messenger.Call(record.Address, request, timeout, reply => done(Read(record.Name, reply?.Holders)));
        }
        else
        {
            done(null);
        }
    }

    private HolderListing? Read(string from, HoldersReply? reply)
    {
        if (reply is not { Holder.Count: <= HolderListing.MaxHolders, Unheard.Count: <= HolderListing.MaxHolders })
        {
            return null;
        }

        // A holder can be so new that its news has not arrived here.
        var hasUnknownHolder = reply.Holder.Any(name => view.FindName(name) < 0);
        return new HolderListing(from, ToCandidates(reply.Holder))
        {
            IsSure = reply.Sure,
            HasMore = reply.More || hasUnknownHolder,
            Unheard = ToCandidates(reply.Unheard),
        };
    }

    private List<LookupCandidate> ToCandidates(IEnumerable<ulong> names)
    {
        List<LookupCandidate> found = [];
        foreach (var name in names)
        {
            candidates.Add(found, view.FindName(name), includeAvoided: true);
        }

        return found;
    }
}
