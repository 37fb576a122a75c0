using Peili.Overlay.Membership;

namespace Peili.Overlay.Directory;

/// <summary>Applies changes of the placement: as a tracker, this member gains and loses slots; as an owner, it announces to new trackers.</summary>
internal sealed class PlacementChanges(MemberView view, PlacementTable placement, Tracker tracker, ColdSlots cold, Publisher publisher)
{
    /// <summary>Applies what has changed since the last call, once, however many members changed.</summary>
    public void Apply()
    {
        if (!placement.AnyChanged)
        {
            return;
        }

        for (var slot = placement.Changed.NextFrom(0); slot >= 0; slot = placement.Changed.NextFrom(slot + 1))
        {
            var trackers = placement.Of(slot);
            var isMine = trackers.Contains(view.Self);
            if (isMine && !tracker.Slots.Mine.Contains(slot))
            {
                cold.Gain((ushort)slot, trackers);
            }
            else if (!isMine && tracker.Slots.Mine.Contains(slot))
            {
                cold.Lose((ushort)slot);
            }

            if (publisher.Keys.HasSlot((ushort)slot))
            {
                publisher.AnnounceToNew((ushort)slot, trackers);
            }
        }

        placement.ClearChanged();
    }
}
