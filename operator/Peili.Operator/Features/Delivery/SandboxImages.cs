using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.Delivery;

/// <summary>Predicts a node's sandbox image from the agents' reports.</summary>
internal sealed class SandboxImages(ClusterCache cache, AgentReports reports)
{
    /// <summary>
    /// Returns the names that the node's own agent reports, or else the agent of the most similar node. An imported image has only its
    /// configured name, and one that <c>kubectl peili bootstrap</c> has set up has only its digest.
    /// </summary>
    public string[] Of(Node node)
    {
        var replies =
            from other in cache.Nodes.Items.Values
            let reply = reports.Of(other.Name)?.Reply
            where reply is { SandboxImage.Length: > 0 }
            orderby other.Name == node.Name descending, HasSameSystem(other, node) descending, other.Metadata.CreationTimestamp descending
            select reply;
        string[] names = replies.FirstOrDefault() is { } best ? [best.SandboxName, best.SandboxImage] : [];
        return Array.FindAll(names, name => name.Length > 0);
    }

    private static bool HasSameSystem(Node one, Node other) => one.Status?.NodeInfo == other.Status?.NodeInfo;
}
