using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>The two labels that give a node its agent: each DaemonSet selects exactly these.</summary>
internal static class NodeLabels
{
    /// <summary>Whether they say what the assignment says.</summary>
    public static bool Match(Node node, NodeAssignment assignment) =>
        assignment.Mirror is null ? node.Mirror is null && node.Flavor is null : node.Mirror == assignment.Mirror && node.Flavor == assignment.Flavor.Name;

    /// <summary>True if the node is to get them, and has no RegistryMirror that it must leave first.</summary>
    public static bool AreMissing(Node node, NodeAssignment assignment) => node.Mirror is null && assignment.Mirror is not null;

    /// <summary>
    /// Sets them, or removes both if the RegistryMirror is null. It patches them, because server-side apply would not remove labels that
    /// kubelet's --node-labels or a NodePool has set.
    /// </summary>
    /// <exception cref="ApiException">Another node of its name is there, or the server refuses or does not answer.</exception>
    public static Task SetAsync(ClusterWriter writer, Node node, string? mirror, string? flavor, CancellationToken cancellationToken)
    {
        var metadata = new JsonObject { ["uid"] = node.Metadata.Uid, ["labels"] = new JsonObject { [Node.MirrorLabel] = mirror, [Node.FlavorLabel] = flavor } };
        var patch = Patch.Merge(new JsonObject { ["metadata"] = metadata });
        return writer.PatchAsync(Kinds.Node, node.Key, patch, cancellationToken, mirror ?? node.Mirror);
    }
}
