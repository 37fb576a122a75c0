using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Tests.Support;
using Peili.NodeAgent.Transfers;

namespace Peili.NodeAgent.Tests.Transfers;

/// <summary>How long a pull may take: each test names the rule without which it fails.</summary>
public sealed class PullPolicyTests : IDisposable
{
    private const string Registry = "registry.test";
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(500);

    private readonly ManualTimeProvider _time = new();
    private readonly HealthWithoutCri _upstream;

    public PullPolicyTests() => _upstream = new HealthWithoutCri(_time);

    public void Dispose() => _upstream.Dispose();

    /// <summary>Rule: one number for the whole image. Without it each of its layers waits anew.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 30)]
    [InlineData(3, 200)]
    public void However_many_layers_wait_in_vain_they_cost_two_seconds_together(int seed, int layers)
    {
        var random = new Random(seed);
        var policy = Create();
        var clock = policy.ClockOf(Registry, "app");
        for (var layer = 0; layer < layers; layer++)
        {
            clock.Begin();
            var waited = TimeSpan.Zero;
            while (policy.LeftOf(clock, waited) is { Ticks: > 0 } left && random.Next(8) > 0)
            {
                _time.Advance(left);
                waited += left;
            }

            clock.End(TimeSpan.Zero);
        }

        clock.Behind.ShouldBeLessThanOrEqualTo(TimeSpan.FromSeconds(2));
    }

    /// <summary>Rule: what another image gets says nothing. Without it a stalled origin is waited for as long as anything of its registry comes.</summary>
    [Fact]
    public void While_another_image_of_the_registry_flows_a_stalled_one_waits_no_longer()
    {
        var policy = Create();
        var stalled = policy.ClockOf(Registry, "stalled");
        var flowing = policy.ClockOf(Registry, "flowing");
        stalled.Begin();
        for (var at = TimeSpan.Zero; at < TimeSpan.FromSeconds(3); at += s_tick)
        {
            _time.Advance(s_tick);
            flowing.Begin();
            flowing.End(s_tick);
            flowing.SeeUpstream(s_tick);
            policy.Rates.AddDirect(Registry, 10_000_000);
            policy.Rates.Settle(s_tick);
        }

        policy.LeftOf(stalled, TimeSpan.FromSeconds(3)).ShouldBe(TimeSpan.Zero);
    }

    [Theory]
    [InlineData(3, 0.8, 0)]
    [InlineData(1, 1.5, 0.5)]
    [InlineData(5, 1, 2)]
    public void What_an_origin_waited_for_small_blobs_is_not_lost_time_within_limits(int blobs, double seconds, double lost)
    {
        var clock = Create().ClockOf(Registry, "app");
        for (var blob = 0; blob < blobs; blob++)
        {
            clock.Begin();
            _time.Advance(TimeSpan.FromSeconds(seconds));
            clock.Excuse(TimeSpan.FromSeconds(seconds));
            clock.End(TimeSpan.Zero);
        }

        clock.Behind.TotalSeconds.ShouldBe(lost, 0.001);
    }

    /// <summary>
    /// Rule: blobs of one image share the way from upstream. Without it the last of them goes upstream as well, and slows down all others.
    /// </summary>
    [Fact]
    public void While_the_image_itself_comes_from_upstream_its_other_layers_wait_for_nothing()
    {
        var policy = Create();
        var clock = policy.ClockOf(Registry, "app");
        clock.Begin();
        for (var at = TimeSpan.Zero; at < TimeSpan.FromSeconds(10); at += s_tick)
        {
            _time.Advance(s_tick);
            clock.SeeUpstream(s_tick);
        }

        policy.LeftOf(clock, TimeSpan.FromSeconds(10)).ShouldBe(TimeSpan.FromSeconds(1.7));
    }

    /// <summary>Rule: what was lost stays lost. Without it each layer that goes upstream in the end gives the next one two seconds more.</summary>
    [Fact]
    public void Bytes_from_upstream_do_not_pay_for_what_was_waited_before()
    {
        var policy = Create();
        var clock = policy.ClockOf(Registry, "app");
        clock.Begin();
        _time.Advance(TimeSpan.FromSeconds(2));
        clock.End(TimeSpan.Zero);
        clock.SeeUpstream(s_tick);
        clock.Behind.ShouldBe(TimeSpan.FromSeconds(1.5));
    }

    /// <summary>Rule: containerd 2.3 and newer wait 30 s for headers. Without it all that wait a minute go upstream at the same moment.</summary>
    [Fact]
    public void Nobody_waits_longer_for_headers_than_containerd_does()
    {
        var policy = Create(new RelayOptions { Wait = TimeSpan.FromMinutes(1) });
        var clock = policy.ClockOf(Registry, "app");
        policy.LeftOf(clock, TimeSpan.Zero).ShouldBeInRange(TimeSpan.FromSeconds(19), TimeSpan.FromSeconds(20));
        clock.Stage = TimeSpan.FromSeconds(6);
        policy.LeftOf(clock, TimeSpan.Zero).ShouldBeInRange(TimeSpan.FromSeconds(25), TimeSpan.FromSeconds(26));
    }

    /// <summary>Rule: slow is what is slower than upstream was. Without it a constant says so, for every node and registry.</summary>
    [Fact]
    public void The_rate_that_counts_as_slow_follows_from_what_upstream_gave()
    {
        var policy = Create();
        policy.WorthOf(Registry, 8_000_000, isGrowing: false).ShouldBe(TimeSpan.FromSeconds(1), "not known yet");
        for (var second = 0; second < 300; second++)
        {
            policy.Rates.AddDirect(Registry, 1_000_000);
            policy.Rates.Settle(TimeSpan.FromSeconds(1));
        }

        policy.WorthOf(Registry, 4_000_000, isGrowing: false).TotalSeconds.ShouldBe(4, 0.1);
    }

    /// <summary>Rule: half a minute after the last wait a pull is another one. Without it a node that once waited in vain never waits again.</summary>
    [Fact]
    public void After_half_a_minute_everything_is_forgotten()
    {
        var policy = Create();
        var clock = policy.ClockOf(Registry, "app");
        clock.Begin();
        _time.Advance(TimeSpan.FromSeconds(5));
        clock.End(TimeSpan.Zero);
        _time.Advance(TimeSpan.FromSeconds(29));
        policy.ClockOf(Registry, "app").ShouldBeSameAs(clock);
        _time.Advance(TimeSpan.FromSeconds(1));
        policy.ClockOf(Registry, "app").Behind.ShouldBe(TimeSpan.Zero);
    }

    /// <summary>Rule: memory is bounded.</summary>
    [Fact]
    public void Whoever_asks_for_many_images_fills_no_memory()
    {
        var policy = Create();
        var waiting = policy.ClockOf(Registry, "waiting");
        waiting.Begin();
        _time.Advance(TimeSpan.FromSeconds(1));
        for (var image = 0; image < 10_000; image++)
        {
            policy.ClockOf(Registry, $"image-{image}");
        }

        policy.Pulls.ShouldBeLessThanOrEqualTo(4096);
        policy.ClockOf(Registry, "waiting").ShouldBeSameAs(waiting);
    }

    private PullPolicy Create(RelayOptions? relay = null) =>
        new(TestOptions.Default with { Relay = relay ?? new RelayOptions() }, _upstream.Health, _time);
}
