using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>Reconciles a node: its move to another RegistryMirror or to none, and its NodeMirrorStatus.</summary>
internal sealed class NodeController(
    ClusterCache cache, NodeAssignments assignments, AgentReports reports, NodeReassignment reassignment,
    MissingResolvConf resolvConf, NodeStatusWriter statuses) : IEntityController<Node>
{
    /// <summary>An isolated agent has a problem only while others run, and their changes do not enqueue its node.</summary>
    private static readonly TimeSpan s_isolationCheckInterval = TimeSpan.FromSeconds(5);

    public async Task<ReconciliationResult<Node>> ReconcileAsync(Node node, CancellationToken cancellationToken)
    {
        var assignment = assignments.Of(node);
        var report = reports.Of(node.Name);
        var owner = assignment.Mirror is { } mirror ? cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, mirror)) : null;
        if (NodeLabels.AreMissing(node, assignment))
        {
            // StartupController writes them, which enqueues the node again.
            return ReconciliationResult<Node>.Success(node);
        }

        if (!NodeLabels.Match(node, assignment))
        {
            var retry = await reassignment.ReassignAsync(node, assignment, cancellationToken);
            return ReconciliationResult<Node>.Success(node, retry);
        }

        if (owner is null)
        {
            await ForgetAsync(node.Name, cancellationToken);
            return ReconciliationResult<Node>.Success(node);
        }

        reassignment.Forget(node.Name);
        if (report?.IsFromFormerAgent(node) == true)
        {
            // The status stays that of the former pool, whose settings still apply. The next report enqueues the node.
            return ReconciliationResult<Node>.Success(node);
        }

        TimeSpan? again = null;
        try
        {
            again = await statuses.UpdateAsync(node, assignment, report, cancellationToken);
            if (report is { IsIsolated: true } && reports.Count > 1)
            {
                again = Deadlines.Earliest(again, s_isolationCheckInterval);
            }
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
