using Peili.LocalCluster;

namespace Peili.Bench.Soak;

/// <summary>A fault that the soak has injected.</summary>
/// <param name="Kind">The part that failed.</param>
/// <param name="Nodes">The node of the agent or containerd, or one side of a partition.</param>
internal sealed record Disturbance(DisturbanceKind Kind, IReadOnlyList<ClusterNode> Nodes)
{
    private long _endTicks = long.MaxValue;

    /// <summary>The time of its end since the start of the soak; the maximum while it lasts.</summary>
    public TimeSpan End
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _endTicks));
        set => Volatile.Write(ref _endTicks, value.Ticks);
    }

    /// <summary>Returns true if it keeps a node from getting blobs from another one.</summary>
    public bool Separates(ClusterNode one, ClusterNode other) =>
        Kind == DisturbanceKind.Partition ? Nodes.Contains(one) != Nodes.Contains(other) : Nodes.Contains(one) || Nodes.Contains(other);
}
