using Peili.Overlay.ColdStart;

namespace Peili.Overlay.Tests.ColdStart;

/// <summary>The tracker's count of origins that have failed in a row.</summary>
public sealed class FailedOriginTests
{
    private const long Mark = 7_000_000;
    private const ulong Follower = 9;

    private readonly Fetch _fetch = new(new OverlayCounters());

    public FailedOriginTests() => _fetch.Join(Follower, now: 1);

    [Theory]
    [InlineData(1, FetchRole.Origin)]
    [InlineData(2, FetchRole.Denied)]
    internal void Only_the_failure_of_a_second_member_ends_the_turns(ulong next, FetchRole expected)
    {
        _fetch.CountFailure(1, Mark);
        _fetch.CountFailure(next, Mark);

        Ask(holders: 0).ShouldBe(expected);
    }

    [Fact]
    public void Holder_is_named_whatever_has_failed()
    {
        _fetch.CountFailure(1, Mark);
        _fetch.CountFailure(2, Mark);

        Ask(holders: 1).ShouldBe(FetchRole.Child);
    }

    [Theory]
    [InlineData(Mark, FetchRole.Denied)]
    [InlineData(Mark + 1, FetchRole.Child)]
    internal void Origin_is_followed_again_once_it_is_beyond_the_failures(long mark, FetchRole expected)
    {
        _fetch.CountFailure(1, Mark);
        _fetch.CountFailure(2, Mark);

        _fetch.Report(3, mark, now: 1);

        Ask(holders: 0).ShouldBe(expected);
    }

    private FetchRole Ask(int holders)
    {
        var question = new RoleQuestion(default, Request: 1, Offset: 0, Size: 0, QuestionReason.First, Load: 0, Avoid: []);
        return _fetch.Decide(_fetch.Join(Follower, now: 1), question, new HolderCount(holders, holders), now: 1);
    }
}
