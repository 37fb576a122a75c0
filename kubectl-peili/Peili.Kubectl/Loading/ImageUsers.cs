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
        if (ImageReference.ParseStored(image.Spec.Image) is not { } byTag)
        {
            return [];
        }

        var byDigest = Digest.TryParse(image.Spec.Content?.Digest, out var digest) ? byTag.WithDigest(digest) : null;
        return workloads.Sources
            .Where(source => new[] { source.Origin, source.NewestPod }.SelectMany(pod => pod?.PodSpec?.ListImages() ?? [])
                .Any(use => ImageReference.TryParse(use.Image, out var name) && (name == byTag || name == byDigest)))
            .Select(source => $"{source.Kind} {source.Namespace}/{source.Name}")
            .Distinct(StringComparer.Ordinal);
    }
}
