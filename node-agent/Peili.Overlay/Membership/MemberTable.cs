using Peili.Overlay.Core;
using Peili.Overlay.Directory;

namespace Peili.Overlay.Membership;

/// <summary>The member table: applies what is learned of others to the view, and has it spread. A claim that somebody is gone is checked first.</summary>
internal sealed class MemberTable(
    TimerQueue timers,
    MemberView view,
    PlacementTable placement,
    Dissemination dissemination,
    Confirmations confirmations,
    PingSender pings,
    OverlayCounters counters)
{
    private const uint MostIncarnationsMissed = 1 << 20;

    /// <summary>Members of whom one other has said that they are gone.</summary>
    private readonly Dictionary<int, GoneClaim> saidGone = [];

    /// <summary>Told of every change of a member's state or session, after it happened. The old state is null for a new member.</summary>
    public Action<MemberRecord, MemberState?, MemberState>? StateChanged { get; set; }

    /// <summary>Told of records that bear this member's own name.</summary>
    public Action<MemberRecord>? OwnNameMet { get; set; }

    /// <summary>Told of a known member that has begun a new session. It may have lost the records that it tracked.</summary>
    public Action<int>? Restarted { get; set; }

    /// <summary>Changes a member's state, and everything that hangs on it.</summary>
    public void Change(int member, uint incarnation, MemberState state, MemberStatus status, bool withRecord)
    {
        ref var entry = ref view[member];
        var before = entry.State;
        if (before == MemberState.Dead && state == MemberState.Alive)
        {
            // Each of the two may have taken the other for dead, and have missed withdrawals.
            entry.RenewedAt = 0;
            confirmations.Add(member);
        }

        if (state != MemberState.Suspect)
        {
            view.Suspicions.Remove(member);
            saidGone.Remove(member);
        }

        view.Set(member, incarnation, state, status, timers.Now);
        FollowPlacement(member);
        dissemination.Publish(member, withRecord);
        if (before != state)
        {
            StateChanged?.Invoke(entry.Record, before, state);
        }
    }

    /// <summary>Takes a member's record; says whose newer news the teller lacks, or -1.</summary>
    public int ApplyJoined(MemberRecord record, uint incarnation, MemberStatus status)
    {
        if (record.NameHash == view.SelfRecord.NameHash)
        {
            OwnNameMet?.Invoke(record);
            return record.Session == view.SelfRecord.Session || record.Epoch > view.SelfRecord.Epoch ? -1 : view.Self;
        }

        var member = view.FindName(record.NameHash);
        if (member < 0)
        {
            member = view.Add(record, IsImplausible(incarnation, 0) ? 0 : incarnation, MemberState.Alive, status, timers.Now);
            if (member >= 0)
            {
                FollowPlacement(member);
                dissemination.Publish(member, withRecord: true);
                StateChanged?.Invoke(record, null, MemberState.Alive);
            }

            return -1;
        }

        ref var entry = ref view[member];
        if (entry.Session == record.Session)
        {
            return ApplyAlive(member, incarnation, status, -1);
        }

        if ((record.Epoch, record.Session).CompareTo((entry.Record.Epoch, entry.Session)) < 0)
        {
            return timers.Now - entry.ChangedAt < Dissemination.OnItsWay ? -1 : member;
        }

        var before = entry.State;
        if (placement.Contains(member) && entry.Record.ZoneHash != record.ZoneHash)
        {
            placement.Remove(member);
        }

        view.Suspicions.Remove(member);
        view.Replace(member, record, incarnation, MemberState.Alive, status, timers.Now);
        FollowPlacement(member);
        dissemination.Publish(member, withRecord: true);
        Restarted?.Invoke(member);
        StateChanged?.Invoke(record, before, MemberState.Alive);
        return -1;
    }

    /// <summary>Takes the word that a known session lives.</summary>
    public int ApplyAlive(int member, uint incarnation, MemberStatus status, int teller)
    {
        ref var entry = ref view[member];
        if (IsImplausible(incarnation, entry.Incarnation))
        {
            return -1;
        }

        if (incarnation > entry.Incarnation)
        {
            Change(member, incarnation, MemberState.Alive, KeepPlace(entry, status), withRecord: false);
            return -1;
        }

        // The teller has not heard of the death; the member itself is told otherwise.
        var isNews = incarnation == entry.Incarnation && !entry.IsLive && member != teller && timers.Now - entry.ChangedAt > Dissemination.OnItsWay;
        return isNews ? member : -1;
    }

    /// <summary>A tracker does not unlearn its slots within a session, and who leaves says so by another claim.</summary>
    public static MemberStatus KeepPlace(in MemberEntry entry, MemberStatus told) =>
        entry.IsPlaced && told is MemberStatus.Warming or MemberStatus.Leaving ? entry.Status : told;

    public void FollowPlacement(int member)
    {
        ref var entry = ref view[member];

        // A warming member already counts itself: it is its own tracker until it has joined.
        var isPlaced = entry.IsPlaced || (member == view.Self && entry.IsLive);
        if (isPlaced == placement.Contains(member))
        {
            return;
        }

        if (isPlaced)
        {
            placement.Add(member, entry.NameHash, entry.Record.ZoneHash);
        }
        else
        {
            placement.Remove(member);
        }
    }

    public void MarkDead(int member, uint incarnation)
    {
        counters.Deaths++;
        Change(member, incarnation, MemberState.Dead, view[member].Status, withRecord: false);
    }

    /// <summary>
    /// A member says itself that it leaves. That it is gone two others must say, or one, and then it is silent when it is asked: else one
    /// member that is wrong could take any other from everybody.
    /// </summary>
    public bool IsGone(int member, uint incarnation, MemberState state, int teller)
    {
        if (teller == member || !view[member].IsLive)
        {
            return true;
        }

        // Who sent a bulk request is not known, so it is nobody's second word.
        var by = teller < 0 ? 0 : view[teller].Session;
        if (saidGone.TryGetValue(member, out var said) && said.Incarnation == incarnation && said.Of == view[member].Session)
        {
            return said.By != by && said.By != 0 && by != 0;
        }

        var deadline = timers.Now + view.TimeoutOf(member, Timing.GoneCheck);
        saidGone[member] = new GoneClaim(view[member].Session, incarnation, state, by, deadline);
        timers.Add(deadline, TimerKind.Gone, (uint)member);
        pings.Send(member);
        return false;
    }

    public void BelieveGone(int member)
    {
        // The timer may be that of an earlier claim.
        if (!saidGone.TryGetValue(member, out var said) || timers.Now < said.Deadline)
        {
            return;
        }

        saidGone.Remove(member);
        if (said.Of == view[member].Session && said.Incarnation >= view[member].Incarnation && view[member].IsLive)
        {
            Change(member, said.Incarnation, said.State, said.State == MemberState.Left ? MemberStatus.Leaving : view[member].Status, withRecord: false);
        }
    }

    /// <summary>A member raises its incarnation by one at a time: nobody can have missed a million.</summary>
    public static bool IsImplausible(uint incarnation, uint known) => incarnation > known && incarnation - known > MostIncarnationsMissed;

    public void ForgetGone()
    {
        var deadKept = Math.Max(1024, view.LiveCount) - (view.Count - view.LiveCount);
        for (var member = 0; member < view.End; member++)
        {
            ref var entry = ref view[member];
            if (entry.Record is null || entry.IsLive || member == view.Self)
            {
                continue;
            }

            var age = timers.Now - entry.ChangedAt;
            var isOld = entry.State == MemberState.Left ? age > Timing.ForgetLeft.Ticks : age > Timing.ForgetDead.Ticks;
            if (isOld || (deadKept < 0 && age > Timing.KeepHidden.Ticks))
            {
                deadKept++;
                Forget(member);
            }
        }
    }

    private void Forget(int member)
    {
        dissemination.Forget(member);
        view.Suspicions.Remove(member);
        saidGone.Remove(member);
        confirmations.Remove(member);
        view.Remove(member);
    }

    /// <summary>A member was heard of: it is not gone.</summary>
    public void ForgetClaim(int member) => saidGone.Remove(member);

    public void ForgetClaims() => saidGone.Clear();
}
