using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.PullApi;

public sealed class OwnDelayTests : IDisposable
{
    private readonly StallingClock _clock = new();
    private readonly OwnDelay _delay;

    public OwnDelayTests() => _delay = new OwnDelay(_clock);

    public void Dispose() => _delay.Dispose();

    [Theory]
    [InlineData(100, false)]
    [InlineData(60, false)]
    [InlineData(30, true)]
    [InlineData(10, true)]
    public void Only_a_process_that_runs_at_under_half_speed_falls_behind(int percent, bool isStarved)
    {
        using var watch = _delay.BeginWatch();

        for (var period = 0; period < 100; period++)
        {
            _clock.Stall(TimeSpan.FromMilliseconds(100 - percent));
            _clock.Run(TimeSpan.FromMilliseconds(percent));
        }

        (_delay.Arrears > Starvation.MaxArrears).ShouldBe(isStarved);
        watch.IsMostlyLost.ShouldBe(isStarved);
    }

    [Fact]
    public void A_stall_counts_before_the_timer_has_run()
    {
        using var watch = _delay.BeginWatch();

        _clock.Stall(TimeSpan.FromSeconds(30));

        watch.Lost.TotalSeconds.ShouldBe(30, tolerance: 0.1);
    }

    [Fact]
    public void Stalls_between_the_requests_of_a_pull_count_and_those_of_an_idle_agent_do_not()
    {
        _delay.BeginWatch().Dispose();
        _clock.Stall(TimeSpan.FromSeconds(2));
        _clock.Run(TimeSpan.FromMilliseconds(1));
        var inPull = _delay.Arrears;
        _clock.Run(TimeSpan.FromSeconds(1));
        _clock.Stall(TimeSpan.FromSeconds(2));

        inPull.TotalSeconds.ShouldBe(2, tolerance: 0.1);
        _delay.Arrears.ShouldBe(TimeSpan.Zero);
    }
}
