using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;

namespace Peili.Operator.Mirror.Budget;

/// <summary>
/// Takes the running replicas out of the operator's PodDisruptionBudget while the scheduler finds no node for another one. The budget
/// would hold their drain forever. It belongs to Helm or the manifests, so only a label of the pods changes. The one entity is the
/// operator's Namespace.
/// </summary>
internal sealed class BudgetController(ClusterCache cache, ClusterWriter writer, IEnumerable<IEvictionGate> gates)
    : IEntityController<ApiObject>
{
    /// <summary>The selector in config/default/pod_disruption_budget.yaml excludes pods with this label.</summary>
    private const string EvictableLabel = "peili.dev/evictable";

    public async Task<ReconciliationResult<ApiObject>> ReconcileAsync(ApiObject entity, CancellationToken cancellationToken)
    {
        var replicas = cache.OperatorPods.Items.Values.Where(pod => pod.Metadata.DeletionTimestamp is null).ToArray();
        var unschedulable = replicas.Where(IsUnschedulable).ToArray();
        var scheduled = Array.FindAll(replicas, pod => pod.Spec?.NodeName is not null);
        var wait = unschedulable.Length > 0 ? gates.Max(gate => gate.WaitFor(scheduled, unschedulable)) : null;
        var isEvictable = unschedulable.Length > 0 && wait is null;
        foreach (var pod in scheduled.Where(pod => IsLabeled(pod) != isEvictable))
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
}
