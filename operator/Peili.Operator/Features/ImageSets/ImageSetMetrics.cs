using System.Diagnostics.Metrics;
using Peili.Crds;
using Peili.Hosting;
using Peili.Operator.Cluster;

namespace Peili.Operator.Features.ImageSets;

/// <summary>The instruments of ImageSets.</summary>
internal sealed class ImageSetMetrics(ClusterCache cache) : IMetricsSource
{
    public void AddInstruments(Meter meter) => meter.CreateObservableGauge(
        "peili.operator.image.set.nodes", CountNodes, "{node}", "Nodes of each ImageSet: wanted, ready, pulling, failed and unavailable.");

    private static Measurement<long> Measure(ImageSet set, string state, int nodes) =>
        new(nodes, new("image_set", set.Key.Name), new("state", state));

    private IEnumerable<Measurement<long>> CountNodes()
    {
        foreach (var set in cache.ImageSets.Items.Values)
        {
            if (set.Status?.Nodes is { } nodes)
            {
                yield return Measure(set, "wanted", nodes.Wanted);
                yield return Measure(set, "ready", nodes.Ready);
                yield return Measure(set, "pulling", nodes.Pulling);
                yield return Measure(set, "failed", nodes.Failed);
                yield return Measure(set, "unavailable", nodes.Unavailable);
            }
        }
    }
}
