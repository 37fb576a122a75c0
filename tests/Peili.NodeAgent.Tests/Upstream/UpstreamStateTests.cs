using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Tests.Upstream;

/// <summary>The decision whether a request needs a probe, on virtual time.</summary>
public sealed class UpstreamStateTests
{
    private static readonly HostAnswer s_found = HostAnswer.OfStatus(200, "found");
    private static readonly HostAnswer s_refused = HostAnswer.OfStatus(401, "refused");
    private static readonly HostAnswer s_limited = HostAnswer.OfStatus(429, "limited");
    private static readonly HostAnswer s_timeout = new(HostOutcome.Timeout, "silent");

    private readonly FakeTimeProvider _time = new();
    private readonly UpstreamState _state;

    public UpstreamStateTests() => _state = new UpstreamState("registry.test", _time);

    /// <summary>Refused pulls may take one probe early, so the total is one higher with them.</summary>
    [Theory]
    [InlineData(1, 0.0, 1)]
    [InlineData(2, 0.0, 1)]
    [InlineData(3, 0.3, 2)]
    [InlineData(4, 1.0, 2)]
    public void A_healthy_registry_gets_one_probe_in_five_seconds(int seed, double refusedShare, int burst)
    {
        var random = new Random(seed);
        var probes = 0;
        for (var pull = 0; pull < 2000; pull++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(random.Next(600)));
            probes += Ask(Image(random.Next(50)), s_found, isSuspect: random.NextDouble() < refusedShare) ? 1 : 0;
            probes.ShouldBeLessThanOrEqualTo((int)(_state.Now.TotalSeconds / 5) + burst);
        }

