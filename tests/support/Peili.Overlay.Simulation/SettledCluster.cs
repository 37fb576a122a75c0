using Peili.Overlay.Core;
using Peili.Overlay.Directory;

namespace Peili.Overlay.Simulation;

/// <summary>Makes members of a cluster that has been up for long. Thousands that join one by one would take longer than what is to be measured.</summary>
internal static class SettledCluster
{
    /// <summary>Adds a member that is ready, without telling anybody.</summary>
    public static void AddSettled(this MemberCore core, MemberRecord record)
    {
        core.View.Add(record, 1, MemberState.Alive, MemberStatus.Ready, core.Now);
        core.Placement.Add(core.View.End - 1, record.NameHash, record.ZoneHash);
    }

    /// <summary>Takes over the view of a member that was filled so, which has this one in it.</summary>
    public static void Adopt(this MemberCore core, MemberCore other)
    {
        var name = core.SelfRecord.NameHash;
        if (other != core)
        {
            core.View.CopyFrom(other.View);
            core.View.Set(other.View.Self, 1, MemberState.Alive, MemberStatus.Ready, core.Now);
            core.Placement.CopyFrom(other.Placement);
        }

        core.Local.HasJoined = true;
        core.View.Self = core.View.FindName(name);
        core.View.Set(core.View.Self, 1, MemberState.Alive, MemberStatus.Ready, core.Now);
        for (var member = 0; member < core.View.End; member++)
        {
            core.View[member].ArrivedAt = core.Now - Timing.Settling.Ticks;
        }

        core.Exit();
        core.ColdSlots.WarmUpAll(isAlone: false);
    }

    /// <summary>Fills the directory as an announcement would have.</summary>
    public static void AddSettledRecord(this MemberCore core, DirectoryKey key, MemberCore owner)
    {
        var record = owner.SelfRecord;
        core.Tracker.Slots.Put(new TrackedRecord { Key = key, Owner = record.NameHash, Epoch = record.Epoch, Sequence = 1 });
    }

    /// <summary>The owner's half of the same; returns the trackers that are to be filled.</summary>
    public static Trackers OwnSettled(this MemberCore core, DirectoryKey key)
    {
        var trackers = core.Placement.Of(key.Slot);
        core.Publisher.Keys.Put(key, ++core.Publisher.Sequence);
        core.Publisher.Keys.SetTold(key.Slot, trackers);
        return trackers;
    }
}
