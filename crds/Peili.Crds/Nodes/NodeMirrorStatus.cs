using k8s.Models;
using Peili.Crds.Schema;
using Peili.Kubernetes.Models;

namespace Peili.Crds;

/// <summary>
/// NodeMirrorStatus reports whether a node pulls images from other nodes, and how to fix it if not. It has the name of the node, is written by the operator, and is deleted with
/// the node. There is one for each Linux node that a RegistryMirror selects.
/// </summary>
[KubernetesEntity(Group = CrdKinds.Group, ApiVersion = CrdKinds.Version, Kind = nameof(NodeMirrorStatus), PluralName = "nodemirrorstatuses")]
[EntityScope(EntityScope.Cluster)]
[ShortName("nms")]
[PrinterColumn("Mirror", ".status.mirror", Description = "RegistryMirror that owns the node.")]
[PrinterColumn("Flavor", ".status.flavor", Description = "Flavor of the node.")]
[PrinterColumn("Verdict", ".status.verdict", Description = "Whether the node supports mirroring.")]
[PrinterColumn("Ready", """.status.conditions[?(@.type=="Ready")].status""", Description = "Whether the node mirrors images.")]
[PrinterColumn(
    "Agents", ".status.overlay.alive", Type = "integer", Description = "Number of agents that respond, including the node's own.")]
[PrinterColumn("Digests", ".status.overlay.digests", Type = "integer", Description = "Number of blobs and tags that the node offers.")]
[PrinterColumn("Restart", ".status.restartRequired", Type = "boolean", Description = "Whether containerd must be restarted.")]
[PrinterColumn("Pending", ".status.pendingSummary", Description = "First change that the mode Mirror would make.")]
[PrinterColumn("Reason", """.status.conditions[?(@.type=="Ready")].reason""", Wide = true, Description = "Reason of the condition Ready.")]
[PrinterColumn("Age", ".metadata.creationTimestamp", Type = "date", Description = "Creation time.")]
public sealed record NodeMirrorStatus : ApiObject
{
    /// <summary>Observed state of the node.</summary>
    public NodeMirrorStatusStatus? Status { get; init; }
}
