using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Peili.Operator.Common;

namespace Peili.Operator.Tests.Support;

/// <summary>Counts the reconciles that an operator measures from now on.</summary>
internal sealed class ReconcileCounts : IDisposable
{
    private readonly MeterListener _listener = new();
    private readonly ConcurrentQueue<(string Controller, string Result)> _reconciles = new();

    public ReconcileCounts(OperatorScene scene)
    {
        var meter = scene.Services.GetRequiredService<OperatorMeter>();
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (meter.Has(instrument) && instrument.Name == "peili.operator.reconcile")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<double>((_, _, tags, _) => _reconciles.Enqueue(($"{tags[0].Value}", $"{tags[1].Value}")));
        _listener.Start();
    }

    public int Of(string controller, string result = "ok") => _reconciles.Count(reconcile => reconcile == (controller, result));

    public void Dispose() => _listener.Dispose();
}
