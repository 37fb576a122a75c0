using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Manifests;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>
/// Decides what a node's agent must do before the node gets the agent of another pool. Usually nothing: as after a restart, the next
/// agent goes on with the node's state and hosts files, and applies its own settings.
/// </summary>
internal sealed class NodeHandover(ClusterCache cache, FlavorCatalog flavors)
{
    /// <summary>
    /// Returns true if the next agent cannot reach the hosts files, or if they would keep the node from a registry that its new pool
    /// allows. That agent may need the registry for its own image, or never start.
    /// </summary>
    public bool MustRestoreHosts(Node node, NodeAssignment assignment)
    {
        if (FindSpec(node.Mirror) is not { } former || FindSpec(assignment.Mirror) is not { } next)
        {
            return true;
        }

        var formerHosts = AgentPaths.Of(former.Containerd, flavors.GetOrUnknown(node.Flavor), flavors.Unknown).Hosts;
        var nextHosts = AgentPaths.Of(next.Containerd, assignment.Flavor, flavors.Unknown).Hosts;

        // The former spec may have changed together with the move.
        var agentLacksFallback = cache.AgentPods.On(node.Name).Any(pod => AgentFlags.Has(pod, AgentFlags.NoUpstream));
        var lackedFallback = agentLacksFallback || LacksFallback(former);
        return formerHosts != nextHosts || (lackedFallback && !LacksFallback(next));
    }

    private static bool LacksFallback(RegistryMirrorSpec spec) => spec is { Mode: MirrorMode.Mirror, UpstreamFallback: false };

    private RegistryMirrorSpec? FindSpec(string? mirror) =>
        cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, mirror ?? ""))?.Spec;
}
