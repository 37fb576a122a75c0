using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Blobs.Pulls;

namespace Peili.NodeAgent.Tests.Pulls;

/// <summary>The policy for rising values of relay.wait and relay.minRate, on pulls and links that are drawn from seeds.</summary>
public sealed class RelayOptionsPropertyTests
{
    private const long Remaining = 1_000_000_000;

    private static readonly RelayOptions s_defaults = new();
    private static readonly int[] s_seeds = [.. Enumerable.Range(0, 500)];

    [Fact]
    public void A_longer_wait_never_gives_up_a_node_sooner()
    {
        foreach (var seed in s_seeds)
        {
            var random = new Random(seed);
            var pull = DrawPull(random);
            var silence = DrawTime(random, maxSeconds: 25);
            var waits = AroundAndBeyond(s_defaults.Wait.Ticks, TimeSpan.TicksPerMinute, random).Select(TimeSpan.FromTicks);
            FetchPolicy[] policies = [.. waits.Select(wait => new FetchPolicy(new RelayOptions { Wait = wait }))];

            ShouldNeverFall(policies, policy => policy.ResponseTimeout(pull, isRelay: true), seed);
            ShouldNeverFall(policies, policy => policy.SilenceTimeout(pull, isRelay: true), seed);
            ShouldNeverFall(policies, policy => policy.EndSearch(pull, isRelay: true, silence) is null, seed);
            ShouldNeverFall(policies, policy => !policy.ShouldLeave(pull, isRelay: true), seed);
            ShouldNeverFall(policies, policy => !policy.ShouldSwitch(pull, isRelay: true, pull.Delay, isInOtherZone: false), seed);
        }
    }

    [Fact]
    public void A_higher_minimum_rate_never_accepts_a_slower_node()
    {
        foreach (var seed in s_seeds)
        {
            var random = new Random(seed);
            var pull = DrawPull(random);
            var rate = DrawRate(random);
            var minRates = AroundAndBeyond(s_defaults.MinRate, 20_000_000, random);
            FetchPolicy[] policies = [.. minRates.Select(minRate => new FetchPolicy(new RelayOptions { MinRate = minRate }))];

            ShouldNeverFall(policies, policy => policy.IsOriginTooSlow(pull, rate, downloads: 1, rate, Remaining), seed);
            ShouldNeverFall(policies, policy => policy.IsWaitSuspect(pull, rate, Remaining), seed);
            ShouldNeverFall(policies, policy => -policy.EstimateUpstreamTime(pull, Remaining, isRelay: true), seed);
            ShouldNeverFall(policies, policy => -policy.EstimateTimeAtPace(pull, Remaining, rate), seed);
        }
    }

    [Fact]
    public void One_more_byte_of_minimum_rate_expects_at_most_one_more_byte_of_an_origin()
    {
        foreach (var minRate in AroundAndBeyond(s_defaults.MinRate, 20_000_000, new Random(1)))
        {
            var before = new RelayOptions { MinRate = minRate };
            var after = new RelayOptions { MinRate = minRate + 1 };

            (after.MinOriginRate - before.MinOriginRate).ShouldBeInRange(0, 1, $"from {minRate}");
        }
    }

    [Fact]
    public void By_default_no_origin_is_too_slow_for_a_node_that_has_not_measured_the_registry()
    {
        var policy = new FetchPolicy(s_defaults);
        foreach (var seed in s_seeds)
        {
            var random = new Random(seed);
            var pull = DrawPull(random) with { UpstreamRate = 0, IsBackground = false };
            var rate = DrawRate(random);

            policy.IsOriginTooSlow(pull, rate, downloads: 1, rate, Remaining).ShouldBeFalse($"seed {seed}");
        }
    }

    private static void ShouldNeverFall<T>(FetchPolicy[] policies, Func<FetchPolicy, T> decide, int seed) =>
        policies.Select(decide).ShouldBeInOrder(SortDirection.Ascending, $"seed {seed}");

    /// <summary>Returns rising values from 0 to <paramref name="max"/>, which include a default and its neighbours.</summary>
    private static IEnumerable<long> AroundAndBeyond(long defaultValue, long max, Random random)
    {
        var lower = Enumerable.Range(0, 10).Select(_ => random.NextInt64(defaultValue));
        var higher = Enumerable.Range(0, 10).Select(_ => random.NextInt64(defaultValue, max));
        long[] values = [0, .. lower, defaultValue - 1, defaultValue, defaultValue + 1, .. higher, max];
        return values.Order();
    }

    private static PullState DrawPull(Random random)
    {
        var delay = DrawTime(random, maxSeconds: 20);
        return new PullState(random.GetItems(Enum.GetValues<UpstreamCondition>(), 1)[0])
        {
            IsBackground = random.Next(5) == 0,
            Delay = delay,
            Elapsed = delay + DrawTime(random, maxSeconds: 60),
            UpstreamRate = random.Next(2) * DrawRate(random),
            Slowdown = random.Next(1, 4),
            Requests = random.Next(4),
        };
    }

    private static TimeSpan DrawTime(Random random, int maxSeconds) => TimeSpan.FromSeconds(random.NextDouble() * maxSeconds);

    /// <summary>Returns bytes a second, from 1 kB to 100 MB. Each order of magnitude is equally likely.</summary>
    private static double DrawRate(Random random) => Math.Pow(10, 3 + (5 * random.NextDouble()));
}
