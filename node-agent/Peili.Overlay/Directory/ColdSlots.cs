using Peili.Overlay.Core;
using Peili.Overlay.Membership;

namespace Peili.Overlay.Directory;

/// <summary>
/// A tracker that is new to a slot gets its records from their owners. Until they have had their time the slot is cold, and this member
/// answers "unsure".
/// </summary>
internal sealed class ColdSlots(TimerQueue timers, MemberView view, Tracker tracker)
{
    private readonly Dictionary<ushort, long> coldSince = [];

    /// <summary>This member became a tracker of a slot.</summary>
    public void Gain(ushort slot, Trackers trackers)
    {
        tracker.Slots.Gain(slot);
        if (trackers.Count > 1)
        {
            coldSince[slot] = timers.Now;
        }
        else if (view[view.Self].Status == MemberStatus.Ready)
        {
            // There is no other owner. Before the first answer of a seed, this member cannot know that.
            tracker.Slots.Warm.Add(slot);
        }
    }

    /// <summary>This member is no longer a tracker of a slot.</summary>
    public void Lose(ushort slot)
    {
        tracker.Slots.Lose(slot, timers.Now);
        coldSince.Remove(slot);
    }

    /// <summary>The cluster was found, and its owners only now learn of this tracker.</summary>
    public void CoolDown()
    {
        var slots = tracker.Slots;
        slots.Warm.Clear();
        tracker.KnowsItselfAlone = false;
        for (var slot = slots.Mine.NextFrom(0); slot >= 0; slot = slots.Mine.NextFrom(slot + 1))
        {
            coldSince[(ushort)slot] = timers.Now;
        }
    }

    /// <summary>There is nothing to learn: what this member has is all there is, as far as it knows.</summary>
    /// <param name="isAlone">Whether that is so because it found nobody.</param>
    public void WarmUpAll(bool isAlone)
    {
        tracker.KnowsItselfAlone = isAlone;
        coldSince.Clear();
        for (var slot = tracker.Slots.Mine.NextFrom(0); slot >= 0; slot = tracker.Slots.Mine.NextFrom(slot + 1))
        {
            tracker.Slots.Warm.Add(slot);
        }
    }

    /// <summary>Warms the slots whose owners have had their time. No owner announces to a member that has not joined.</summary>
    public void Review()
    {
        foreach (var (slot, since) in coldSince)
        {
            if (timers.Now - since > Timing.Cold.Ticks && view[view.Self].Status == MemberStatus.Ready)
            {
                coldSince.Remove(slot);
                tracker.Slots.Warm.Add(slot);
            }
        }
    }
}
