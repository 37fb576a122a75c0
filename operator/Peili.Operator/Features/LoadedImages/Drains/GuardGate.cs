using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Mirror.Budget;

namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>Keeps the operator while a guard holds a drain, because only the operator releases a guard before its timeout.</summary>
internal sealed class GuardGate(ClusterCache cache) : IEvictionGate
{
    /// <summary>Only a fallback: each change of a guard or a node causes a reconcile.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromMinutes(1);

    public TimeSpan? WaitFor(IReadOnlyList<Pod> scheduled, IReadOnlyList<Pod> unschedulable)
    {
        var guards = cache.Pods.Items.Values.Where(GuardPod.IsGuard);
        return guards.Any(guard => NeedsOperator(guard, NodeOf(guard), scheduled)) ? s_interval : null;
    }

    /// <summary>A guard beside a replica counts before the cordon too, because a drain evicts both pods right after that.</summary>
    public static bool NeedsOperator(Pod guard, Node? node, IEnumerable<Pod> replicas)
    {
        if (node is null || GuardPod.HasEnded(guard) || GuardPod.RuleOf(guard) == DrainRule.None)
        {
            return false;
        }

        return node.IsLeaving || replicas.Any(replica => replica.Spec?.NodeName == node.Name);
    }

    private Node? NodeOf(Pod pod) => cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, pod.Spec?.NodeName ?? ""));
}
