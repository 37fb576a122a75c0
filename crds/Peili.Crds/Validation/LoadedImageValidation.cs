using Peili.Crds.Schema;
using Peili.Oci;

namespace Peili.Crds;

/// <summary>The rules of LoadedImage beyond its bounds. The operator checks them, because no API server can derive the name.</summary>
public static class LoadedImageValidation
{
    /// <summary>Returns the fields that break a rule.</summary>
    public static IReadOnlyList<ValidationError> Validate(LoadedImage image)
    {
        ArgumentNullException.ThrowIfNull(image);
        var check = new FieldCheck();
        check.IsReadable(image);
        if (check.Matches("spec.image", image.Spec.Image, Patterns.LoadedName, Patterns.LoadedNameMessage))
        {
            var name = LoadedImageNames.ObjectNameOf(image.Spec.Image);
            check.Holds("metadata.name", image.Key.Name == name, $"must be {name} for this image");
            check.Holds("spec.image", LoadedImageNames.IsValid(image.Spec.Image), Patterns.LoadedNameMessage);
        }

        if (image.Spec.Content is { } content)
        {
            Check(check, "spec.content", content, image.Spec.Image);
        }

        if (image.Spec.Upload is { } upload)
        {
            Check(check, "spec.upload.content", upload.Content, image.Spec.Image);
            check.Matches("spec.upload.tokenDigest", upload.TokenDigest, Patterns.Digest, Patterns.DigestMessage);
        }

        return check.Errors;
    }

    private static void Check(FieldCheck check, string path, LoadedContent content, string name)
    {
        check.Matches($"{path}.digest", content.Digest, Patterns.Digest, Patterns.DigestMessage);
        check.AllMatch($"{path}.manifests", content.Manifests, Patterns.Digest, Patterns.DigestMessage);
        if (ImageReference.ParseStored(name)?.Digest is { } named)
        {
            check.Holds($"{path}.digest", content.Digest == named.ToString(), "must be the digest in spec.image");
        }
    }
}
