using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Flavors;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Mirror.Budget;

/// <summary>
/// Takes the running replicas out of the operator's PodDisruptionBudget while the scheduler finds no node for another one. The budget
/// would hold their drain forever. It belongs to Helm or the manifests, so only a label of the pods changes. The one entity is the
/// operator's Namespace.
/// </summary>
internal sealed class BudgetController(
    ClusterCache cache, ClusterWriter writer, NodeAssignments assignments, OperatorOptions options, TimeProvider time)
    : IEntityController<ApiObject>
{
    /// <summary>The selector in config/default/pod_disruption_budget.yaml excludes pods with this label.</summary>
    private const string EvictableLabel = "peili.dev/evictable";

    /// <summary>Limits the wait for a copy of the images, which may keep failing.</summary>
    private static readonly TimeSpan s_deliveryTimeout = TimeSpan.FromMinutes(10);

    public async Task<ReconciliationResult<ApiObject>> ReconcileAsync(ApiObject entity, CancellationToken cancellationToken)
    {
        var replicas = cache.OperatorPods.Items.Values.Where(pod => pod.Metadata.DeletionTimestamp is null).ToArray();
        var unschedulable = replicas.Where(IsUnschedulable).ToArray();
        var wait = unschedulable.Length > 0 ? FindDeliveryWait(unschedulable) : null;
        var isEvictable = unschedulable.Length > 0 && wait is null;
        foreach (var pod in replicas.Where(pod => pod.Spec?.NodeName is not null && IsLabeled(pod) != isEvictable))
        {
            var labels = new JsonObject { [EvictableLabel] = isEvictable ? "true" : null };
            var patch = Patch.Merge(new JsonObject { ["metadata"] = new JsonObject { ["labels"] = labels } });
            await writer.PatchAsync(Kinds.Pod, pod.Key, patch, cancellationToken);
        }

        return ReconciliationResult<ApiObject>.Success(entity, wait);
    }

    public Task<ReconciliationResult<ApiObject>> DeletedAsync(ApiObject entity, CancellationToken cancellationToken) =>
        Task.FromResult(ReconciliationResult<ApiObject>.Success(entity));

    private static bool IsLabeled(Pod pod) => pod.Metadata.Labels?.ContainsKey(EvictableLabel) == true;

    private static bool IsUnschedulable(Pod pod) =>
        pod.Status?.Conditions?.Any(condition => condition is { Type: "PodScheduled", Status: "False", Reason: "Unschedulable" }) == true;

    /// <summary>
    /// Returns the remaining wait for a node that gets Peili's images; null for none. Without a registry the scheduler rejects such a
    /// node, and only a running replica can copy the images to it.
    /// </summary>
    private TimeSpan? FindDeliveryWait(Pod[] unschedulable)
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
