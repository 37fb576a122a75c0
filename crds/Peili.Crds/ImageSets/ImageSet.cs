using k8s.Models;
using Peili.Crds.Schema;
using Peili.Kubernetes.Models;

namespace Peili.Crds;

/// <summary>
/// ImageSet pulls images to nodes before a pod needs them. The kubelet of each node pulls them, so credentials are checked and image garbage collection applies as for any pod. The layers
/// come from other nodes. A node that loses an image pulls it again. When an ImageSet is deleted, the images stay until the kubelets remove them. It applies to nodes that a RegistryMirror owns.
/// </summary>
[KubernetesEntity(Group = CrdKinds.Group, ApiVersion = CrdKinds.Version, Kind = nameof(ImageSet), PluralName = "imagesets")]
[EntityScope(EntityScope.Cluster)]
[ShortName("imgset")]
[PrinterColumn("Ready", """.status.conditions[?(@.type=="Ready")].status""", Description = "Whether the images have reached the nodes.")]
[PrinterColumn("Images", ".status.imageCount", Type = "integer", Description = "Number of images.")]
[PrinterColumn("Nodes", ".status.nodes.wanted", Type = "integer", Description = "Number of nodes that need images.")]
[PrinterColumn("Complete", ".status.nodes.ready", Type = "integer", Description = "Number of nodes with all of their images.")]
[PrinterColumn("Pulling", ".status.nodes.pulling", Type = "integer", Description = "Number of nodes that are pulling.")]
[PrinterColumn("Failed", ".status.nodes.failed", Type = "integer", Description = "Number of nodes whose last pull failed.")]
[PrinterColumn("Size", ".status.size", Description = "Compressed size of all images.")]
[PrinterColumn("Message", """.status.conditions[?(@.type=="Ready")].message""", Wide = true, Description = "Message of the condition Ready.")]
[PrinterColumn("Age", ".metadata.creationTimestamp", Type = "date", Description = "Creation time.")]
[Rule("self.metadata.name.size() <= 40 && self.metadata.name.matches(r'" + Patterns.ShortName + "')", Messages.ImageSetName)]
public sealed record ImageSet : ApiObject
{
    /// <summary>Images to pull, and the nodes that need them.</summary>
    public ImageSetSpec Spec { get; init => field = value ?? new ImageSetSpec(); } = new();

    /// <summary>Observed state of the ImageSet, written by the operator.</summary>
    public ImageSetStatus? Status { get; init; }
}
