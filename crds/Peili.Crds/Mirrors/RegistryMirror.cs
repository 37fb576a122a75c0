using k8s.Models;
using Peili.Crds.Schema;
using Peili.Kubernetes.Models;

namespace Peili.Crds;

/// <summary>
/// RegistryMirror lets the selected nodes pull images from each other. An agent on each node is the first mirror of its containerd, which falls back to the upstream registry for
/// images that no node has. When a RegistryMirror is deleted, the operator restores the configuration of containerd on each node. The annotation peili.dev/paused stops all changes
/// to nodes.
/// </summary>
[KubernetesEntity(Group = CrdKinds.Group, ApiVersion = CrdKinds.Version, Kind = nameof(RegistryMirror), PluralName = "registrymirrors")]
[EntityScope(EntityScope.Cluster)]
[ShortName("regmirror")]
[PrinterColumn(
    "Ready", """.status.conditions[?(@.type=="Ready")].status""", Description = "Whether the agents are rolled out and the nodes mirror.")]
[PrinterColumn("Nodes", ".status.nodes.selected", Type = "integer", Description = "Number of selected nodes.")]
[PrinterColumn("Compatible", ".status.nodes.compatible", Type = "integer", Description = "Number of nodes that can pull from peers.")]
[PrinterColumn("Needs-Config", ".status.nodes.needsConfiguration", Type = "integer", Description = "Number of nodes that can pull from peers after the remedy in their NodeMirrorStatus.")]
[PrinterColumn("Mode", ".spec.mode", Description = "Whether the agents mirror, or only report.")]
[PrinterColumn("Unsupported", ".status.nodes.unsupported", Type = "integer", Wide = true, Description = "Number of nodes that cannot pull from peers.")]
[PrinterColumn("Paused", """.metadata.annotations.peili\.dev/paused""", Wide = true, Description = "Value of the annotation peili.dev/paused.")]
[PrinterColumn("Message", """.status.conditions[?(@.type=="Ready")].message""", Wide = true, Description = "Message of the condition Ready.")]
[PrinterColumn("Age", ".metadata.creationTimestamp", Type = "date", Description = "Creation time.")]
[Rule(
    "self.metadata.name.size() <= 40 && self.metadata.name.matches(r'" + Patterns.ShortName + "')",
    Messages.Name)]
public sealed record RegistryMirror : ApiObject
{
    /// <summary>
    /// Selected nodes, mirrored registries and settings of the agents. All fields are optional: an empty spec mirrors every registry
    /// except localhost on every Linux node.
    /// </summary>
    public RegistryMirrorSpec Spec { get; init => field = value ?? new RegistryMirrorSpec(); } = new();

    /// <summary>Observed state of the RegistryMirror, written by the operator.</summary>
    public RegistryMirrorStatus? Status { get; init; }
}
