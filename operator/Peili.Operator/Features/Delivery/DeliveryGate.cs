using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Common;
using Peili.Operator.Mirror.Budget;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Features.Delivery;

/// <summary>
/// Keeps the operator while a node lacks Peili's images. Without a registry the scheduler rejects such a node, and only a running replica
/// can copy the images to it.
/// </summary>
internal sealed class DeliveryGate(ClusterCache cache, NodeAssignments assignments, OperatorOptions options, TimeProvider time)
    : IEvictionGate
{
    /// <summary>Limits the wait for a copy of the images, which may keep failing.</summary>
    private static readonly TimeSpan s_deliveryTimeout = TimeSpan.FromMinutes(10);

    public TimeSpan? WaitFor(IReadOnlyList<Pod> scheduled, IReadOnlyList<Pod> unschedulable)
    {
        var configMap = cache.ConfigMaps.Items.GetValueOrDefault(new NamespacedName(options.Namespace, OwnImages.ConfigMap));
        if (OwnImages.Read(configMap) is not { } images)
        {
            return null;
        }

        var now = time.GetUtcNow();
        var pendingSince = unschedulable.Max(pod => pod.Metadata.CreationTimestamp);

        // A replacement pool may join long after the drain began.
        var waits =
            from each in assignments.All()
            where each.Assignment is { Mirror: not null, Flavor.Verdict: not FlavorVerdict.Unsupported }
            where each.Node is { IsLeaving: false, IsUnreachable: false } && OwnImages.TagOn(each.Node) != images.Tag
            let start = each.Node.Metadata.CreationTimestamp > pendingSince ? each.Node.Metadata.CreationTimestamp : pendingSince
            select start + s_deliveryTimeout - now;
        return waits.Where(wait => wait > TimeSpan.Zero).Max();
    }
}
