namespace Peili.Crds;

/// <summary>The periods by which <see cref="ByteCounters"/> lag. The operator follows them, and the plugin reports them.</summary>
public static class CounterLag
{
    /// <summary>Up to this many nodes, the operator reads an agent's counters within seconds of a pull.</summary>
    public const int SmallCluster = 100;

    private static readonly TimeSpan s_smallClusterDelay = TimeSpan.FromSeconds(5);

    /// <summary>Returns the time between two readings of an agent: a minute, or as long as ten readings a second take.</summary>
    public static TimeSpan ReadPeriod(int nodes) => TimeSpan.FromSeconds(Math.Max(60, nodes / 10));

    /// <summary>Returns the time between two writes of a node's counters. They cost the cluster one write a second at most.</summary>
    public static TimeSpan WritePeriod(int nodes) => TimeSpan.FromSeconds(Math.Clamp(nodes, 10, 3600));

    /// <summary>Returns the age that the counters in a NodeMirrorStatus can reach while the operator and the agent run.</summary>
    public static TimeSpan MaxAge(int nodes) => WritePeriod(nodes) + (nodes <= SmallCluster ? s_smallClusterDelay : ReadPeriod(nodes));
}
