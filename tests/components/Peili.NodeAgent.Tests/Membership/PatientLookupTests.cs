using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;

namespace Peili.NodeAgent.Tests.Membership;

public sealed class PatientLookupTests
{
    private static readonly LookupResult s_unsure = new(LookupOutcome.Unsure, []);
    private static readonly LookupResult s_found = new(LookupOutcome.Found, [new LookupCandidate("a", default, "")]);

    private readonly FakeTimeProvider _time = new();
    private int _asked;

    [Fact]
    public async Task Until_upstream_answers_what_is_not_known_yet_is_asked_again_until_it_is()
    {
        var finding = FindAsync(mayBeDown: true, () => _asked < 5 ? s_unsure : s_found);
        while (!finding.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }

        (await finding).ShouldBe(s_found);
        _asked.ShouldBe(5);
    }

    [Fact]
    public async Task It_ends_after_five_seconds()
    {
        var start = _time.GetTimestamp();
        var finding = FindAsync(mayBeDown: true, () => s_unsure);
        while (!finding.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMilliseconds(10));
            await Task.Yield();
        }

        (await finding).ShouldBe(s_unsure);
        _asked.ShouldBeGreaterThan(5);
        _time.GetElapsedTime(start).ShouldBeLessThan(TimeSpan.FromSeconds(6));
    }

    [Theory]
    [InlineData(false, LookupOutcome.Unsure)]
    [InlineData(true, LookupOutcome.NotFound)]
    public async Task Where_upstream_answers_or_nobody_has_it_nothing_waits(bool mayBeDown, LookupOutcome outcome)
    {
        (await FindAsync(mayBeDown, () => new LookupResult(outcome, []))).Outcome.ShouldBe(outcome);
        _asked.ShouldBe(1);
    }

    private Task<LookupResult> FindAsync(bool mayBeDown, Func<LookupResult> answer) => PatientLookup.FindAsync(
        () =>
        {
            _asked++;
            return ValueTask.FromResult(answer());
        },
        () => mayBeDown,
        _time,
        TestContext.Current.CancellationToken).AsTask();
}
