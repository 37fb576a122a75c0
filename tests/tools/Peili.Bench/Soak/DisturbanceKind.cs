namespace Peili.Bench.Soak;

/// <summary>The parts that the soak breaks.</summary>
internal enum DisturbanceKind
{
    Agent,
    Containerd,
    Partition,
    Upstream,
}
