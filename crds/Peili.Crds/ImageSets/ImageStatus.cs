using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>State of one image of an ImageSet.</summary>
public sealed record ImageStatus
{
    /// <summary>Image reference, as in the spec or in a workload.</summary>
    [Length(512, Min = 1)]
    public required string Name { get; init; }

    /// <summary>One of the workloads that use the image, such as Deployment shop/cart. Empty for an image of spec.images.</summary>
    [Length(512)]
    public string Workload { get; init => field = Bounded.Text(value, 512); } = "";

    /// <summary>Digest of the image. Empty until a node has pulled it.</summary>
    [Length(128)]
    public string Digest { get; init => field = Bounded.Text(value, 128); } = "";

    /// <summary>Reference that pods get instead, if an admission policy replaces it, for example its tag by a digest. Empty if none does.</summary>
    [Length(1024)]
    public string AdmittedAs { get; init => field = Bounded.Text(value, 1024); } = "";

    /// <summary>Number of nodes that have the image with all its layers.</summary>
    [Range(0, int.MaxValue)]
    public int Nodes { get; init; }

    /// <summary>Time at which the image was last checked in its registry.</summary>
    public DateTimeOffset? CheckedAt { get; init; }

    /// <summary>
    /// Time at which the registry first accepted the credentials of the set. Until then, only the registry can permit a pull.
    /// </summary>
    public DateTimeOffset? PulledAt { get; init; }

    /// <summary>Time at which the image was first missing in its registry. Nodes keep the image and pull it from each other.</summary>
    public DateTimeOffset? DeletedAt { get; init; }

    /// <summary>
    /// Reason for missing copies in CamelCase, such as ErrImagePull or LayersMissing. The image of a workload can also have AwaitingPod
    /// (no pod has run it yet) or PullDenied (the credentials of the set cannot pull it). Empty if there is none.
    /// </summary>
    [Length(64)]
    public string Reason { get; init => field = Bounded.Text(value, 64); } = "";

    /// <summary>Error of the registry or the node, with the name of an affected node.</summary>
    [Length(2048)]
    public string Message { get; init => field = Bounded.Text(value, 2048); } = "";
}
