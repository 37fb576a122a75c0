using Peili.Crds.BuiltIn;

namespace Peili.Operator.Cluster.Agents;

/// <summary>Tells a registry that the cluster depends on from a name that a pod has mistyped.</summary>
internal sealed class UsedRegistries(ClusterCache cache, AgentReports reports, AgentAddresses addresses, TimeProvider time)
{
    /// <summary>Returns false only if it is known that no node has an image from a registry.</summary>
    public bool MayContain(string registry) => cache.Nodes.Items.Values.Where(addresses.HasAgent).Any(node => MayUse(node, registry));

    private bool MayUse(Node node, string registry)
    {
        var reply = reports.Of(node.Name)?.Reply;
        if (reply?.ImageRegistries is { } known)
        {
            return known.Hosts.Contains(registry, StringComparer.OrdinalIgnoreCase);
        }

        // Otherwise each node that joins would turn a mistyped name into an outage for a moment.
        var hasNeverAnswered = reply is null && cache.Statuses.Items.GetValueOrDefault(node.Key)?.Status?.Agent is null;
        return !hasNeverAnswered || !node.IsJoining(time.GetUtcNow());
    }
}
