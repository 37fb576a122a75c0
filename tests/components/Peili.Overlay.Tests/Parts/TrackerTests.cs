using Peili.Overlay.ColdStart;
using Peili.Overlay.Core;
using Peili.Overlay.Directory;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Tests.Parts;

public sealed class TrackerTests : IDisposable
{
    private const int Owner = 1;
    private const int Asker = 2;

    private static readonly DirectoryKey Key = new(1, 2, 3, 4);

    private readonly PartsFixture parts = new(members: 6);

    public void Dispose() => parts.Dispose();

    [Fact]
    public void What_an_owner_announces_is_acknowledged_and_found_until_it_is_withdrawn()
    {
        Announce(sequence: 1);
        parts.Sent.ShouldHaveSingleItem().Message.AnnounceAck.Number.ShouldBe(7u);
        Find().ShouldBe([Owner]);

        parts.Tracker.HandleAnnounce(Owner, new Announce { Withdrawn = KeyBytes.Of(Key), WithdrawnSequence = { 2 } }).ShouldBeTrue();
        Find().ShouldBeEmpty();
        Announce(sequence: 1);
        Find().ShouldBeEmpty("it is a late one");
    }

    [Fact]
    public void Records_of_the_dead_are_hidden_also_after_their_return_until_they_are_renewed()
    {
        Announce(sequence: 1);
        parts.Members.MarkDead(Owner, 1);
        Find().ShouldBeEmpty();
        parts.Members.ApplyAlive(Owner, 2, MemberStatus.Ready, Owner);
        parts.Tracker.Renew(Owner);
        Find().ShouldBeEmpty("it may have withdrawn the key meanwhile");

        parts.View[Owner].RenewedAt = parts.Timers.Now;
        Find().ShouldBe([Owner]);
    }

    [Fact]
    public void Records_expire_unless_they_are_renewed()
    {
        Announce(sequence: 1);
        Pass(Timing.RecordLease);
        parts.Tracker.Renew(Owner);
        Pass(Timing.RecordLease);
        Find().ShouldBe([Owner]);

        Pass(TimeSpan.FromSeconds(1));
        Find().ShouldBeEmpty();
        parts.Tracker.Slots.RecordCount.ShouldBe(0);
    }

    [Fact]
    public void One_member_fetches_a_blob_and_the_next_streams_from_it()
    {
        var roles = CreateRoles();
        var question = new RoleQuestion(Key, Request: 1, Offset: 0, Size: 100_000_000, QuestionReason.First, Load: 0, Avoid: []);

        roles.Decide(Owner, 1, question, []).Role.ShouldBe(Role.Origin);
        var child = roles.Decide(Asker, 1, question, []);

        child.Role.ShouldBe(Role.Child);
        child.Candidate.ShouldBe([parts.View[Owner].Session]);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(1000, false)] // it has stopped asking, and its release was lost
    public void A_released_role_goes_unasked_to_the_next_member_that_still_waits(int millisecondsSinceQuestion, bool getsRole)
    {
        var roles = CreateRoles();
        var question = new RoleQuestion(Key, Request: 1, Offset: 0, Size: 304, QuestionReason.First, Load: 0, Avoid: []);
        roles.Decide(Owner, 1, question, []).Role.ShouldBe(Role.Origin);
        roles.Decide(Asker, 2, question, []).Role.ShouldBe(Role.Wait);
        Pass(TimeSpan.FromMilliseconds(millisecondsSinceQuestion));

        roles.TakeReport(Owner, Key, LeasePhase.Released, 0);

        var replies = parts.Sent.Select(sent => sent.Message.RoleReply).OfType<RoleReply>();
        replies.Any(reply => reply is { Number: 2, Role: Role.Origin }).ShouldBe(getsRole);
    }

    private RoleTracker CreateRoles()
    {
        parts.Tracker.Slots.Warm.Add(Key.Slot);
        var order = new TrackerOrder(parts.View);
        return new RoleTracker(parts.Timers, parts.View, parts.Placement, order, parts.Tracker, parts.Messenger, new OverlayCounters());
    }

    private void Announce(uint sequence) =>
        parts.Tracker.HandleAnnounce(Owner, new Announce { Number = 7, Announced = KeyBytes.Of(Key), AnnouncedSequence = { sequence } }).ShouldBeTrue();

    private void Pass(TimeSpan time)
    {
        parts.Timers.Now += time.Ticks;
        parts.Tracker.Purge();
    }

    private int[] Find()
    {
        parts.Tracker.HandleLookup(Asker, new Lookup { Number = 1, Key = KeyBytes.Of(Key) }).ShouldBeTrue();
        return [.. parts.Sent[^1].Message.LookupReply.Holder.Select(parts.View.FindSession)];
    }
}
