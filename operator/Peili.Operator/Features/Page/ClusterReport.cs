using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Common;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Features.Page;

/// <summary>Makes what the page shows of the API server's objects.</summary>
internal static class ClusterReport
{
    public static IReadOnlyList<MirrorReport> Mirrors(ClusterView view) =>
    [
        .. view.Mirrors.OrderBy(mirror => mirror.Metadata.Name, StringComparer.Ordinal).Select(mirror => new MirrorReport(
            mirror.Metadata.Name ?? "",
            mirror.Status?.Conditions ?? [],
            mirror.Status?.Nodes ?? new NodeCounts(),
            mirror.Status?.Flavors ?? [],
            [.. view.DaemonSets.Where(set => Label(set, Node.MirrorLabel) == mirror.Metadata.Name).Select(set => RolloutOf(set, mirror))
                .OrderBy(rollout => rollout.Flavor, StringComparer.Ordinal)],
            mirror.Status?.Outages ?? [])),
    ];

    public static IReadOnlyList<ImageSetReport> ImageSets(ClusterView view) =>
    [
        .. view.ImageSets.OrderBy(set => set.Metadata.Name, StringComparer.Ordinal).Select(set => (set.Metadata.Name, Status: set.Status ?? new ImageSetStatus()))
            .Select(set => new ImageSetReport(set.Name ?? "", set.Status.Size, set.Status.Nodes, set.Status.Images, set.Status.Conditions)),
    ];

    public static IReadOnlyList<NodeReport> Nodes(ClusterView view)
    {
        var zones = view.Nodes.ToDictionary(node => node.Name, node => node.Zone, StringComparer.Ordinal);
        return
        [
            .. view.Statuses.OrderBy(status => status.Metadata.Name, StringComparer.Ordinal)
                .Select(status => NodeOf(status.Metadata.Name ?? "", status.Status ?? new NodeMirrorStatusStatus(), zones)),
        ];
    }

    private static NodeReport NodeOf(string name, NodeMirrorStatusStatus status, Dictionary<string, string> zones)
    {
        var ready = status.Conditions.FirstOrDefault(condition => condition.Type == NodeConditions.Ready);
        return new NodeReport(name, zones.GetValueOrDefault(name, ""), status.Flavor, status.Verdict, ready?.Status ?? "Unknown", ready?.Reason ?? "")
        {
            LacksPeers = status.Conditions.Any(
                condition => condition.Reason is NodeReasons.SomePeersUnreachable or NodeReasons.TcpLimitReached),
        };
    }

    /// <summary>A DaemonSet also counts the nodes that are down, for which its RegistryMirror does not wait.</summary>
    private static RolloutReport RolloutOf(DaemonSet set, RegistryMirror mirror) => new(
        Label(set, Node.FlavorLabel) ?? set.Metadata.Name ?? "",
        set.Status?.DesiredNumberScheduled ?? 0,
        set.Status?.UpdatedNumberScheduled ?? 0,
        set.Status?.NumberAvailable ?? 0,
        set.IsRolledOut || mirror.Status?.Conditions.Any(one => one is { Type: "Progressing", Reason: MirrorReasons.RolledOut }) == true);

    private static string? Label(ApiObject item, string label) => item.Metadata.Labels?.GetValueOrDefault(label);
}
