using Peili.Crds;
using Peili.Kubectl.Workloads;
using Peili.Oci;

namespace Peili.Kubectl.Loading;

/// <summary>Finds the workloads that need a loaded image.</summary>
internal static class ImageUsers
{
    /// <summary>Lists those whose template or newest pod names the image, by its tag or by its digest.</summary>
    public static IEnumerable<string> Of(LoadedImage image, WorkloadListing workloads)
    {
        var byDigest = ImageReference.Normalize($"{image.Spec.Image}@{image.Spec.Content?.Digest}");
        return workloads.Sources
            .Where(source => new[] { source.Origin, source.NewestPod }.SelectMany(pod => pod?.PodSpec?.ListImages() ?? [])
                .Any(use => ImageReference.Normalize(use.Image) is var name && (name == image.Spec.Image || name == byDigest)))
            .Select(source => $"{source.Kind} {source.Namespace}/{source.Name}")
            .Distinct(StringComparer.Ordinal);
    }
}
