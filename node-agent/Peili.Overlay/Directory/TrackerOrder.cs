using Peili.Overlay.Membership;

namespace Peili.Overlay.Directory;

/// <summary>The order in which the trackers of a slot are asked.</summary>
internal sealed class TrackerOrder(MemberView view)
{
    /// <summary>For lookups: this member first, then healthy trackers, then suspects, then those that no datagram reaches.</summary>
    public Trackers ForLookup(Trackers trackers) => Sort(trackers, tracker =>
        tracker == view.Self ? 0 : view[tracker].IsCutOff ? 3 : view[tracker].State == MemberState.Suspect ? 2 : 1);

    /// <summary>For roles and lists: every member asks the same tracker first, the best one that is not in doubt.</summary>
    public Trackers ForRoles(Trackers trackers) => Sort(trackers, tracker => IsDoubtful(tracker) ? 1 : 0);

    /// <summary>Returns true if this member is a tracker, and no later one is likely to answer.</summary>
    public bool IsLastForRoles(Trackers trackers) => trackers.Contains(view.Self)
        && Enumerable.Range(0, trackers.Count).Skip(trackers.PlaceOf(view.Self) + 1).All(place => IsDoubtful(trackers[place]));

    private bool IsDoubtful(int tracker) =>
        tracker != view.Self && (view[tracker].State == MemberState.Suspect || view[tracker].IsCutOff);

    /// <summary>Sorts by rank. Trackers of one rank keep their order.</summary>
    private static Trackers Sort(Trackers trackers, Func<int, int> rankOf)
    {
        Span<ushort> order = [trackers.First, trackers.Second, trackers.Third];
        order[..trackers.Count].Sort((left, right) => rankOf(left).CompareTo(rankOf(right)) is var rank and not 0
            ? rank
            : trackers.PlaceOf(left).CompareTo(trackers.PlaceOf(right)));
        return new Trackers(order[0], order[1], order[2]);
    }
}
