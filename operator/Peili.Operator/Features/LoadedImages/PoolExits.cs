using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Finds the nodes that are about to lose their mirroring agent. Their copies need a replacement, as after a cordon.</summary>
internal sealed class PoolExits(ClusterCache cache, NodeAssignments assignments)
{
    public bool Includes(Node node) => !Mirrors(assignments.Of(node));

    /// <summary>Returns their names.</summary>
    public HashSet<string> List() => assignments.All().Where(entry => entry.Node.Mirror is not null && !Mirrors(entry.Assignment))
        .Select(entry => entry.Node.Name).ToHashSet(StringComparer.Ordinal);

    private bool Mirrors(NodeAssignment assignment) => assignment.HasAgent
        && cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, assignment.Mirror!)) is { Spec.Mode: MirrorMode.Mirror };
}
