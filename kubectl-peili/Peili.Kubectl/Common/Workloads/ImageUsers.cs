using Peili.Crds;
using Peili.Oci;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>Finds the workloads that need a loaded image.</summary>
internal static class ImageUsers
{
    /// <summary>Lists those whose template or newest pod names the image, by its tag or by its digest.</summary>
    public static IEnumerable<string> Of(LoadedImage image, WorkloadListing workloads)
    {
        var names = NamesOf(image).ToHashSet();
        return workloads.Sources
            .Where(source => new[] { source.Origin, source.NewestPod }.SelectMany(pod => pod?.PodSpec?.ListImages() ?? [])
                .Any(use => ImageReference.TryParse(use.Image, out var name) && names.Contains(name)))
            .Select(source => $"{source.Kind} {source.Namespace}/{source.Name}")
            .Distinct(StringComparer.Ordinal);
    }

    /// <summary>Returns the references that agents resolve for an image: its name, and the digests of its index and manifests.</summary>
    public static IEnumerable<ImageReference> NamesOf(LoadedImage image)
    {
        if (ImageReference.ParseStored(image.Spec.Image) is not { } name)
        {
            return [];
        }

        var digests = image.Spec.Content is { } content ? content.Manifests.Prepend(content.Digest) : [];
        return digests.Select(text => Digest.ParseOrNull(text)).OfType<Digest>().Select(name.WithDigest).Prepend(name);
    }
}
