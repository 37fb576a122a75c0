using Google.Protobuf;
using Google.Protobuf.Collections;
using Peili.Overlay.Core;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Directory;

/// <summary>The tracker's side of the directory: stores what owners announce, and answers lookups.</summary>
internal sealed class Tracker(TimerQueue timers, Choice choice, MemberView view, Messenger messenger)
{
    /// <summary>Holders of one key that an answer examines: enough to find three in the asker's zone among thousands.</summary>
    private const int MostExamined = 256;

    /// <summary>A holder's record is part of the answer while the asker may not have heard of that holder.</summary>
    private static readonly long FreshMember = TimeSpan.FromSeconds(10).Ticks;

    public TrackedSlots Slots { get; } = new();

    /// <summary>
    /// This member found nobody when it started, and has asked nobody since. What it is sure of counts only while it is alone: the others may have started with it,
    /// and none of them has announced to it yet.
    /// </summary>
    public bool KnowsItselfAlone { get; set; }

    /// <summary>Called for each key that a member has announced.</summary>
    public Action<int, DirectoryKey>? Announced { get; set; }

    public bool HandleAnnounce(int sender, Announce message)
    {
        if (message.Announced.Length != message.AnnouncedSequence.Count * DirectoryKey.Size
            || message.Withdrawn.Length != message.WithdrawnSequence.Count * DirectoryKey.Size)
        {
            return false;
        }

        Renew(sender);

        // A record without a place is not acknowledged: its owner retries, and counts what it gives up.
        if (Store(sender, message.Announced, message.AnnouncedSequence, 0)
            & Store(sender, message.Withdrawn, message.WithdrawnSequence, timers.Second))
        {
            messenger.Send(sender, new Datagram { AnnounceAck = new AnnounceAck { Number = message.Number } });
        }

        return true;
    }

    /// <summary>Renews the records of an owner, unless it was dead to this member and has not confirmed which of them it still has.</summary>
    public void Renew(int owner)
    {
        if (view[owner].RenewedAt != 0)
        {
            view[owner].RenewedAt = timers.Now;
        }
    }

    private bool Store(int owner, ByteString keys, RepeatedField<uint> sequences, uint withdrawnAt)
    {
        var hadPlaces = true;
        for (var at = 0; at < sequences.Count; at++)
        {
            hadPlaces &= Store(owner, KeyBytes.At(keys, at), sequences[at], withdrawnAt);
        }

        return hadPlaces;
    }

    /// <summary>Stores a record of this member's own.</summary>
    public void StoreOwn(DirectoryKey key, uint sequence, bool isWithdrawn) =>
        Store(view.Self, key, sequence, isWithdrawn ? timers.Second : 0);

    private bool Store(int owner, DirectoryKey key, uint sequence, uint withdrawnAt)
    {
        var hasPlace = Slots.Put(new TrackedRecord
        {
            Key = key,
            Owner = view[owner].NameHash,
            Epoch = view[owner].Record.Epoch,
            Sequence = sequence,
            WithdrawnAt = withdrawnAt,
        });
        Slots.KeepIfLost(key.Slot, timers.Now);
        if (withdrawnAt == 0)
        {
            Announced?.Invoke(owner, key);
        }

        return hasPlace;
    }

    /// <summary>Whether this member's "nobody" means that nobody has a key of this slot.</summary>
    public bool IsSureOf(int slot) => Slots.Warm.Contains(slot) && (!KnowsItselfAlone || view.IsAlone);

