using Peili.AgentApi.Arguments;
using Peili.AgentApi.Reports.Coverage;
using Peili.Crds.BuiltIn;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>The nodes and zones that are assumed to be gone.</summary>
internal sealed record Exclusions(IReadOnlyList<string> Nodes, IReadOnlyList<string> Zones)
{
    /// <summary>Reads the options' values, which may be lists with commas. A misspelt name would hide a risk, so it fails.</summary>
    /// <exception cref="UsageException">A node or zone does not exist, or there are too many.</exception>
    public static Exclusions Parse(IEnumerable<string> nodes, IEnumerable<string> zones, IReadOnlyList<Node> cluster)
    {
        var exclusions = new Exclusions(
            Read("--without-node", "node", nodes, [.. cluster.Select(node => node.Name)]),
            Read("--without-zone", "zone", zones, [.. cluster.Select(node => node.Zone).Where(zone => zone.Length > 0)]));
        return exclusions.ToQuery("", []).FixedPart.Length > CopiesQuery.MaxFixedLength
            ? throw new UsageException($"--without-node names too many nodes ({exclusions.Nodes.Count}): name fewer, or use --without-zone")
            : cluster.Count > 0 && cluster.All(exclusions.Contains)
                ? throw new UsageException("--without-node and --without-zone leave no node")
                : exclusions;
    }

    public bool Contains(Node node) => Nodes.Contains(node.Name) || Zones.Contains(node.Zone);

    public CopiesQuery ToQuery(string architecture, IReadOnlyList<string> images) => new(architecture, images, Nodes, Zones);

    private static string[] Read(string option, string what, IEnumerable<string> values, HashSet<string> known) =>
    [
        .. values.SelectMany(value => value.Split(',', StringSplitOptions.TrimEntries)).Distinct(StringComparer.Ordinal).Select(name =>
            known.Contains(name) ? name : throw new UsageException($"{option}: the cluster has no {what} \"{name}\"")),
    ];
}
