using System.Diagnostics.Metrics;
using Peili.AgentApi;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Tests.Support;

namespace Peili.Operator.Tests.Rules;

/// <summary>Each byte that an agent reports counts once, and after Prometheus has seen the series at zero.</summary>
public sealed class ClusterBytesTests
{
    private readonly LeapingTime _time = new();
    private readonly ClusterBytes _bytes;

    public ClusterBytesTests() => _bytes = new ClusterBytes(_time);

    [Fact]
    public void The_first_report_of_a_new_agent_counts_whole() => Gain(before: null, Report(start: 1, peer: 70)).ShouldBe(70);

    [Fact]
    public void A_new_leader_continues_from_what_the_last_one_has_counted() =>
        Gain(before: null, Report(start: 1, peer: 70, counted: 50)).ShouldBe(20);

    [Fact]
    public void A_reply_that_was_lost_costs_nothing() =>
        Gain(Report(start: 1, peer: 10), Report(start: 1, peer: 70, counted: 50)).ShouldBe(60);

    [Fact]
    public void A_restarted_agent_counts_from_zero_although_it_has_overtaken_its_last_start() =>
        Gain(Report(start: 1, peer: 50), Report(start: 2, peer: 70)).ShouldBe(70);

    [Fact]
    public void A_new_series_shows_zero_twice()
    {
        _bytes.Add(before: null, Report(start: 1, peer: 70));

        new[] { Scrape(), Scrape(), Scrape() }.Select(series => series.Sum()).ShouldBe([0, 0, 70]);
    }

    [Fact]
    public void A_Prometheus_that_comes_late_sees_no_jump()
    {
        _bytes.Add(before: null, Report(start: 1, peer: 70));
        _time.Advance(TimeSpan.FromHours(1));

        Scrape().Sum().ShouldBe(70);
    }

    [Fact]
    public void Registries_beyond_the_limit_share_a_label_and_lose_no_byte()
    {
        var registries = Enumerable.Range(0, 200).Select(number => new RegistryBytes { Host = $"r{number}.test", Peer = 1 });
        _bytes.Add(before: null, new Bytes { Start = 1, Registries = { registries } });
        _time.Advance(TimeSpan.FromHours(1));

        var series = Scrape();

        series.Sum().ShouldBe(200);
        series.Count.ShouldBe(4 * (ClusterBytes.MaxRegistries + 1));
    }

    private static long Gain(Bytes? before, Bytes now) => ByteGains.Between(before, now).ShouldHaveSingleItem().Peer;

    private static Bytes Report(ulong start, long peer, long counted = 0) => new()
    {
        Start = start,
        FromPeers = peer,
        Registries = { new RegistryBytes { Host = "docker.io", Peer = peer } },
        Counted = { counted == 0 ? [] : new[] { new RegistryBytes { Host = "docker.io", Peer = counted } } },
    };

    private List<long> Scrape()
    {
        var values = new List<long>();
        using var meter = new Meter(nameof(ClusterBytesTests));
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter && instrument.Name == "peili.operator.image")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => values.Add(value));
        listener.Start();
        _bytes.AddInstruments(meter);
        listener.RecordObservableInstruments();
        return values;
    }
}
