namespace Peili.Overlay.Tests.Parts;

public sealed class MemberTableTests
{
    [Fact]
    public void That_a_member_is_gone_takes_the_word_of_two_or_its_own()
    {
        using var parts = new PartsFixture(members: 6);
        var members = parts.Members;

        members.IsGone(3, 1, MemberState.Dead, teller: 1).ShouldBeFalse();
        parts.Sent.ShouldHaveSingleItem().To.ShouldBe(3, "it is asked");
        members.IsGone(3, 1, MemberState.Dead, teller: 1).ShouldBeFalse("the same one again");
        members.IsGone(3, 1, MemberState.Dead, teller: -1).ShouldBeFalse("somebody unknown");
        members.IsGone(3, 1, MemberState.Dead, teller: 2).ShouldBeTrue();
        members.IsGone(4, 1, MemberState.Left, teller: 4).ShouldBeTrue();
    }

    [Fact]
    public void Whoever_one_member_says_is_gone_and_who_does_not_answer_is()
    {
        using var parts = new PartsFixture(members: 6);
        parts.Members.IsGone(3, 1, MemberState.Dead, teller: 1);
        parts.Members.IsGone(4, 1, MemberState.Dead, teller: 1);
        parts.Members.ForgetClaim(4); // it has answered

        parts.Advance(TimeSpan.FromMilliseconds(100), timer => parts.Members.BelieveGone((int)timer.Number));

        parts.View[3].State.ShouldBe(MemberState.Dead);
        parts.View[4].State.ShouldBe(MemberState.Alive);
    }

    [Fact]
    public void Member_that_has_answered_one_claim_gets_the_whole_time_for_the_next()
    {
        using var parts = new PartsFixture(members: 6);
        parts.Members.IsGone(3, 1, MemberState.Dead, teller: 1);
        Advance(90);
        parts.Members.ForgetClaim(3);
        parts.Members.IsGone(3, 1, MemberState.Dead, teller: 1);

        Advance(99);
        parts.View[3].State.ShouldBe(MemberState.Alive);

        Advance(1);
        parts.View[3].State.ShouldBe(MemberState.Dead);

        void Advance(int milliseconds) =>
            parts.Advance(TimeSpan.FromMilliseconds(milliseconds), timer => parts.Members.BelieveGone((int)timer.Number));
    }
}
