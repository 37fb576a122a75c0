using Peili.Kubernetes.Models;

namespace Peili.Kubernetes.Events;

/// <summary>An event and its repetitions.</summary>
internal sealed class RecordedSeries(ClusterEvent first)
{
    public ClusterEvent First => first;

    public int Count { get; set; } = 1;

    /// <summary>The count that needs no further write; 0 until the event is created.</summary>
    public int Written { get; set; }

    public DateTimeOffset LastSeen { get; set; } = first.EventTime!.Value;
}
