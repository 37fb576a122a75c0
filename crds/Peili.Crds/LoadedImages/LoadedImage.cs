using System.Globalization;
using k8s.Models;
using Peili.Crds.Schema;
using Peili.Kubernetes.Models;

namespace Peili.Crds;

/// <summary>
/// LoadedImage is a name of an image that no registry has. kubectl peili load creates it and uploads the image. Nodes keep pinned copies,
/// and every agent resolves the name. Deleting it unloads the image.
/// </summary>
[KubernetesEntity(Group = CrdKinds.Group, ApiVersion = CrdKinds.Version, Kind = nameof(LoadedImage), PluralName = "loadedimages")]
[EntityScope(EntityScope.Cluster)]
[ShortName("limg")]
[PrinterColumn("Image", ".spec.image", Description = "Name that pods use.")]
[PrinterColumn("Ready", """.status.conditions[?(@.type=="Ready")].status""", Description = "Whether the image is stored.")]
[PrinterColumn("Degraded", """.status.conditions[?(@.type=="Degraded")].status""", Description = "Whether a part of the spec is not met.")]
[PrinterColumn("Copies", ".status.copies", Type = "integer", Description = "Number of pinned copies.")]
[PrinterColumn("Digest", ".spec.content.digest", Wide = true, Description = "Digest that the name resolves to.")]
[PrinterColumn(
    "Message", """.status.conditions[?(@.type=="Ready")].message""", Wide = true, Description = "Message of the condition Ready.")]
[PrinterColumn("Age", ".metadata.creationTimestamp", Type = "date", Description = "Creation time.")]
public sealed record LoadedImage : ApiObject
{
    /// <summary>The plugin changes this annotation during an upload. The operator withdraws an upload if that stops.</summary>
    public const string HeartbeatAnnotation = "peili.dev/upload-heartbeat";

    /// <summary>The plugin sets this annotation when it loads a name that already has the content, and so needs no upload.</summary>
    public const string LoadedAtAnnotation = "peili.dev/loaded-at";

    /// <summary>Marks a name by digest that a tag has left behind, and has that tag. The plugin removes it if room is short.</summary>
    public const string FormerTagAnnotation = "peili.dev/former-tag";

    /// <summary>Name, content and number of copies.</summary>
    public LoadedImageSpec Spec { get; init => field = value ?? new LoadedImageSpec(); } = new();

    /// <summary>Observed state of the LoadedImage, written by the operator.</summary>
    public LoadedImageStatus? Status { get; init; }

    /// <summary>Returns the value of <see cref="LoadedAtAnnotation"/>.</summary>
    public static string FormatLoadedAt(DateTimeOffset time) => string.Create(CultureInfo.InvariantCulture, $"{time.UtcDateTime:s}Z");

    /// <inheritdoc cref="LoadedAdmission.Admits"/>
    public bool IsAdmitted() => Status?.Admission?.Admits(Spec) == true;

    /// <summary>Returns the object for a name, without content.</summary>
    public static LoadedImage Of(string image) =>
        new() { Metadata = new ObjectMeta { Name = LoadedImageNames.ObjectNameOf(image) }, Spec = new LoadedImageSpec { Image = image } };
}
