using Peili.Crds.Schema;
using Peili.Kubernetes.Models;

namespace Peili.Crds;

/// <summary>Observed state of an ImageSet.</summary>
public sealed record ImageSetStatus
{
    /// <summary>Generation of the spec that this status was computed for; -1 before the first reconcile.</summary>
    [Range(-1, RangeAttribute.SafeInteger)]
    public long? ObservedGeneration { get; init; }

    /// <summary>
    /// Conditions of the ImageSet. Ready: at least nine of ten nodes got every image of this spec; nodes that join or lose an image later
    /// do not change it. It is false while PullDenied keeps an image below spec.copies. Degraded: a pull fails, copies, pins or layers are
    /// missing, or workloads cannot be read; the message has the cause. Stalled: the spec is invalid, or has neither images nor workloads.
    /// At most 16.
    /// </summary>
    [Items(16, Keys = ["type"])]
    public IReadOnlyList<Condition> Conditions { get; init => field = Bounded.List(value, 16); } = [];

    /// <summary>Number of images.</summary>
    [Range(0, int.MaxValue)]
    public int ImageCount { get; init; }

    /// <summary>Compressed size of all images, such as 412M. Empty until a node has one of them.</summary>
    [Length(16)]
    public string Size { get; init => field = Bounded.Text(value, 16); } = "";

    /// <summary>Number of nodes by state.</summary>
    public ImageSetNodes Nodes { get; init => field = value ?? new ImageSetNodes(); } = new();

    /// <summary>Secrets that the set has pulled with. If one leaves the spec, registries must accept the set again. At most 16.</summary>
    [Items(16)]
    [Length(253)]
    public IReadOnlyList<string> PullSecrets { get; init => field = Bounded.List(value, 16); } = [];

    /// <summary>State of each image. At most 1000.</summary>
    [Items(ImageSetSpec.MaxImages, Keys = ["name"])]
    public IReadOnlyList<ImageStatus> Images { get; init => field = Bounded.List(value, ImageSetSpec.MaxImages); } = [];
}
