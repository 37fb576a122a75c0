using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>Reconciles a node: its startup taint, the RegistryMirror that it belongs to, and its NodeMirrorStatus.</summary>
internal sealed class NodeController(
    ClusterCache cache, NodeAssignments assignments, AgentReports reports, StartupTaint taint, NodeReassignment reassignment,
    MissingResolvConf resolvConf, NodeStatusWriter statuses) : IEntityController<Node>
{
    public async Task<ReconciliationResult<Node>> ReconcileAsync(Node node, CancellationToken cancellationToken)
    {
        var assignment = assignments.Of(node);
        var report = reports.Of(node.Name);
        var owner = assignment.Mirror is { } mirror ? cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, mirror)) : null;

        // First, and whatever becomes of the rest: pods wait for it.
        var again = await taint.SettleAsync(node, assignment, owner?.Spec.StartupTaint ?? StartupTaintMode.Remove, report, cancellationToken);
        if (!NodeLabels.Match(node, assignment))
        {
            var retry = await reassignment.ReassignAsync(node, assignment, cancellationToken);
            return ReconciliationResult<Node>.Success(node, Deadlines.Earliest(again, retry));
        }

        if (owner is null)
        {
            await ForgetAsync(node.Name, cancellationToken);
            return ReconciliationResult<Node>.Success(node, again);
        }

        reassignment.Forget(node.Name);
        try
        {
            again = Deadlines.Earliest(again, await statuses.UpdateAsync(node, assignment, report, cancellationToken));
        }
        finally
        {
            // Also where the status is refused.
            if (!MirrorState.IsPaused(owner))
            {
                await reassignment.InstructAsync(node, report, cancellationToken);
                again = Deadlines.Earliest(again, await resolvConf.SettleAsync(node, cancellationToken));
            }
        }

        return ReconciliationResult<Node>.Success(node, again);
    }

    public async Task<ReconciliationResult<Node>> DeletedAsync(Node node, CancellationToken cancellationToken)
    {
        taint.Forget(node.Name);
        await ForgetAsync(node.Name, cancellationToken);
        return ReconciliationResult<Node>.Success(node);
    }

    private Task ForgetAsync(string name, CancellationToken cancellationToken)
    {
        reports.Remove(name);
        reassignment.Forget(name);
        return statuses.DeleteAsync(name, cancellationToken);
    }
}
