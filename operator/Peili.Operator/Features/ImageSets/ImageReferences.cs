using Peili.Crds;
using Peili.Oci;

namespace Peili.Operator.Features.ImageSets;

/// <summary>What the references of an ImageSet can stand for.</summary>
internal static class ImageReferences
{
    /// <summary>The reference that pods get for an image, which admission rules may replace. Under this name the nodes have it.</summary>
    public static string Of(ImageStatus image) => image.AdmittedAs.Length > 0 ? image.AdmittedAs : image.Name;

    /// <summary>
    /// Whether nodes follow the reference when its registry gives it another meaning. They never follow a workload's tag: its next pod
    /// would run an image that nobody has rolled out.
    /// </summary>
    public static bool MayMove(ImageSetSpec spec, ImageStatus image) =>
        spec.MovedTags == MovedTags.Follow && image.Workload.Length == 0 && !HasDigest(image.Name);

    /// <summary>Returns true if the reference names a digest, so that it cannot move.</summary>
    public static bool HasDigest(string image) => ImageReference.ParseOrNull(image)?.Digest is not null;

    /// <summary>Adds a digest to a reference that has none, and keeps its spelling.</summary>
    public static string Pin(string image, string digest) => HasDigest(image) ? image : $"{image}@{digest}";

    /// <summary>Returns true if admission has probably made one reference of the other: by another registry or path, or by a digest.</summary>
    public static bool IsRewritten(string template, string admitted)
    {
        if (template == admitted || !ImageReference.TryParse(template, out var before) || !ImageReference.TryParse(admitted, out var after))
        {
            return false;
        }

        var isSameVersion = before.Digest is null ? after.Tag is null || after.Tag == before.Tag : after.Digest == before.Digest;
        return isSameVersion && before.BaseName == after.BaseName;
    }
}
