using Google.Protobuf;
using Peili.Overlay.Core;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Directory;

/// <summary>
/// State transfer: a tracker that is new to a slot copies its records from another tracker of that slot. Until then the slot is cold, and this member
/// answers "unsure" where it knows of no holder.
/// </summary>
internal sealed class SlotTransfer(
    TimerQueue timers, Choice choice, MemberView view, PlacementTable placement, LocalMember local, Tracker tracker, Messenger messenger)
{
    private const int SlotsAtOnce = 1024;
    private const int CopiesAtOnce = 4;

    /// <summary>Cold slots, and since when.</summary>
    private readonly Dictionary<ushort, long> cold = [];
    private int copying;

    /// <summary>Slots requested in the current round, and those of them that came from a tracker that is sure of them.</summary>
    private int slotsRequested;
    private int slotsLearned;

    private int round;
    private bool isScheduled;

    /// <summary>This member became a tracker of a slot.</summary>
    public void Gain(ushort slot, Trackers trackers)
    {
        tracker.Slots.Gain(slot, timers.Now - Timing.Tombstone.Ticks);
        if (trackers.Count == 1)
        {
            // Nobody to copy from; but before the first answer of a seed that is no knowledge.
            if (view[view.Self].Status == MemberStatus.Ready)
            {
                tracker.Slots.Warm.Add(slot);
            }

            return;
        }

        cold[slot] = timers.Now;
        Schedule();
    }

    /// <summary>This member is no longer a tracker of a slot.</summary>
    public void Lose(ushort slot)
    {
        tracker.Slots.Lose(slot, timers.Now);
        cold.Remove(slot);
    }

    /// <summary>The cluster was found: what this member was sure of it knew from itself alone.</summary>
    public void CoolDown()
    {
        var slots = tracker.Slots;
        slots.Warm.Clear();
        tracker.KnowsItselfAlone = false;
        for (var slot = slots.Mine.NextFrom(0); slot >= 0; slot = slots.Mine.NextFrom(slot + 1))
        {
            cold.TryAdd((ushort)slot, timers.Now);
        }

        Schedule();
    }

    /// <summary>There is nothing to learn: what this member has is all there is, as far as it knows.</summary>
    /// <param name="isAlone">Whether that is so because it found nobody.</param>
    public void WarmUpAll(bool isAlone)
    {
        tracker.KnowsItselfAlone = isAlone;
        cold.Clear();
        for (var slot = tracker.Slots.Mine.NextFrom(0); slot >= 0; slot = tracker.Slots.Mine.NextFrom(slot + 1))
        {
            tracker.Slots.Warm.Add(slot);
        }
    }

    private void Schedule()
    {
        if (!isScheduled)
        {
            isScheduled = true;
            timers.Add(timers.Now + choice.Below(Timing.SpreadUrgent), TimerKind.Warm);
        }
    }

    /// <summary>Requests all cold slots from other trackers.</summary>
    public void CopyColdSlots()
    {
        isScheduled = false;
        round++;
        if (placement.Count == 1)
        {
            BeginToTrack();
        }

        var bySource = new Dictionary<int, SlotCopyRequest>();
        foreach (var (slot, since) in cold)
        {
            if (timers.Now - since > Timing.WarmAtLast.Ticks)
            {
                WarmUp(slot);
            }
            else if (ChooseSource(placement.Of(slot)) is var source and >= 0)
            {
                if (!bySource.TryGetValue(source, out var request))
                {
                    bySource[source] = request = new SlotCopyRequest();
                }

                if (request.Slot.Count < SlotsAtOnce)
                {
                    request.Slot.Add(slot);
                }
            }
        }

        foreach (var (source, request) in bySource)
        {
            if (copying < CopiesAtOnce)
            {
                Copy(source, request);
            }
        }

        BecomeReady();
        if (cold.Count > 0)
        {
            isScheduled = true;
            timers.Add(timers.Now + Timing.WarmRetry.Ticks, TimerKind.Warm);
        }
        else
        {
            // Slots that it gains from now on have other trackers, which know them.
            tracker.KnowsNobodySure = false;
        }
    }

    /// <summary>Another live tracker of the slot, a different one each round; -1 if there is none.</summary>
    private int ChooseSource(Trackers trackers)
    {
        for (var place = 0; place < trackers.Count; place++)
        {
            var candidate = trackers[(place + round) % trackers.Count];
            if (candidate != view.Self && view[candidate].State == MemberState.Alive)
            {
                return candidate;
            }
        }

        return -1;
    }

    private void Copy(int source, SlotCopyRequest request)
    {
        copying++;
        slotsRequested += request.Slot.Count;
        messenger.Call(view[source].Record.Address, new BulkRequest { SlotCopy = request }, Timing.SyncTimeout, reply =>
        {
            copying--;
            foreach (var content in reply?.SlotCopy?.Content ?? [])
            {
                if (Store(content) && content.Warm)
                {
                    WarmUp((ushort)content.Slot);
                    slotsLearned++;
                }
            }

            BecomeReady();
            if (copying == 0)
            {
                EndRound();
            }
        });
    }

    /// <summary>Continues at once while there is something to learn. A tracker that is itself learning has nothing to give: that can wait.</summary>
    private void EndRound()
    {
        var (share, wasInVain) = (slotsLearned * 2 >= slotsRequested, slotsLearned == 0);
        (slotsRequested, slotsLearned) = (0, 0);
        tracker.KnowsNobodySure = wasInVain && cold.Count > 0;
        if (wasInVain && cold.Count > 0)
        {
            BeginToTrack();
        }
        else if (share && cold.Count > 0)
        {
            CopyColdSlots();
        }
    }

    /// <summary>
    /// All members started together, and nobody knows the directory. It comes from the owners, who announce to trackers alone; so this member becomes one
    /// at once, and answers "unsure" until the owners have had their time.
    /// </summary>
    private void BeginToTrack()
    {
        if (local.HasJoined && view[view.Self].Status == MemberStatus.Warming)
        {
            local.SetStatus(MemberStatus.Returning);
        }
    }

    private bool Store(SlotContent content)
    {
        var count = content.Owner.Count;
        if (content.Slot >= DirectoryKey.Slots || content.Key.Length != count * DirectoryKey.Size || content.Epoch.Count != count
            || content.Sequence.Count != count || content.TombstoneAge.Count != count)
        {
            return false;
        }

        for (var at = 0; at < count; at++)
        {
            var record = new TrackedRecord
            {
                Key = KeyBytes.At(content.Key, at),
                Owner = content.Owner[at],
                Epoch = content.Epoch[at],
                Sequence = content.Sequence[at],
                WithdrawnAt = content.TombstoneAge[at] == 0 ? 0 : Math.Max(1, timers.Second - Math.Min(timers.Second, content.TombstoneAge[at] - 1)),
            };

            // Records of owners that are unknown here, or long gone, would only come and go between trackers.
            if (record.Key.Slot == content.Slot && view.FindName(record.Owner) is var owner and >= 0
                && (view[owner].IsLive || timers.Now - view[owner].ChangedAt < Timing.KeepHidden.Ticks))
            {
                tracker.Slots.Put(record);
                tracker.Renew(owner);
            }
        }

        return true;
    }

    public SlotCopyReply AnswerCopy(SlotCopyRequest request)
    {
        var reply = new SlotCopyReply();
        var size = 0;
        foreach (var slot in request.Slot)
        {
            if (slot >= DirectoryKey.Slots || size > Limits.SlotCopy || reply.Content.Count > DirectoryKey.Slots)
            {
                break;
            }

            // It would say nothing. Members that start together ask each other for a thousand such slots twice a second.
            if (!tracker.IsSureOf((int)slot) && tracker.Slots.Find((ushort)slot) is null)
            {
                continue;
            }

            var content = new SlotContent { Slot = slot, Warm = tracker.IsSureOf((int)slot) };
            var keys = new List<byte>();
            foreach (ref readonly var record in tracker.Slots.Find((ushort)slot) is { } records ? records.All : default)
            {
                // Records that their owner has not renewed since its death are not handed on: they may have been withdrawn.
                if (view.FindName(record.Owner) is var owner and >= 0 && view[owner].RenewedAt == 0)
                {
                    content.Warm &= !view[owner].IsLive;
                    continue;
                }

                KeyBytes.Append(keys, record.Key);
                content.Owner.Add(record.Owner);
                content.Epoch.Add(record.Epoch);
                content.Sequence.Add(record.Sequence);
                content.TombstoneAge.Add(record.IsLive ? 0 : timers.Second - record.WithdrawnAt + 1);
            }

            content.Key = ByteString.CopyFrom([.. keys]);
            size += content.CalculateSize();
            reply.Content.Add(content);
        }

        return reply;
    }

    private void WarmUp(ushort slot)
    {
        cold.Remove(slot);
        if (tracker.Slots.Mine.Contains(slot))
        {
            tracker.Slots.Warm.Add(slot);
        }
    }

    private void BecomeReady()
    {
        if (cold.Count == 0 && local.HasJoined && view[view.Self].Status is MemberStatus.Warming or MemberStatus.Returning)
        {
            local.SetStatus(MemberStatus.Ready);
        }
    }
}
