using Peili.Crds;
using Peili.Crds.BuiltIn;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>The fields of a pod's spec that decide which images are pulled, and on which nodes.</summary>
internal sealed record WorkloadSpec
{
    public IReadOnlyList<Container>? InitContainers { get; init; }

    public IReadOnlyList<Container>? Containers { get; init; }

    public IReadOnlyList<Volume>? Volumes { get; init; }

    public IReadOnlyList<PullSecret>? ImagePullSecrets { get; init; }

    public string? PriorityClassName { get; init; }

    public string? NodeName { get; init; }

    public IReadOnlyDictionary<string, string>? NodeSelector { get; init; }

    public Affinity? Affinity { get; init; }

    public IReadOnlyList<Toleration>? Tolerations { get; init; }

    /// <summary>Returns the images of a pod's init containers, containers and image volumes.</summary>
    public IEnumerable<ImageUse> ListImages() => (InitContainers ?? []).Concat(Containers ?? [])
        .Select(container => new ImageUse(container.Name ?? "", container.Image ?? "", container.ImagePullPolicy))
        .Concat((Volumes ?? []).Where(volume => volume.Image is not null)
            .Select(volume => new ImageUse($"volume {volume.Name}", volume.Image!.Reference ?? "", volume.Image.PullPolicy, true)))
        .Where(use => use.Image.Length > 0);

    /// <summary>Returns a text that specs with the same images share.</summary>
    public string ToImagesKey() => string.Join(' ', ListImages().Select(use => use.Image));

    internal sealed record Container(string? Name, string? Image, string? ImagePullPolicy);

    internal sealed record Volume(string? Name, ImageSource? Image);

    internal sealed record ImageSource(string? Reference, string? PullPolicy);

    internal sealed record PullSecret(string? Name);
}
