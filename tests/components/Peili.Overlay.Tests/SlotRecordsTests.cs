using Peili.Overlay.Directory;

namespace Peili.Overlay.Tests;

public sealed class SlotRecordsTests
{
    private static readonly DirectoryKey Key = new(1, 2, 3, 4);

    /// <summary>Rule: announced and withdrawn with (epoch, sequence). Without it a late announcement undoes a withdrawal.</summary>
    [Fact]
    public void A_late_announcement_does_not_undo_a_withdrawal()
    {
        var slot = new SlotRecords();
        slot.Put(Record(epoch: 1, sequence: 1)).ShouldBeTrue();
        slot.Put(Record(epoch: 1, sequence: 2, withdrawnAt: 9)).ShouldBeTrue();
        slot.Put(Record(epoch: 1, sequence: 1)).ShouldBeFalse();
        slot.All[0].IsLive.ShouldBeFalse();
        slot.Put(Record(epoch: 2, sequence: 1)).ShouldBeTrue();
        slot.All[0].IsLive.ShouldBeTrue();
    }

    [Fact]
    public void Records_of_a_key_are_found_among_others()
    {
        var slot = new SlotRecords();
        var random = new Random(1);
        for (var count = 0; count < 500; count++)
        {
            slot.Put(new TrackedRecord { Key = new DirectoryKey(1, (ulong)random.Next(20), 0, 0), Owner = (ulong)count, Epoch = 1, Sequence = 1 });
        }

        var found = 0;
        for (var second = 0UL; second < 20; second++)
        {
            foreach (ref readonly var record in slot.Of(new DirectoryKey(1, second, 0, 0)))
            {
                record.Key.Second.ShouldBe(second);
                found++;
            }
        }

        found.ShouldBe(500);
    }

    private static TrackedRecord Record(ulong epoch, uint sequence, uint withdrawnAt = 0) =>
        new() { Key = Key, Owner = 1, Epoch = epoch, Sequence = sequence, WithdrawnAt = withdrawnAt };
}