        probes.ShouldBeGreaterThan((int)(_state.Now.TotalSeconds / 6));
    }

    [Fact]
    public void A_pull_that_failed_at_the_registry_gets_a_probe_within_the_interval()
    {
        Ask(Image(1), s_found);
        _time.Advance(TimeSpan.FromMilliseconds(100));

        Ask(Image(2), s_limited).ShouldBeFalse();
        Ask(Image(2), s_limited, isSuspect: true).ShouldBeTrue();
        _state.Outage.ShouldNotBeNull().Failure.ShouldBe(s_limited);
    }

    [Fact]
    public void A_pull_that_failed_just_after_its_own_probe_gets_one_more()
    {
        Ask(Image(1), s_found);
        _time.Advance(TimeSpan.FromMilliseconds(100));

        Ask(Image(1), s_limited, isSuspect: true).ShouldBeTrue();
        Ask(Image(1), s_limited, isSuspect: true).ShouldBeFalse();
    }

    [Fact]
    public void Layers_share_the_probe_before_a_download_but_not_that_of_the_resolution()
    {
        Ask(Image(1), s_found);
        var probe = _state.RequestExtra(Image(1), mayReuse: true, out var isNew);
        _state.Record(probe, s_found);

        isNew.ShouldBeTrue();
        _state.RequestExtra(Image(2), mayReuse: true, out _).ShouldBeSameAs(probe);
        _time.Advance(2 * ProbeTiming.ResultLifetime);
        _state.RequestExtra(Image(2), mayReuse: true, out _).ShouldNotBeSameAs(probe);
    }

    [Fact]
    public void Probes_before_downloads_do_not_use_up_the_early_probe()
    {
        Ask(Image(1), s_found);
        for (var download = 0; download < 3; download++)
        {
            var probe = _state.RequestExtra(Image(1), mayReuse: false, out var isNew);
            isNew.ShouldBeTrue();
            _state.RequestExtra(Image(2), mayReuse: false, out _).ShouldBeSameAs(probe);
            _state.Record(probe, s_found);
            _state.RecordRegistryAnswer(probe);
        }

        Ask(Image(2), s_limited, isSuspect: true).ShouldBeTrue();
    }

    [Fact]
    public void Neither_repeated_refusals_nor_a_recovery_use_up_the_early_probe()
    {
        Ask(Image(1), s_limited);
        _time.Advance(TimeSpan.FromSeconds(2));
        var probes = Enumerable.Range(1, 3).Select(image => _state.Request(Image(image), isSuspect: false, mayShare: true, out _)!)
            .ToList();
        foreach (var probe in probes)
        {
            _state.Record(probe, probe == probes[2] ? s_refused : s_found);
            _state.RecordRegistryAnswer(probe);
        }

        _time.Advance(TimeSpan.FromSeconds(2));

        Ask(Image(3), s_refused, isSuspect: true).ShouldBeFalse();
        Ask(Image(4), s_limited, isSuspect: true).ShouldBeTrue();
    }

    [Fact]
    public void Pulls_that_start_together_share_a_probe()
    {
        var first = _state.Request(Image(1), isSuspect: false, mayShare: true, out _);

        _state.Request(Image(2), isSuspect: false, mayShare: true, out var isNew).ShouldBeSameAs(first);
        isNew.ShouldBeFalse();
    }

    [Fact]
    public void Neither_the_base_of_the_API_nor_another_image_ends_the_outage_of_one_image()
    {
        Ask(Image(1), s_limited);
        var since = _state.Status.ShouldNotBeNull().Since;
        _time.Advance(TimeSpan.FromSeconds(2));

        Ask(null, s_found).ShouldBeTrue();
        Ask(Image(2), s_found).ShouldBeTrue();

        _state.Status.ShouldBe(new RegistryStatus("registry.test", IsUp: false, since, "RateLimited", "limited"));
        _state.IsRecentlyUp(out _).ShouldBeFalse();
        Ask(Image(1), s_found).ShouldBeTrue();
        _state.Status.ShouldBe(new RegistryStatus("registry.test", IsUp: true, since.AddSeconds(2), null, null));
    }

    [Fact]
    public void A_refusal_limits_a_general_outage_and_a_found_image_ends_it()
    {
        Ask(Image(1), s_limited);
        _state.RecordGeneralOutage();
        _state.GeneralOutage.IsCompleted.ShouldBeTrue();

        Ask(Image(2), s_refused);
        _state.Outage.ShouldNotBeNull().IsGeneral.ShouldBeFalse();
        _state.GeneralOutage.IsCompleted.ShouldBeFalse();

        _state.RecordGeneralOutage();
        Ask(Image(3), s_found);
        _state.Outage.ShouldBeNull();
    }

    [Fact]
    public void A_probe_that_times_out_after_the_recovery_starts_no_outage()
    {
        var lost = new RegistryProbe(Image(1), _state.Now);
        _time.Advance(TimeSpan.FromSeconds(8));
        Ask(Image(1), s_found);
        _time.Advance(TimeSpan.FromSeconds(12));

        _state.Record(lost, s_timeout).ShouldBeFalse();
        _state.Outage.ShouldBeNull();
    }

    /// <summary>A node whose first name server is dead reaches every registry after 5 s.</summary>
    [Fact]
    public void A_registry_that_is_known_to_be_slow_gets_more_time()
    {
        _state.Silence.ShouldBe(TimeSpan.FromSeconds(3));
        var slow = new RegistryProbe(Image(1), _state.Now);
        _time.Advance(TimeSpan.FromSeconds(5));

        _state.Record(slow, s_found);

        _state.Silence.ShouldBe(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public void A_pull_waits_longer_in_an_outage_whose_last_result_is_old()
    {
        Ask(Image(1), s_limited);
        _time.Advance(TimeSpan.FromSeconds(5));
        _state.Patience.ShouldBe(TimeSpan.FromSeconds(1));

        _time.Advance(TimeSpan.FromSeconds(5));
        _state.Patience.ShouldBe(TimeSpan.FromSeconds(3));
    }

    private static RegistryPath Image(int number) => new($"team/app{number}", ContentKind.Manifest, new RegistryReference(null, "1"));

    /// <summary>Returns true if the request caused a probe, which gets <paramref name="answer"/> at once.</summary>
    private bool Ask(RegistryPath? path, HostAnswer answer, bool isSuspect = false)
    {
        if (_state.Request(path, isSuspect, mayShare: true, out var isNew) is not { } probe || !isNew)
        {
            return false;
        }

        _state.Record(probe, answer);
        if (!answer.IsOutage)
        {
            _state.RecordRegistryAnswer(probe);
        }

        return true;
    }
}
