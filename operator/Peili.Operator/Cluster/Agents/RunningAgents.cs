using Peili.Crds.BuiltIn;

namespace Peili.Operator.Cluster.Agents;

/// <summary>The nodes on which a new agent can expect a peer.</summary>
internal sealed class RunningAgents(ClusterCache cache, AgentReports reports)
{
    /// <summary>Returns true if the node's agent answers, or its pod runs.</summary>
    public bool Contains(Node node)
    {
        var report = reports.Of(node.Name);
        if (report is { IsReachable: true })
        {
            return true;
        }

        // The pod of a node that is down keeps its last status.
        if (node.IsUnreachable)
        {
            return false;
        }

        var answeredFormerLeader = report is null && cache.Statuses.Items.GetValueOrDefault(node.Key)?.Status?.Agent is not null;
        return answeredFormerLeader || cache.AgentPodOn(node.Name) is { IsRunning: true };
    }

    public bool AnyBesides(Node node) => cache.Nodes.Items.Values.Any(other => other.Name != node.Name && Contains(other));
}
