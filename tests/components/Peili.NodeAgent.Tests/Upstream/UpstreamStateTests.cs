using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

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

    [Fact]
    public void Layers_share_any_recent_probe_unless_their_download_has_broken_off()
    {
        var probe = Request(Image(1), ProbeReuse.AnyRequest, out _);
        Request(Image(2), ProbeReuse.AnyPending, out _).ShouldBeSameAs(probe);
        _state.Record(probe!, s_found);

        Request(Image(2), ProbeReuse.AnyRequest, out _).ShouldBeSameAs(probe);
        Request(Image(2), ProbeReuse.AnyPending, out _).ShouldNotBeSameAs(probe);
    }

    [Fact]
    public void No_pull_shares_the_probe_of_another()
    {
        var first = Request(Image(1), ProbeReuse.None, out _);

        Request(Image(1), ProbeReuse.None, out _).ShouldNotBeSameAs(first);
    }

    [Fact]
    public void Pending_probes_are_bounded()
    {
        var probes = Enumerable.Range(0, UpstreamState.MaxPendingProbes + 1).Select(image => Request(Image(image), default, out _));

        probes.Count(probe => probe is not null).ShouldBe(UpstreamState.MaxPendingProbes);
    }

    /// <summary>Another account may have a higher limit, so its pull waits for its own answer.</summary>
    [Fact]
    public void A_rate_limit_never_shortens_the_wait_of_a_pull()
    {
        Ask(Image(1), s_limited);
        _state.RecordGeneralOutage();

        _state.GeneralOutage.IsCompleted.ShouldBeFalse();
    }

    [Fact]
    public void Neither_the_base_of_the_API_nor_another_image_ends_the_outage_of_one_image()
    {
        Ask(Image(1), s_limited);
        var since = _state.Status.ShouldNotBeNull().Since;
        _time.Advance(TimeSpan.FromSeconds(2));

        Ask(null, s_found);
        Ask(Image(2), s_found);

        _state.Status.ShouldBe(new RegistryStatus("registry.test", IsUp: false, since, "RateLimited", "limited"));
        _state.Condition.IsUp.ShouldBeFalse();
        Ask(Image(1), s_found);
        _state.Status.ShouldBe(new RegistryStatus("registry.test", IsUp: true, since.AddSeconds(2), null, null));
    }

    [Fact]
    public void A_refusal_limits_a_general_outage_and_a_found_image_ends_it()
    {
        Ask(Image(1), HostAnswer.OfStatus(503, "unavailable"));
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
        var lost = new RegistryProbe(new ProbeRequest("registry.test", Image(1)), _state.Now);
        _time.Advance(TimeSpan.FromSeconds(8));
        Ask(Image(1), s_found);
        _time.Advance(TimeSpan.FromSeconds(12));

        _state.Record(lost, s_timeout).ShouldBeFalse();
        _state.Outage.ShouldBeNull();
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

    private RegistryProbe? Request(RegistryPath? path, ProbeReuse reuse, out bool isNew) =>
        _state.Request(new ProbeRequest("registry.test", path), reuse, out isNew);

    private void Ask(RegistryPath? path, HostAnswer answer) => _state.Record(Request(path, ProbeReuse.None, out _)!, answer);
}
