using System.Diagnostics.Metrics;
using Peili.Operator.Common;

namespace Peili.Operator.Tests.Rules;

public sealed class OperatorMeterTests
{
    [Fact]
    public async Task The_duration_of_a_reconcile_includes_its_synchronous_work()
    {
        using var meter = new OperatorMeter();
        using var listener = new MeterListener();
        var seconds = 0.0;
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (meter.Has(instrument))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, value, _, _) => seconds = value);
        listener.Start();

        await meter.MeasureAsync("node", () => Task.FromResult(SpinWait.SpinUntil(() => false, TimeSpan.FromMilliseconds(60))));

        seconds.ShouldBeGreaterThan(0.05);
    }
}
