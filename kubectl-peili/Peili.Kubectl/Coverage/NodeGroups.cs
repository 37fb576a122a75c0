using Peili.Crds;
using Peili.Kubectl.Workloads;
using Peili.Operator.Resources;

namespace Peili.Kubectl.Coverage;

/// <summary>Groups the nodes, and finds the groups in which a workload may start.</summary>
internal sealed class NodeGroups
{
    private static readonly string[] s_architectures = ["amd64", "arm64"];

    private readonly Dictionary<string, IReadOnlyList<NodeGroup>> _fitting = new(StringComparer.Ordinal);

    public NodeGroups(IEnumerable<Node> nodes, IEnumerable<RegistryMirror> mirrors, IEnumerable<NodeMirrorStatus> statuses)
    {
        var specs = mirrors.ToDictionary(mirror => mirror.Metadata.Name ?? "", mirror => mirror.Spec, StringComparer.Ordinal);
        var states = statuses.ToDictionary(status => status.Metadata.Name ?? "", status => status.Status, StringComparer.Ordinal);
        All =
        [
            .. from node in nodes
               let whyNot = FindObstacle(specs.GetValueOrDefault(node.Mirror ?? ""), states.GetValueOrDefault(node.Name))
               let pool = whyNot is null ? new AgentPool(node.Mirror!, node.Flavor ?? "") : null
               let system = node.Status?.NodeInfo?.OperatingSystem is { Length: > 0 } named ? named : "linux"
               group node by (system, node.Architecture, pool, whyNot) into alike
               select new NodeGroup(alike.Key.system, alike.Key.Architecture, alike.Key.pool, alike.Key.whyNot, [.. alike]),
        ];
    }

    public IReadOnlyList<NodeGroup> All { get; }

    /// <summary>Returns the groups with only the nodes that fit. Thousands of workloads share a few placements.</summary>
    public IReadOnlyList<NodeGroup> FindFitting(Placement placement)
    {
        var key = placement.ToKey();
        return _fitting.TryGetValue(key, out var groups) ? groups : _fitting[key] =
        [
            .. All.Select(group => group with { Nodes = [.. group.Nodes.Where(placement.Fits)] }).Where(group => group.Nodes.Count > 0),
        ];
    }

    /// <summary>Returns groups for a workload that no node fits now, as in a pool at size zero: like the others, on its platform.</summary>
    public IReadOnlyList<NodeGroup> Assume(Placement placement)
    {
        var mirroring = All.Where(group => group.Pool is not null).ToList();
        var fitting = mirroring.FindAll(group => placement.FitsLinux(group.Architecture));
        var groups = fitting.Count > 0 ? fitting
            : s_architectures.FirstOrDefault(placement.FitsLinux) is not { } architecture ? []
            : mirroring.Count > 0 ? mirroring.ConvertAll(group => group with { Architecture = architecture })
            : [new NodeGroup("linux", architecture, null, "no node mirrors", [])];
        return [.. groups.Select(group => group with { Nodes = [] })];
    }

    /// <summary>An agent that is only restarting or not checked yet is no obstacle.</summary>
    private static string? FindObstacle(RegistryMirrorSpec? mirror, NodeMirrorStatusStatus? status) => (mirror, status) switch
    {
        (_, { Verdict: Verdict.Unsupported }) => "unsupported",
        (null, _) => "no RegistryMirror",
        ({ Mode: MirrorMode.Inspect }, _) => "mode Inspect",
        (_, null) => null,
        _ => status.Findings.FirstOrDefault(finding => finding.Severity == FindingSeverity.Error)?.Reason
            ?? (status.Registries.Any(registry => registry.State == RegistryState.NotMirrored) ? "hosts files not written" : null)
            ?? status.Conditions.FirstOrDefault(condition => condition is { Type: "PeersReachable", Reason: "NoPeers" })?.Reason,
    };
}
