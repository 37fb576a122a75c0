using Peili.Overlay.Core;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Directory;

/// <summary>The owner's side of the directory: announces this node's keys to their trackers, and withdraws them.</summary>
internal sealed class Publisher(
    TimerQueue timers,
    Choice choice,
    MemberView view,
    PlacementTable placement,
    LocalMember local,
    Tracker tracker,
    Confirmations confirmations,
    Messenger messenger,
    OverlayCounters counters)
{
    private readonly Dictionary<uint, PendingAnnouncement> announcements = [];
    private readonly Dictionary<int, SpreadBatch> spreading = [];

    public OwnedKeys Keys { get; } = new();

    /// <summary>Of announcements, for their acknowledgements.</summary>
    public NumberSource Numbers { get; } = new();

    /// <summary>The number of the last announcement or withdrawal; tests bring its end near.</summary>
    public uint Sequence { get; set; }

    /// <summary>All keys of a start may take their time while trackers still have those of the former epoch.</summary>
    private TimeSpan SpreadOfMany => local.IsKnownFromBefore ? Timing.Spread : Timing.SpreadFirst;

    /// <summary>Announces keys, gathered by tracker: a few at once, many spread over time.</summary>
    public void Announce(ReadOnlySpan<DirectoryKey> keys)
    {
        Reserve(keys.Length);
        var batches = new Dictionary<int, KeyBatch>();
        foreach (var key in keys)
        {
            Keys.Put(key, ++Sequence);
            var trackers = local.IsActive ? placement.Of(key.Slot) : Trackers.None;
            Keys.SetTold(key.Slot, trackers);
            for (var place = 0; place < trackers.Count; place++)
            {
                if (trackers[place] == view.Self)
                {
                    tracker.StoreOwn(key, Sequence, isWithdrawn: false);
                }
                else if (keys.Length <= Limits.AnnouncedKeys)
                {
                    Gather(batches, trackers[place], key, isWithdrawn: false);
                }
                else
                {
                    Spread(trackers[place], key.Slot, keys.Length > 16 * Limits.AnnouncedKeys ? SpreadOfMany : Timing.SpreadUrgent);
                }
            }
        }

        SendGathered(batches, isWithdrawn: false);
    }

    /// <summary>Withdraws keys, gathered by tracker. Keys that were not announced are left out.</summary>
    public void Withdraw(ReadOnlySpan<DirectoryKey> keys)
    {
        Reserve(keys.Length);
        var batches = new Dictionary<int, KeyBatch>();
        foreach (var key in keys)
        {
            if (!Keys.Remove(key))
            {
                continue;
            }

            Sequence++;
            var trackers = local.IsActive ? placement.Of(key.Slot) : Trackers.None;
            for (var place = 0; place < trackers.Count; place++)
            {
                if (trackers[place] == view.Self)
                {
                    tracker.StoreOwn(key, Sequence, isWithdrawn: true);
                }
                else
                {
                    Gather(batches, trackers[place], key, isWithdrawn: true);
                }
            }
        }

        SendGathered(batches, isWithdrawn: true);
    }

    private void Gather(Dictionary<int, KeyBatch> batches, int to, DirectoryKey key, bool isWithdrawn)
    {
        if (!batches.TryGetValue(to, out var batch))
        {
            batches[to] = batch = new KeyBatch();
        }

        batch.Add(key, Sequence);
        if (batch.IsFull)
        {
            Send(to, batch.Take(isWithdrawn));
        }
    }

    private void SendGathered(Dictionary<int, KeyBatch> batches, bool isWithdrawn)
    {
        foreach (var (to, batch) in batches)
        {
            if (!batch.IsEmpty)
            {
                Send(to, batch.Take(isWithdrawn));
            }
        }
    }

    /// <summary>Announces everything again: nothing that was announced under the last epoch counts.</summary>
    public void AnnounceEverything()
    {
        announcements.Clear();
        foreach (var slot in Keys.Slots.ToArray())
        {
            Keys.SetTold(slot, Trackers.None);
            AnnounceToNew(slot, placement.Of(slot));
        }
    }

    /// <summary>Announces a slot's keys to those of its trackers that were not told before.</summary>
    public void AnnounceToNew(ushort slot, Trackers trackers)
    {
        var told = Keys.Told(slot);
        if (told == trackers)
        {
            return;
        }

        Keys.SetTold(slot, trackers);
        var toldAndLive = 0;
        for (var place = 0; place < told.Count; place++)
        {
            toldAndLive += view[told[place]].IsLive ? 1 : 0;
        }

        var spread = toldAndLive >= 2 ? Timing.Spread : Keys.Count > 2 * Limits.AnnouncedKeys ? SpreadOfMany : Timing.SpreadUrgent;
        for (var place = 0; place < trackers.Count; place++)
        {
            if (told.Contains(trackers[place]))
            {
                continue;
            }

            if (trackers[place] != view.Self)
            {
                Spread(trackers[place], slot, spread);
                continue;
            }

            foreach (ref readonly var item in Keys.OfSlot(slot))
            {
                tracker.StoreOwn(item.Key, item.Sequence, isWithdrawn: false);
            }
        }
    }

    /// <summary>Announces everything that one tracker should have of this member again, under new sequence numbers.</summary>
    public void AnnounceSlice(int to)
    {
        Reserve(Keys.Count);
        foreach (var slot in Keys.Slots)
        {
            if (placement.Of(slot).Contains(to))
            {
                Sequence = Keys.Renumber(slot, Sequence);
                Spread(to, slot, Timing.SpreadUrgent);
            }
        }
    }

    /// <summary>Tells a tracker that has restarted what it was told before. Its slots do not change if nobody has missed it.</summary>
    public void AnnounceAgain(int to)
    {
        foreach (var slot in Keys.Slots.Where(slot => Keys.Told(slot).Contains(to)))
        {
            Spread(to, slot, Timing.Spread);
        }
    }

    /// <summary>Whether a tracker has announcements to come, and so must lack records.</summary>
    public bool IsAnnouncingTo(int member) =>
        spreading.ContainsKey(member) || announcements.Values.Any(announcement => announcement.Tracker == member);

    private void Spread(int to, ushort slot, TimeSpan within)
    {
        if (!spreading.TryGetValue(to, out var batch))
        {
            spreading[to] = batch = new SpreadBatch();
        }

        batch.Slots.Add(slot);
        var due = timers.Now + choice.Below(within);
        if (batch.Due == long.MaxValue || (within < Timing.Spread && due < batch.Due))
        {
            batch.Due = due;
            timers.Add(due, TimerKind.Spread, (uint)to);
        }
    }

    /// <summary>Sends the batch gathered for a tracker, if it is due.</summary>
    public void SendBatch(int to)
    {
        if (!spreading.TryGetValue(to, out var batch) || batch.Due > timers.Now)
        {
            return;
        }

        spreading.Remove(to);
        if (!view[to].IsLive)
        {
            return;
        }

        var keys = new KeyBatch();
        foreach (var slot in batch.Slots)
        {
            if (!placement.Of(slot).Contains(to))
            {
                continue;
            }

            foreach (ref readonly var item in Keys.OfSlot(slot))
            {
                keys.Add(item.Key, item.Sequence);
                if (keys.IsFull)
                {
                    Send(to, keys.Take(isWithdrawn: false));
                }
            }
        }

        if (!keys.IsEmpty)
        {
            Send(to, keys.Take(isWithdrawn: false));
        }
    }

    private void Send(int to, Announce message)
    {
        message.Number = Numbers.Next();
        announcements[message.Number] = new PendingAnnouncement(to, message);
        timers.Add(timers.Now + view.TimeoutOf(to, Timing.AnnounceRetry), TimerKind.Announce, message.Number);
        messenger.Send(to, new Datagram { Announce = message });
    }

    public void Retry(uint number)
    {
        if (!announcements.TryGetValue(number, out var pending))
        {
            return;
        }

        if (pending.Attempts == Timing.AnnounceAttempts || !view[pending.Tracker].IsLive)
        {
            announcements.Remove(number);
            counters.AnnouncementsGivenUp++;
            if (view[pending.Tracker].IsLive)
            {
                confirmations.Add(pending.Tracker); // which shows that something is missing; a dead tracker has a successor
            }

            return;
        }

        var backoff = TimeSpan.FromTicks(Math.Min(Timing.AnnounceRetry.Ticks << (2 * pending.Attempts), Timing.AnnounceLongestRetry.Ticks));
        timers.Add(timers.Now + view.TimeoutOf(pending.Tracker, backoff), TimerKind.Announce, number);
        pending.Attempts++;
        messenger.Send(pending.Tracker, new Datagram { Announce = pending.Message });
    }

    public void HandleAcknowledgement(int sender, AnnounceAck ack)
    {
        if (announcements.TryGetValue(ack.Number, out var pending) && pending.Tracker == sender)
        {
            announcements.Remove(ack.Number);
        }
    }

    /// <summary>Answers whether this node has a key. Silence would do for "no", but could also be a lost packet.</summary>
    public bool HandleAsk(int sender, Ask ask)
    {
        if (ask.Key.Length != DirectoryKey.Size)
        {
            return false;
        }

        var has = Keys.Contains(KeyBytes.At(ask.Key, 0));
        messenger.Send(sender, new Datagram { AskReply = new AskReply { Number = ask.Number, Has = has } });
        return true;
    }

    /// <summary>Sequence numbers count within an epoch: before they end, a new epoch begins.</summary>
    private void Reserve(int sequences)
    {
        if (uint.MaxValue - Sequence >= (uint)sequences)
        {
            return;
        }

        Sequence = 0;
        foreach (var slot in Keys.Slots)
        {
            Sequence = Keys.Renumber(slot, Sequence);
        }

        local.JumpAbove(local.Epoch);
    }
}
