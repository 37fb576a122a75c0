using Peili.NodeAgent.Common;
using Peili.NodeAgent.Hosting;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Hosting;

public sealed class RestingMemoryTests
{
    /// <summary>A period has five seconds. Pooled connections close within 150.</summary>
    [Theory]
    [InlineData(new[] { 1, 2 }, new[] { 3, 32, 33 })]
    [InlineData(new[] { 1, 20 }, new[] { 2, 21, 50, 51 })]
    public void It_collects_when_work_ends_and_again_after_idle_connections_have_closed(int[] busyPeriods, int[] expected)
    {
        var used = TimeSpan.Zero;
        var period = 0;
        var collections = new List<int>();
        using var delay = new OwnDelay(TimeProvider.System);
        var memory = new RestingMemory(TimeProvider.System, delay, () => used, Collect);

        for (period = 1; period <= 200; period++)
        {
            used += TimeSpan.FromMilliseconds(busyPeriods.Contains(period) ? 500 : 10);
            memory.EndPeriod();
        }

        collections.ShouldBe(expected);

        // A collection's own processor time is no work.
        void Collect()
        {
            collections.Add(period);
            used += TimeSpan.FromMilliseconds(100);
        }
    }

    [Fact]
    public void A_starved_agent_collects_only_after_its_pull()
    {
        var clock = new StallingClock();
        var collections = 0;
        using var delay = new OwnDelay(clock);
        var memory = new RestingMemory(clock, delay, () => TimeSpan.Zero, () => collections++);

        using (delay.BeginWatch())
        {
            clock.Stall(TimeSpan.FromSeconds(5));
            memory.EndPeriod();
        }

        collections.ShouldBe(0);

        clock.Run(TimeSpan.FromSeconds(6));
        memory.EndPeriod();
        collections.ShouldBe(1);
    }
}
