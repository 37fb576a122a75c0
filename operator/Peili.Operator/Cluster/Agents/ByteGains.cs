using Peili.AgentApi;

namespace Peili.Operator.Cluster.Agents;

/// <summary>Computes what containerd has pulled on a node since the bytes of its agent were counted last.</summary>
internal static class ByteGains
{
    /// <param name="before">The agent's last reply to this leader; null for none.</param>
    /// <param name="now">Its new reply.</param>
    public static IReadOnlyList<RegistryBytes> Between(Bytes? before, Bytes now)
    {
        // The leader's own record comes first, because the agent cannot know whether its last reply has arrived.
        var counted = before?.Start == now.Start ? before.Registries : now.Counted;
        return [.. now.Registries.Select(registry => Subtract(registry, counted.FirstOrDefault(other => other.Host == registry.Host)))];
    }

    /// <summary>Returns the bytes that the node has sent to others meanwhile.</summary>
    public static long UploadedBetween(Bytes? before, Bytes now) => Math.Max(0, now.ToPeers - FindBaseline(before, now).ToPeers);

    /// <summary>For totals. A first reply is from an unknown time, unless nobody has counted any. A new start counts from zero.</summary>
    private static Bytes FindBaseline(Bytes? before, Bytes now)
    {
        if (before is null)
        {
            return now.Counted.Count == 0 ? new Bytes() : now;
        }

        return before.Start == now.Start ? before : new Bytes();
    }

    private static RegistryBytes Subtract(RegistryBytes now, RegistryBytes? before) => before is null ? now : new RegistryBytes
    {
        Host = now.Host,
        Local = Math.Max(0, now.Local - before.Local),
        Peer = Math.Max(0, now.Peer - before.Peer),
        Relay = Math.Max(0, now.Relay - before.Relay),
        Upstream = Math.Max(0, now.Upstream - before.Upstream),
    };
}
