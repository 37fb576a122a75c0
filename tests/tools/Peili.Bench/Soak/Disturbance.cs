using Peili.LocalCluster;

namespace Peili.Bench.Soak;

/// <summary>A fault that the soak has injected.</summary>
/// <param name="Kind">What went wrong.</param>
/// <param name="Nodes">The faulty node, or one side of a partition.</param>
internal sealed record Disturbance(DisturbanceKind Kind, IReadOnlyList<ClusterNode> Nodes)
{
    private long _endTicks = long.MaxValue;

    /// <summary>The time of its start since the start of the soak.</summary>
    public TimeSpan Start { get; set; }

    /// <summary>The time of its end since the start of the soak; the maximum while it lasts.</summary>
    public TimeSpan End
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _endTicks));
        set => Volatile.Write(ref _endTicks, value.Ticks);
    }

    /// <summary>Returns true if it keeps a node from getting blobs from another one.</summary>
    public bool Separates(ClusterNode holder, ClusterNode puller) => Kind switch
    {
        DisturbanceKind.Partition => Nodes.Contains(holder) != Nodes.Contains(puller),
        DisturbanceKind.DamagedLayers or DisturbanceKind.UnreadableBlobs => Nodes.Contains(holder),
        DisturbanceKind.UnreadableHosts => Nodes.Contains(puller),
        DisturbanceKind.ReadOnlyHosts or DisturbanceKind.LostHostsBackup or DisturbanceKind.UnreadLog => false,
        _ => Nodes.Contains(holder) || Nodes.Contains(puller),
    };
}
