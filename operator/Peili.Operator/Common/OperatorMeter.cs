using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Net;

namespace Peili.Operator.Common;

/// <summary>What is measured while it happens. The meter's scope tells it from that of another operator in the same process.</summary>
internal sealed class OperatorMeter : IDisposable
{
    public const string Name = "Peili.Operator";

    private readonly Histogram<double> _reconciles;
    private readonly Counter<long> _requests;

    public OperatorMeter()
    {
        Meter = new Meter(new MeterOptions(Name) { Scope = this });
        _reconciles = Meter.CreateHistogram(
            "peili.operator.reconcile",
            "s",
            "Duration of reconciles, by controller and result.",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 60] });
        _requests = Meter.CreateCounter<long>("peili.operator.api.requests", "{request}", "Requests to the API server, by method and status code. The code none means no response.");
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

    public void Dispose() => Meter.Dispose();
}
