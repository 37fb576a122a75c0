using System.Collections.Concurrent;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>
/// Gives a node its first labels, and removes its startup taint. Pods wait for both, so they have their own queue: the workers of
/// <see cref="NodeController"/> wait for agents, and for their turn to write a status.
/// </summary>
internal sealed class StartupController(ClusterCache cache, ClusterWriter writer, NodeAssignments assignments, StartupTaint taint)
    : IEntityController<Node>
{
    /// <summary>The version of each Node whose labels were written, until the informer has seen them.</summary>
    private readonly ConcurrentDictionary<string, string?> _labelled = new(StringComparer.Ordinal);

    public async Task<ReconciliationResult<Node>> ReconcileAsync(Node node, CancellationToken cancellationToken)
    {
        var assignment = assignments.Of(node);
        var owner = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, assignment.Mirror ?? ""));

        // First, so that it also goes if the labels are refused.
        var again = await taint.SettleAsync(node, assignment, owner?.Spec.StartupTaint ?? StartupTaintMode.Remove, cancellationToken);
        if (!NodeLabels.AreMissing(node, assignment))
        {
            _labelled.TryRemove(node.Name, out _);
        }
        else if (_labelled.GetValueOrDefault(node.Name) != node.Metadata.ResourceVersion)
        {
            await NodeLabels.SetAsync(writer, node, assignment.Mirror, assignment.Flavor.Name, cancellationToken);
            _labelled[node.Name] = node.Metadata.ResourceVersion;
        }

        return ReconciliationResult<Node>.Success(node, again);
    }

    public Task<ReconciliationResult<Node>> DeletedAsync(Node node, CancellationToken cancellationToken)
    {
        taint.Forget(node.Name);
        _labelled.TryRemove(node.Name, out _);
        return Task.FromResult(ReconciliationResult<Node>.Success(node));
    }
}
