using Peili.Crds;
using Peili.Kubectl.Common.Archives;
using Peili.Kubernetes.Rest;
using System.Globalization;
using System.Net;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>
/// A registry keeps an image when its tag moves, and tools such as ko write digests into workloads. So a tag that moves leaves its
/// former digest as a name. It stays until <see cref="Room.LoadRoom"/> needs its room, or a user unloads it.
/// </summary>
internal static class FormerDigests
{
    public static bool IsFormer(LoadedImage image) => TagOf(image) is not null && image.Spec.Upload is null;

    /// <summary>Creates the name that <see cref="FindFormer"/> has returned. Call it before the tag moves.</summary>
    public static async Task KeepAsync(ApiClient client, LoadedImage former, Action<string> writeLine, CancellationToken cancellationToken)
    {
        if (!LoadedImageNames.IsValid(former.Spec.Image))
        {
            writeLine($"warning: the former image of {TagOf(former)} is not kept, because its name with a digest is too long");
            return;
        }

        try
        {
            await client.CreateAsync(CrdKinds.LoadedImage, former, cancellationToken);
        }
        catch (ApiException exists) when (exists.StatusCode == HttpStatusCode.Conflict)
        {
            // The digest has a name already. Its time now says that it was the tag's latest image.
            await LoadedImages.StampAsync(client, former, cancellationToken);
        }
    }

    public static string? TagOf(LoadedImage image) => image.Metadata.Annotations?.GetValueOrDefault(LoadedImage.FormerTagAnnotation);

    /// <summary>Returns the tag of a former digest in a backup, which must not become permanent; null for any other image.</summary>
    public static string? FindRestoredTag(ArchiveImage image, LoadedImage? known)
    {
        var isLoadedOnPurpose = image.Name?.Digest is null || (known is not null && TagOf(known) is null);
        return isLoadedOnPurpose ? null : image.FormerTag?.ToString();
    }

    /// <summary>Returns the name by digest that a tag leaves when it gets this digest; null if it leaves none.</summary>
    public static LoadedImage? FindFormer(LoadedImage tagged, string nextDigest)
    {
        var tag = LoadedImageNames.Parse(tagged.Spec.Image);
        if (tag.Digest is not null || tagged.Spec.Content is not { } content || content.Digest == nextDigest)
        {
            return null;
        }

        var blank = LoadedImage.Of($"{tag.QualifiedRepository}@{content.Digest}");
        var annotations = new Dictionary<string, string>
        {
            [LoadedImage.FormerTagAnnotation] = tagged.Spec.Image,

            // The API server's times have whole seconds, and a tag can move twice in one.
            [LoadedImage.LoadedAtAnnotation] = DateTime.UtcNow.ToString("O", CultureInfo.InvariantCulture),
        };
        return blank with
        {
            Metadata = blank.Metadata with { Annotations = annotations },
            Spec = blank.Spec with { Content = content, Copies = tagged.Spec.Copies },
        };
    }

    /// <summary>Returns the former digests that a load of these images would add.</summary>
    public static List<LoadedImage> FindDisplaced(IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing)
    {
        var byName = existing.ToLookup(image => image.Spec.Image, StringComparer.Ordinal);
        var formers = images.SelectMany(image => byName[$"{image.Name}"].Select(tagged => FindFormer(tagged, $"{image.Target.Digest}")));
        return [.. formers.OfType<LoadedImage>().Where(former => !byName.Contains(former.Spec.Image))];
    }
}
