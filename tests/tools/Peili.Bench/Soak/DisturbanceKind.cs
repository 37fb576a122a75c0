namespace Peili.Bench.Soak;

/// <summary>The faults that the soak injects.</summary>
internal enum DisturbanceKind
{
    Agent,
    Containerd,
    Partition,
    Upstream,

    /// <summary>The agent is killed, and its files are empty when it starts again.</summary>
    PowerLoss,
    DamagedLayers,
    UnreadableBlobs,
    UnreadableHosts,
    ReadOnlyHosts,
    LostHostsBackup,
    DescriptorShortage,
    UnreadLog,
}
