using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubectl.Status.Nodes;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Groups the nodes, and finds the groups in which a workload may start.</summary>
internal sealed class NodeGroups
{
    private static readonly string[] s_architectures = ["amd64", "arm64"];

    private readonly Dictionary<string, IReadOnlyList<NodeGroup>> _fitting = new(StringComparer.Ordinal);

    public NodeGroups(
        IReadOnlyList<Node> nodes, IEnumerable<RegistryMirror> mirrors, IEnumerable<NodeMirrorStatus> statuses, IEnumerable<Pod> agents)
    {
        var pods = agents.ToLookup(pod => pod.Spec?.NodeName ?? "", StringComparer.Ordinal);
        var specs = mirrors.ToDictionary(mirror => mirror.Metadata.Name ?? "", mirror => mirror.Spec, StringComparer.Ordinal);
        var states = statuses.ToDictionary(status => status.Metadata.Name ?? "", status => status.Status, StringComparer.Ordinal);
        var fullDisks = nodes.Where(node => HasFullDisk(states.GetValueOrDefault(node.Name)))
            .ToLookup(node => node.Architecture, node => node.Name, StringComparer.Ordinal);
        var leaving = nodes.Where(node => node.IsLeaving).Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        All =
        [
            .. from node in nodes
               let spec = specs.GetValueOrDefault(node.Mirror ?? "")
               let status = states.GetValueOrDefault(node.Name)
               let health = spec is null ? AgentHealth.Serving : HealthOf(node, pods[node.Name], status)
               let whyNot = FindObstacle(spec, status, health)
               let agentSet = whyNot is null ? new AgentSet(node.Mirror!, node.FlavorVariant ?? "") : null
               let system = node.Status?.NodeInfo?.OperatingSystem is { Length: > 0 } named ? named : "linux"
               let isInspected = agentSet is not null && spec!.Mode == MirrorMode.Inspect
               group node by (system, node.Architecture, agentSet, whyNot, health, isInspected) into alike
               select new NodeGroup(alike.Key.system, alike.Key.Architecture, alike.Key.agentSet, alike.Key.whyNot, [.. alike])
               {
                   Health = alike.Key.health,
                   IsInspected = alike.Key.isInspected,
                   LeavingNodes = leaving,
                   FullDisks = [.. fullDisks[alike.Key.Architecture].Order(StringComparer.Ordinal)],
               },
        ];
    }

    public IReadOnlyList<NodeGroup> All { get; }

    /// <summary>Returns the groups with only the nodes that fit. Thousands of workloads share a few placements.</summary>
    public IReadOnlyList<NodeGroup> FindFitting(Placement placement)
    {
        var key = placement.ToKey();
        return _fitting.TryGetValue(key, out var groups) ? groups : _fitting[key] =
        [
            .. All.Select(group => group with { Nodes = [.. group.Nodes.Where(node => Counts(group, node))] })
                .Where(group => group.Nodes.Count > 0),
        ];

        // A node without an agent does no harm while it takes no pods.
        bool Counts(NodeGroup group, Node node) =>
            placement.Fits(node) && (group.Health == AgentHealth.Serving || !placement.IsKeptOff(node));
    }

    /// <summary>Returns groups for a workload that no node fits now, as in a pool at size zero: like the others, on its platform.</summary>
    public IReadOnlyList<NodeGroup> Assume(Placement placement)
    {
        var mirroring = All.Where(group => group.AgentSet is not null).ToList();
        var fitting = mirroring.FindAll(group => placement.FitsLinux(group.Architecture));
        var groups = fitting.Count > 0 ? fitting
            : s_architectures.FirstOrDefault(placement.FitsLinux) is not { } architecture ? []
            : mirroring.Count > 0 ? mirroring.ConvertAll(group => group with { Architecture = architecture })
            : [new NodeGroup("linux", architecture, null, "no node mirrors", [])];
        return [.. groups.Select(group => group with { Nodes = [], Health = AgentHealth.Serving })];
    }

    /// <summary>
    /// The operator may hear from a new agent before its pod is ready. A node that is down gets no pods, and its agent returns with it.
    /// A ready agent that the operator cannot reach may be cut off from its peers too.
    /// </summary>
    private static AgentHealth HealthOf(Node node, IEnumerable<Pod> pods, NodeMirrorStatusStatus? status)
    {
        var live = pods.Where(pod => pod.Metadata.DeletionTimestamp is null).ToList();
        var reachable = status?.Conditions.FirstOrDefault(condition => condition.Type == "AgentReachable");
        if (node.IsUnreachable)
        {
            return AgentHealth.Serving;
        }

        if (live.Exists(pod => pod.IsReady))
        {
            return reachable?.Status == "False" ? AgentHealth.Unconfirmed : HealthOfRunning(status);
        }

        if (live.Exists(pod => pod.Trouble is not null))
        {
            return AgentHealth.Failing;
        }

        return live.Count > 0 && reachable?.Reason == "Answers" ? HealthOfRunning(status) : AgentHealth.Unconfirmed;
    }

    private static AgentHealth HealthOfRunning(NodeMirrorStatusStatus? status) =>
        status?.Conditions.Any(condition => condition.Reason == NodeRow.SomePeersUnreachable) == true
            ? AgentHealth.PartlyConnected
            : AgentHealth.Serving;

    private static bool HasFullDisk(NodeMirrorStatusStatus? status) =>
        status?.Conditions.Any(condition => condition is { Type: "LayersKept", Status: "False" }) == true;

    /// <summary>An agent that only inspects is no obstacle: the verdicts then show what mirroring would give.</summary>
    private static string? FindObstacle(RegistryMirrorSpec? mirror, NodeMirrorStatusStatus? status, AgentHealth health)
    {
        var isUnwritten = mirror?.Mode != MirrorMode.Inspect
            && status?.Registries.Any(registry => registry.State == RegistryState.NotMirrored) == true;
        return (mirror, status) switch
        {
            (_, { Verdict: Verdict.Unsupported }) => "unsupported",
            (null, _) => "no RegistryMirror",
            _ when health == AgentHealth.Failing => "the agent fails",
            (_, null) => null,
            _ => status.Findings.FirstOrDefault(finding => finding.Severity == FindingSeverity.Error)?.Reason
                ?? (isUnwritten ? "hosts files not written" : null)
                ?? status.Conditions.FirstOrDefault(condition => condition is { Type: "PeersReachable", Status: "False" })?.Reason,
        };
    }
}
