using System.Diagnostics.Metrics;
using Peili.Hosting;
using Peili.Operator.Cluster;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>The instruments of LoadedImages.</summary>
internal sealed class LoadedImageMetrics(ClusterCache cache) : IMetricsSource
{
    public void AddInstruments(Meter meter) =>
        meter.CreateObservableGauge("peili.operator.lost.images", CountLost, "{image}", "Loaded images of which no node has a copy.");

    private long CountLost() =>
        cache.LoadedImages.Items.Values.Count(image => LoadStatusReport.SaysLost(image.Status, image.Metadata.Generation));
}
