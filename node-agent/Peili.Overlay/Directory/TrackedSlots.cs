namespace Peili.Overlay.Directory;

/// <summary>What this member tracks, and the slots it used to track, for a while.</summary>
internal sealed class TrackedSlots
{
    /// <summary>Records held at most: 500,000 are 28 MB, and a tracker's fair share of 5,000 nodes with 10,000 digests is 30,000.</summary>
    public const int MaximumRecords = 500_000;

    /// <summary>One owner's records in one slot: digests are uniform, so even an owner of 500,000 has 30 there, seldom 50.</summary>
    public const int MostOfOwnerInSlot = 64;

    private const int Drawn = 16;

    private readonly Dictionary<ushort, SlotRecords> slots = [];
    private ulong draws;

    /// <summary>Slots of which this member is a tracker.</summary>
    public SlotSet Mine { get; } = new();

    /// <summary>Those of them whose owners have had the time to announce.</summary>
    public SlotSet Warm { get; } = new();

    public int RecordCount { get; private set; }

    public SlotRecords? Find(ushort slot) => slots.GetValueOrDefault(slot);

    /// <summary>Whether there was, or soon will be, no place for a record.</summary>
    public bool IsCrowded => RecordCount >= MaximumRecords / 16 * 15;

    /// <summary>Takes a record if it is news; false when there is no place for it.</summary>
    public bool Put(in TrackedRecord record)
    {
        if (!slots.TryGetValue(record.Key.Slot, out var slot))
        {
            slots[record.Key.Slot] = slot = new SlotRecords();
        }

        if ((RecordCount >= MaximumRecords || slot.Count >= MostOfOwnerInSlot) && !slot.Contains(record.Key, record.Owner)
            && (slot.CountOf(record.Owner) >= MostOfOwnerInSlot || !HasPlaceFor(record.Owner)))
        {
            return false;
        }

        var before = slot.Count;
        slot.Put(record);
        RecordCount += slot.Count - before;
        return true;
    }

    /// <summary>
    /// Begins to track a slot, with what is left from last time. An owner that heard of the changes in another order announces nothing.
    /// </summary>
    public void Gain(ushort slot)
    {
        Mine.Add(slot);
        slots.GetValueOrDefault(slot)?.LostAt = 0;
    }

    /// <summary>An owner announces to a lost slot if it is the first to know that this member gains it again.</summary>
    public void KeepIfLost(ushort slot, long now)
    {
        if (Find(slot) is { LostAt: not 0 } records)
        {
            records.LostAt = now;
        }
    }

    public void Lose(ushort slot, long now)
    {
        Mine.Remove(slot);
        Warm.Remove(slot);
        if (slots.TryGetValue(slot, out var records))
        {
            records.LostAt = now;
        }
    }

    /// <summary>Count and sum over the live records of one owner in the slots tracked.</summary>
    public (uint Count, ulong Sum) Summarize(ulong owner)
    {
        uint count = 0;
        ulong sum = 0;
        foreach (var (slot, records) in slots)
        {
            if (!Mine.Contains(slot))
            {
                continue;
            }

            foreach (ref readonly var record in records.All)
            {
                if (record.Owner == owner && record.IsLive)
                {
                    count++;
                    sum += Core.Mix.Of(record.Key.Second);
                }
            }
        }

        return (count, sum);
    }

    /// <summary>Those of the owners that have records here, and whether any of them is in a slot tracked.</summary>
    public Dictionary<ulong, bool> FindOwners(HashSet<ulong> wanted)
    {
        var found = new Dictionary<ulong, bool>();
        foreach (var (slot, records) in slots)
        {
            foreach (ref readonly var record in records.All)
            {
                if (wanted.Contains(record.Owner))
                {
                    found[record.Owner] = found.GetValueOrDefault(record.Owner) || Mine.Contains(slot);
                }
            }
        }

        return found;
    }

    /// <summary>Makes tombstones of one owner's records in the slots tracked: dropped, a late announcement would bring them back.</summary>
    public void Bury(ulong owner, uint second)
    {
        foreach (var (slot, records) in slots)
        {
            if (Mine.Contains(slot))
            {
                records.Bury(owner, second);
            }
        }
    }

    /// <summary>
    /// Whether there is a place, or one can be made: of records drawn at random one goes that belongs to whoever has most among them. So
    /// an owner of hundreds of thousands gives way to all others, and nobody need be counted.
    /// </summary>
    private bool HasPlaceFor(ulong newcomer)
    {
        if (RecordCount < MaximumRecords)
        {
            return true;
        }

        Span<ulong> owners = stackalloc ulong[Drawn];
        var (most, largest) = (1, default((SlotRecords? Slot, int At)));
        for (var count = 0; count < Drawn; count++)
        {
            var from = Mine.NextFrom(Draw(DirectoryKey.Slots));
            if ((from < 0 ? Mine.NextFrom(0) : from) is var slot and >= 0 && slots.GetValueOrDefault((ushort)slot) is { Count: > 0 } records)
            {
                var at = Draw(records.Count);
                owners[count] = records.All[at].Owner;
                if (owners[..(count + 1)].Count(owners[count]) is var same && same > most)
                {
                    (most, largest) = (same, (records, at));
                }
            }
        }

        if (largest.Slot is null || largest.Slot.All[largest.At].Owner == newcomer)
        {
            return false;
        }

        largest.Slot.RemoveAt(largest.At);
        RecordCount--;
        return true;
    }

    private int Draw(int bound) => (int)(Core.Mix.Of(++draws) % (ulong)bound);

    /// <summary>Drops what is obsolete, and whole slots lost before <paramref name="lostBefore"/>.</summary>
    public void Purge(long lostBefore, Func<TrackedRecord, bool> isObsolete)
    {
        foreach (var (slot, records) in slots)
        {
            RecordCount -= records.LostAt != 0 && records.LostAt < lostBefore
                ? records.RemoveWhere(static _ => true)
                : records.RemoveWhere(isObsolete);
            if (records.Count == 0)
            {
                slots.Remove(slot);
            }
        }
    }
}
