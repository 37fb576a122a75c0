using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Api;

namespace Peili.Kubectl.Status.Nodes;

/// <summary>Finds the nodes that only wait for an agent to start. Their conditions are the same as behind a firewall.</summary>
/// <param name="mirrors">All RegistryMirrors.</param>
/// <param name="pods">The agents' pods; null if the user may not read them.</param>
/// <param name="now">The time.</param>
internal sealed class AgentStartup(IReadOnlyList<RegistryMirror> mirrors, IReadOnlyList<Pod>? pods, DateTimeOffset now)
{
    private readonly ILookup<string?, Pod> _pods = (pods ?? []).ToLookup(pod => pod.TargetNode);
    private readonly bool _anyStarts = pods?.Any(pod => PodStartup.IsInProgress(pod, now)) == true;
    private readonly int _established = pods?.Count(pod => pod.IsReady && !PodStartup.IsInProgress(pod, now)) ?? 0;

    /// <summary>Returns true if agents are being created or replaced, and nothing has stopped that.</summary>
    public static bool IsRollingOut(RegistryMirror mirror)
    {
        var conditions = mirror.Status?.Conditions ?? [];
        var isStopped = conditions.Any(one => one is { Type: "Degraded", Reason: "RolloutStopped" or "Refused" or "ReferenceMissing" });
        var isProgressing = conditions.Any(one => one is { Type: "Progressing", Reason: "RollingOut" });
        return mirror.Status?.ObservedGeneration < mirror.Metadata.Generation || (isProgressing && !isStopped);
    }

    public bool IsWaiting(NodeMirrorStatus node) => NodeRow.PlanOf(node) is null && NodeRow.ReadyOf(node)?.Reason switch
    {
        null or "NotAsked" or "NotStarted" or "Unreachable" or "AgentNotReady" or "NotChecked" or "HostsPending" => IsStarting(node),
        "NoPeers" => IsStarting(node) || (_established <= 1 && (_anyStarts || BecameUnreadyInRollout(node))),
        _ => false,
    };

    /// <summary>Returns true if the node's agent starts or is being replaced, whatever its status still reports.</summary>
    public bool IsStarting(NodeMirrorStatus node) =>
        PodsOf(node).Any() ? PodsOf(node).All(pod => PodStartup.IsInProgress(pod, now)) : BecameUnreadyInRollout(node);

    public IEnumerable<Pod> PodsOf(NodeMirrorStatus node) => _pods[node.Key.Name];

    public RegistryMirror? MirrorOf(NodeMirrorStatus node) => mirrors.FirstOrDefault(mirror => mirror.Key.Name == node.Status?.Mirror);

    /// <summary>In the mode Inspect, Ready is always false, so the last change of any condition counts.</summary>
    private bool BecameUnreadyInRollout(NodeMirrorStatus node)
    {
        var since = node.Status?.Conditions.Max(condition => (DateTimeOffset?)condition.LastTransitionTime);
        return MirrorOf(node) is { } mirror && IsRollingOut(mirror) && now - since < Node.StartupGrace;
    }
}
