using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;

namespace Peili.NodeAgent.Tests.Pulls;

/// <summary>The promise on virtual time: a faulty peer costs at most 1.2 times plus 2 s, and a live origin is waited for.</summary>
public sealed class FetchPolicyTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly FetchPolicy _policy = new(new RelayOptions());
    private readonly Pull _pull;

    public FetchPolicyTests() => _pull = new Pull(ContentRequest.Parse("registry.test/app:1")!, isRetry: false, _time);

    private PullState Up => _pull.Measure(UpstreamCondition.Up);

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    [InlineData(200)]
    public void Silent_peers_cost_all_layers_of_a_pull_two_seconds_together(int layers)
    {
        for (var layer = 0; layer < layers; layer++)
        {
            while (_policy.EndSearch(Up, isRelay: true, TimeSpan.Zero) is null)
            {
                Pass(_policy.ResponseTimeout(Up, isRelay: true), since => _pull.AddDelay(since));
            }
        }

        Up.Elapsed.TotalSeconds.ShouldBeInRange(1.5, 2.05);
    }

    /// <summary>The holder sends as fast as upstream until it turns slow. Upstream sends the rest once the policy leaves it.</summary>
    [Theory]
    [InlineData(40e6, 0, 1e5)]
    [InlineData(40e6, 0, 1e6)]
    [InlineData(40e6, 0.5, 1e5)]
    [InlineData(40e6, 0, 12e6)]
    [InlineData(4e9, 0, 15e6)]
    [InlineData(4e9, 0, 18e6)]
    [InlineData(4e9, 0.9, 1e4)]
    public void A_slow_holder_costs_at_most_a_fifth_plus_two_seconds(double size, double slowFrom, double slowRate)
    {
        const double upstreamRate = 20e6;
        var received = 0.0;
        while (received < size && !_policy.ShouldLeave(Up, isRelay: false))
        {
            var bytes = (received < slowFrom * size ? upstreamRate : slowRate) * TransferTiming.Tick.TotalSeconds;
            var credit = _policy.EstimateUpstreamTime(Up with { UpstreamRate = upstreamRate }, (long)bytes, isRelay: false);
            Pass(TransferTiming.Tick, since => _pull.AddDelay(since, credit));
            received += bytes;
        }

        var seconds = Up.Elapsed.TotalSeconds + (Math.Max(0, size - received) / upstreamRate);
        seconds.ShouldBeLessThanOrEqualTo((1.2 * size / upstreamRate) + 2);
        received.ShouldBeGreaterThan(slowFrom * size);
    }

    [Fact]
    public void Concurrent_layers_lose_the_same_second_once()
    {
        var since = _time.GetTimestamp();
        _time.Advance(TimeSpan.FromSeconds(1));

        _pull.AddDelay(since);
        _pull.AddDelay(since);

        Up.Delay.ShouldBe(TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void Bytes_from_upstream_do_not_pay_back_lost_time()
    {
        Pass(TimeSpan.FromSeconds(1), since => _pull.AddDelay(since));

        _pull.AddBytes(TransferSource.None, 100_000_000);

        Up.Delay.ShouldBe(TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void A_slow_holder_is_kept_while_upstream_is_down()
    {
        Pass(TimeSpan.FromMinutes(1), since => _pull.AddDelay(since));
        var down = _pull.Measure(UpstreamCondition.Down);

        _policy.ShouldLeave(Up, isRelay: false).ShouldBeTrue();
        _policy.ShouldLeave(down, isRelay: false).ShouldBeFalse();
        _policy.EndSearch(down, isRelay: false, TimeSpan.FromSeconds(5)).ShouldBeNull();
    }

    /// <summary>Behind 2 Mbit/s, the first mebibyte of three layers takes 13 s.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1.2)]
    [InlineData(2)]
    [InlineData(60)]
    public void A_live_origin_is_waited_for_with_any_relay_wait(double option)
    {
        var policy = new FetchPolicy(new RelayOptions { Wait = TimeSpan.FromSeconds(option) });

        while (policy.EndSearch(Up, isRelay: true, TimeSpan.Zero) is null
            && FetchPolicy.NextWait(Up, TransferTiming.MaxSilence) is { Ticks: > 0 } wait)
        {
            Pass(wait, _pull.AddWait);
        }

        Up.Elapsed.TotalSeconds.ShouldBe(120.5, 0.001);
        Up.Delay.ShouldBe(TimeSpan.Zero);
    }

    [Theory]
    [InlineData(0, 2)]
    [InlineData(2, 2)]
    [InlineData(10, 10)]
    [InlineData(60, 20)]
    public void Relay_wait_bounds_the_search_without_a_sign_of_life(int option, int seconds)
    {
        var policy = new FetchPolicy(new RelayOptions { Wait = TimeSpan.FromSeconds(option) });

        policy.EndSearch(Up, isRelay: true, TimeSpan.FromSeconds(seconds)).ShouldBeNull();
        policy.EndSearch(Up, isRelay: true, TimeSpan.FromSeconds(seconds + 0.1)).ShouldBe(UpstreamReason.PeerFailed);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1e6, 8)]
    [InlineData(1e9, 0.25)]
    public void The_rate_that_counts_as_slow_follows_upstream(double upstreamRate, double seconds) =>
        _policy.EstimateUpstreamTime(Up with { UpstreamRate = upstreamRate }, 8_000_000, isRelay: false).TotalSeconds.ShouldBe(seconds);

    [Theory]
    [InlineData(0, false)]
    [InlineData(250e3, false)]
    [InlineData(20e6, true)]
    public void An_origin_is_too_slow_only_for_a_node_that_has_measured_much_more(double upstreamRate, bool expected) =>
        _policy.IsOriginTooSlow(Up with { UpstreamRate = upstreamRate }, rate: 80e3, downloads: 3, pullRate: 80e3, remaining: 50_000_000)
            .ShouldBe(expected);

    [Fact]
    public void A_blob_that_waits_for_its_turn_at_a_fast_origin_stays_there() =>
        _policy.IsOriginTooSlow(Up with { UpstreamRate = 20e6 }, rate: 0, downloads: 3, pullRate: 10e6, remaining: 50_000_000)
            .ShouldBeFalse();

    [Theory]
    [InlineData(false, true, 1, true)]
    [InlineData(true, false, 1, true)]
    [InlineData(true, true, 9, false)]
    [InlineData(true, true, 11, true)]
    public void In_an_outage_a_slow_holder_in_another_zone_is_left_late(bool isDown, bool isInOtherZone, int lost, bool expected)
    {
        Pass(TimeSpan.FromSeconds(lost), since => _pull.AddDelay(since));
        var state = _pull.Measure(isDown ? UpstreamCondition.Down : UpstreamCondition.Up);

        _policy.ShouldSwitch(state, isRelay: false, state.Delay, isInOtherZone).ShouldBe(expected);
    }

    private void Pass(TimeSpan duration, Action<long> account)
    {
        var since = _time.GetTimestamp();
        _time.Advance(duration);
        account(since);
    }
}
