using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Net;
using Peili.AgentApi;

namespace Peili.Operator.Common;

/// <summary>What is measured while it happens. The meter's scope tells it from that of another operator in the same process.</summary>
internal sealed class OperatorMeter : IDisposable
{
    public const string Name = "Peili.Operator";

    private readonly Histogram<double> _reconciles;
    private readonly Counter<long> _requests;
    private readonly Counter<long> _pulled;
    private readonly Counter<long> _uploaded;

    public OperatorMeter()
    {
        Meter = new Meter(new MeterOptions(Name) { Scope = this });
        _reconciles = Meter.CreateHistogram(
            "peili.operator.reconcile",
            "s",
            "Duration of reconciles, by controller and result.",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 60] });
        _requests = Meter.CreateCounter<long>("peili.operator.api.requests", "{request}", "Requests to the API server, by method and status code. The code none means no response.");
        _pulled = Meter.CreateCounter<long>("peili.operator.pulled", "By", "Bytes that containerd got from the agents of all nodes, by source.");
        _uploaded = Meter.CreateCounter<long>("peili.operator.uploaded", "By", "Bytes that the agents of all nodes sent to other nodes.");
    }

    public Meter Meter { get; }

    /// <summary>Whether an instrument is of this operator.</summary>
    public bool Has(Instrument instrument) => ReferenceEquals(instrument.Meter.Scope, this);

    /// <summary>Runs a reconcile and records its duration, including the work before its first await.</summary>
    public async Task<T> MeasureAsync<T>(string controller, Func<Task<T>> reconcile)
    {
        var (start, result) = (Stopwatch.GetTimestamp(), "error");
        try
        {
            var value = await reconcile();
            result = "ok";
            return value;
        }
        finally
        {
            _reconciles.Record(Stopwatch.GetElapsedTime(start).TotalSeconds, new("controller", controller), new("result", result));
        }
    }

    public void CountRequest(HttpMethod method, HttpStatusCode? code) =>
        _requests.Add(1, new("method", method.Method), new("code", ((int?)code)?.ToString(CultureInfo.InvariantCulture) ?? "none"));

    /// <summary>Adds what an agent transferred between two answers. What it had before the first one is from an unknown time.</summary>
    public void CountBytes(Bytes? before, Bytes now)
    {
        // An agent that was restarted counts from zero.
        before = before is null ? now : before.FromPeers > now.FromPeers || before.FromLocal > now.FromLocal || before.ToPeers > now.ToPeers ? new Bytes() : before;
        var relayed = Math.Max(0, now.FromRelay - before.FromRelay);
        _pulled.Add(Math.Max(0, now.FromPeers - before.FromPeers - relayed), new KeyValuePair<string, object?>("source", "peer"));
        _pulled.Add(relayed, new KeyValuePair<string, object?>("source", "relay"));
        _pulled.Add(now.FromLocal - before.FromLocal, new KeyValuePair<string, object?>("source", "local"));
        _uploaded.Add(now.ToPeers - before.ToPeers);
    }

    public void Dispose() => Meter.Dispose();
}
