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
    /// Sets them, or removes both where the RegistryMirror is null. They are applied, so that release 0.1.0, which removes only what was applied, can remove them after a rollback; and
    /// removed by name, because a kubelet's --node-labels or a NodePool may have set them, which apply would leave.
    /// </summary>
    /// <exception cref="ApiException">Another node of its name is there, or the server refuses or does not answer.</exception>
    public static Task SetAsync(ClusterWriter writer, Node node, string? mirror, string? flavor, CancellationToken cancellationToken)
    {
        var metadata = new JsonObject { ["uid"] = node.Metadata.Uid, ["labels"] = new JsonObject { [Node.MirrorLabel] = mirror, [Node.FlavorLabel] = flavor } };
        if (mirror is null)
        {
            return writer.PatchAsync(Kinds.Node, node.Key, Patch.Merge(new JsonObject { ["metadata"] = metadata }), cancellationToken, node.Mirror);
        }

        // With the uid, apply never creates a node that has just gone.
        metadata["name"] = node.Name;
        return writer.ApplyAsync(ResourceKinds.Any("", "v1", "nodes", "Node", isNamespaced: false), new JsonObject { ["metadata"] = metadata }, cancellationToken, mirror: mirror);
    }
}
