using System.Globalization;

namespace Peili.Crds;

/// <summary>
/// A sum of agents' <see cref="ByteCounters"/>. The operator stores the sum of the agents that have ended in a ConfigMap, and readers add
/// the statuses of those that run.
/// </summary>
/// <param name="Since">The start of the earliest of these agents; null if there is none.</param>
/// <param name="FromPeers">Bytes from other nodes.</param>
/// <param name="FromRelay">Those of them that came from nodes that were still downloading.</param>
/// <param name="FromLocal">Bytes from the nodes' own stores.</param>
/// <param name="FromUpstream">Bytes from registries.</param>
public sealed record SavingsTotal(DateTimeOffset? Since, long FromPeers, long FromRelay, long FromLocal, long FromUpstream)
{
    /// <summary>The ConfigMap, in the operator's namespace.</summary>
    public const string ConfigMapName = "peili-savings";

    /// <summary>The key of the stored sum in it.</summary>
    public const string Key = "ended";

    /// <summary>The sum of no agents.</summary>
    public static SavingsTotal None { get; } = new(null, 0, 0, 0, 0);

    /// <summary>Reads the result of <see cref="ToLine"/>. Returns <see cref="None"/> for any other text.</summary>
    public static SavingsTotal Parse(string? line) =>
        line?.Trim().Split(' ') is [var since, var peers, var relay, var local, var upstream]
        && DateTimeOffset.TryParseExact(since, "O", CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind, out var start)
        && (ParseCount(peers), ParseCount(relay), ParseCount(local), ParseCount(upstream))
            is ({ } fromPeers, { } fromRelay, { } fromLocal, { } fromUpstream)
            ? new SavingsTotal(start, fromPeers, fromRelay, fromLocal, fromUpstream)
            : None;

    /// <summary>Returns the sum with the counters of these nodes' agents.</summary>
    public SavingsTotal Add(IEnumerable<NodeMirrorStatus> nodes) => nodes.Aggregate(this, (sum, node) => sum.Add(node.Status));

    /// <summary>Returns the stored form, which needs a <see cref="Since"/>.</summary>
    public string ToLine() => string.Create(CultureInfo.InvariantCulture, $"{Since:O} {FromPeers} {FromRelay} {FromLocal} {FromUpstream}");

    private static long? ParseCount(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : null;

    private SavingsTotal Add(NodeMirrorStatusStatus? status)
    {
        if (status?.Bytes is not { } bytes)
        {
            return this;
        }

        var start = bytes.Since ?? status.Agent?.Since;
        return new SavingsTotal(
            Since is null || start < Since ? start : Since,
            FromPeers + bytes.FromPeers,
            FromRelay + bytes.FromRelay,
            FromLocal + bytes.FromLocal,
            FromUpstream + (bytes.FromUpstream ?? 0));
    }
}