    /// <summary>Whether this member's "nobody" means that nobody has this key. An owner that was taken for dead, and has not renewed its records since, may have it.</summary>
    public bool IsSureOf(DirectoryKey key)
    {
        if (!IsSureOf(key.Slot))
        {
            return false;
        }

        foreach (ref readonly var record in Slots.Find(key.Slot) is { } slot ? slot.Of(key) : default)
        {
            if (record.IsLive && view.FindName(record.Owner) is var owner and >= 0 && view[owner].IsLive && view[owner].RenewedAt == 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Whether this member is sure of an answer that names so many holders.</summary>
    public bool IsSureOf(DirectoryKey key, int holders) => holders > 0 ? IsSureOf(key.Slot) : IsSureOf(key);

    public bool HandleLookup(int sender, Lookup lookup)
    {
        if (lookup.Key.Length != DirectoryKey.Size || lookup.Avoid.Count > Limits.Avoided)
        {
            return false;
        }

        var key = KeyBytes.At(lookup.Key, 0);
        Span<int> holders = stackalloc int[Limits.Candidates];
        holders = holders[..ChooseHolders(key, sender, lookup.Avoid, holders)];
        var reply = new LookupReply
        {
            Number = lookup.Number,
            Certainty = IsSureOf(key, holders.Length) ? Certainty.Sure : Certainty.Unsure,
            HolderLeftOut = holders.Length == 0 && KnowsOwner(key, sender),
        };
        foreach (var holder in holders)
        {
            NameMember(holder, reply.Holder, reply.Record, reply.CalculateSize());
        }

        messenger.Send(sender, new Datagram { LookupReply = reply });
        return true;
    }

    /// <summary>Returns true if the current start of a member other than the asker has announced a key, whatever its state is.</summary>
    public bool KnowsOwner(DirectoryKey key, int asker)
    {
        foreach (ref readonly var record in Slots.Find(key.Slot) is { } slot ? slot.Of(key) : default)
        {
            var owner = view.FindName(record.Owner);
            if (record.IsLive && owner >= 0 && owner != asker && record.Epoch >= view[owner].Record.Epoch)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Adds a member to an answer of <paramref name="size"/> bytes so far. A datagram has room for two of the longest records.</summary>
    public void NameMember(int member, RepeatedField<ulong> sessions, RepeatedField<ByteString> records, int size)
    {
        const int reserved = (Limits.Candidates * (sizeof(ulong) + 3)) + 8; // all sessions, and the tags around them and the answer
        sessions.Add(view[member].Session);
        var encoded = view[member].Record.Encoded;
        if (timers.Now - view[member].ChangedAt < FreshMember && size + encoded.Length + reserved <= messenger.MaximumMessage)
        {
            records.Add(encoded);
        }
    }

    /// <summary>Chooses up to three holders: the asker's zone first, and from another start in the list each time, which spreads the load.</summary>
    public int ChooseHolders(DirectoryKey key, int asker, RepeatedField<ulong> avoid, Span<int> holders)
    {
        if (Slots.Find(key.Slot) is not { } slot)
        {
            return 0;
        }

        var records = slot.Of(key);
        if (records.IsEmpty)
        {
            return 0;
        }

        Span<int> elsewhere = stackalloc int[Limits.Candidates];
        var near = 0;
        var far = 0;
        var zone = view[asker].Record.ZoneHash;
        var start = choice.Below(records.Length);
        for (var step = 0; step < Math.Min(records.Length, MostExamined) && near < holders.Length; step++)
        {
            var holder = HolderOf(records[(start + step) % records.Length]);
            if (holder < 0 || holder == asker || avoid.Contains(view[holder].Session))
            {
                continue;
            }

            if (view[holder].Record.ZoneHash == zone)
            {
                holders[near++] = holder;
            }
            else if (far < elsewhere.Length)
            {
                elsewhere[far++] = holder;
            }
        }

        var added = Math.Min(far, holders.Length - near);
        elsewhere[..added].CopyTo(holders[near..]);
        return near + added;
    }

    /// <summary>Returns all holders of a key, this member included.</summary>
    public List<int> ListHolders(DirectoryKey key)
    {
        var holders = new List<int>();
        foreach (ref readonly var record in Slots.Find(key.Slot) is { } slot ? slot.Of(key) : default)
        {
            if (HolderOf(record) is >= 0 and var holder)
            {
                holders.Add(holder);
            }
        }

        return holders;
    }

    public int CountHolders(DirectoryKey key, int asker, RepeatedField<ulong> avoid, bool inZoneOnly = false)
    {
        if (Slots.Find(key.Slot) is not { } slot)
        {
            return 0;
        }

        var count = 0;
        var records = slot.Of(key);
        for (var at = 0; at < Math.Min(records.Length, MostExamined); at++)
        {
            var holder = HolderOf(records[at]);
            var isUsable = holder >= 0 && holder != asker && !avoid.Contains(view[holder].Session);
            count += isUsable && (!inZoneOnly || view[holder].Record.ZoneHash == view[asker].Record.ZoneHash) ? 1 : 0;
        }

        return count;
    }

    /// <summary>
    /// The owner of a record, or -1 while the record is hidden: its owner is gone, or was and has not renewed its records, or has had
    /// time enough since its restart to announce them again.
    /// </summary>
    private int HolderOf(in TrackedRecord record)
    {
        if (!record.IsLive)
        {
            return -1;
        }

        var owner = view.FindName(record.Owner);
        if (owner < 0 || !view[owner].IsLive || view[owner].Status == MemberStatus.Leaving || view[owner].RenewedAt == 0)
        {
            return -1;
        }

        return record.Epoch >= view[owner].Record.Epoch || timers.Now - view[owner].ChangedAt < Timing.KeepFormerEpoch.Ticks ? owner : -1;
    }

    /// <summary>Removes old withdrawals, and records of owners that are gone, have restarted since, or have not renewed them.</summary>
    public void Purge()
    {
        var tombstonesBefore = timers.Second - Math.Min(timers.Second, (uint)Timing.Tombstone.TotalSeconds);
        Slots.Purge(timers.Now - Timing.Tombstone.Ticks, record =>
        {
            if (!record.IsLive)
            {
                return record.WithdrawnAt <= tombstonesBefore;
            }

            var owner = view.FindName(record.Owner);
            if (owner < 0)
            {
                return true;
            }

            ref var entry = ref view[owner];
            var sinceChange = timers.Now - entry.ChangedAt;
            if (!entry.IsLive)
            {
                return sinceChange > Timing.KeepHidden.Ticks;
            }

            var isOfFormerStart = record.Epoch < entry.Record.Epoch && sinceChange > Timing.KeepFormerEpoch.Ticks;
            return isOfFormerStart || (owner != view.Self && Math.Min(sinceChange, timers.Now - entry.RenewedAt) > Timing.RecordLease.Ticks);
        });
    }
}
