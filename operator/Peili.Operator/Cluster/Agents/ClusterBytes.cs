using System.Diagnostics.Metrics;
using Peili.AgentApi;
using Peili.Hosting;

namespace Peili.Operator.Cluster.Agents;

/// <summary>
/// The counters of the bytes that all nodes have pulled and sent. The agents' own counters miss whatever precedes their first scrape,
/// which is most of what a new node pulls. Thread-safe.
/// </summary>
internal sealed class ClusterBytes(TimeProvider time) : IMetricsSource
{
    public const int MaxRegistries = 50;

    /// <summary>The label of the registries beyond <see cref="MaxRegistries"/>, as agents have it.</summary>
    private const string OtherRegistries = "other";

    /// <summary>PromQL ignores the first value of a series, so a new one shows 0 in this many scrapes: one for each of a pair.</summary>
    private const int ScrapesAtZero = 2;

    /// <summary>A Prometheus that comes later must not take all earlier bytes for those of its first minute.</summary>
    private static readonly TimeSpan s_maxTimeAtZero = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Series> _registries = new(StringComparer.Ordinal);
    private long? _uploaded;

    public void AddInstruments(Meter meter)
    {
        meter.CreateObservableCounter(
            "peili.operator.image", ScrapeRegistries, "By", "Bytes that containerd pulled on all nodes, by registry and source.");
        meter.CreateObservableCounter(
            "peili.operator.pulled", ScrapeSources, "By", "Bytes that containerd got from the agents of all nodes, by source.");
        meter.CreateObservableCounter(
            "peili.operator.uploaded", ScrapeUploaded, "By", "Bytes that the agents of all nodes sent to other nodes.");
    }

    /// <summary>Adds what is new in an agent's reply.</summary>
    /// <param name="before">The agent's last reply to this leader; null for none.</param>
    /// <param name="now">Its new reply.</param>
    public void Add(Bytes? before, Bytes now)
    {
        lock (_lock)
        {
            _uploaded = (_uploaded ?? 0) + ByteGains.UploadedBetween(before, now);
            foreach (var gain in ByteGains.Between(before, now))
            {
                var total = SeriesOf(gain.Host).Total;
                total.Local += gain.Local;
                total.Peer += gain.Peer;
                total.Relay += gain.Relay;
                total.Upstream += gain.Upstream;
            }
        }
    }

    private static Measurement<long> Measure(long bytes, string source) => new(bytes, new KeyValuePair<string, object?>("source", source));

    private static Measurement<long> Measure(long bytes, string registry, string source) =>
        new(bytes, new("registry", registry), new("source", source));

    private Series SeriesOf(string registry)
    {
        var label = _registries.ContainsKey(registry) || _registries.Count < MaxRegistries ? registry : OtherRegistries;
        if (!_registries.TryGetValue(label, out var series))
        {
            series = new Series(time.GetTimestamp());
            _registries[label] = series;
        }

        return series;
    }

    private List<Measurement<long>> ScrapeRegistries()
    {
        var measurements = new List<Measurement<long>>();
        lock (_lock)
        {
            foreach (var (registry, series) in _registries)
            {
                series.Scrapes++;
                var isNew = series.Scrapes <= ScrapesAtZero && time.GetElapsedTime(series.CreatedAt) < s_maxTimeAtZero;
                var bytes = isNew ? new RegistryBytes() : series.Total;
                measurements.Add(Measure(bytes.Local, registry, "local"));
                measurements.Add(Measure(bytes.Peer, registry, "peer"));
                measurements.Add(Measure(bytes.Relay, registry, "relay"));
                measurements.Add(Measure(bytes.Upstream, registry, "none"));
            }
        }

        return measurements;
    }

    private Measurement<long>[] ScrapeSources()
    {
        lock (_lock)
        {
            var totals = _registries.Values.Select(series => series.Total).ToList();
            return totals.Count == 0 ? [] :
            [
                Measure(totals.Sum(bytes => bytes.Local), "local"),
                Measure(totals.Sum(bytes => bytes.Peer), "peer"),
                Measure(totals.Sum(bytes => bytes.Relay), "relay"),
            ];
        }
    }

    private Measurement<long>[] ScrapeUploaded()
    {
        lock (_lock)
        {
            return _uploaded is { } bytes ? [new Measurement<long>(bytes)] : [];
        }
    }

    private sealed class Series(long createdAt)
    {
        public long CreatedAt => createdAt;

        public long Scrapes { get; set; }

        public RegistryBytes Total { get; } = new();
    }
}
