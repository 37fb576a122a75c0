using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;

namespace Peili.Operator.Cluster;

/// <summary>The RegistryMirror and the flavor in the labels of a Node or of an agent's pod.</summary>
internal readonly record struct AgentLabels(string? Mirror, string? Flavor)
{
    public static AgentLabels Of(ObjectMeta metadata) => new(
        metadata.Labels?.GetValueOrDefault(Node.MirrorLabel), Node.FlavorOfVariant(metadata.Labels?.GetValueOrDefault(Node.FlavorLabel)));
}
