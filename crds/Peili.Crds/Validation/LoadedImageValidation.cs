using Peili.Crds.Schema;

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
        if (check.Matches("spec.image", image.Spec.Image, Patterns.TaggedImage, Patterns.TaggedImageMessage))
        {
            var name = LoadedImageNames.ObjectNameOf(image.Spec.Image);
            check.Holds("metadata.name", image.Key.Name == name, $"must be {name} for this image");
        }

        if (image.Spec.Content is { } content)
        {
            Check(check, "spec.content", content);
        }

        if (image.Spec.Upload is { } upload)
        {
            Check(check, "spec.upload.content", upload.Content);
            check.Matches("spec.upload.tokenDigest", upload.TokenDigest, Patterns.Digest, Patterns.DigestMessage);
        }

        return check.Errors;
    }

    private static void Check(FieldCheck check, string path, LoadedContent content)
    {
        check.Matches($"{path}.digest", content.Digest, Patterns.Digest, Patterns.DigestMessage);
        check.AllMatch($"{path}.manifests", content.Manifests, Patterns.Digest, Patterns.DigestMessage);
    }
}
