using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Archives;
using Peili.Kubernetes.Rest;
using Peili.Terminal;
using System.Net;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>
/// A registry keeps an image when its tag moves, and tools such as ko write digests into workloads. So a tag that moves leaves its
/// former digest as a name. The plugin removes such names, because only the user has the right to read all workloads.
/// </summary>
internal sealed class FormerDigests(Installation installation, Action<string> writeLine)
{
    /// <summary>The number that stay for each tag if not all workloads can be read.</summary>
    private const int KeptUnchecked = 3;

    public static bool IsFormer(LoadedImage image) => TagOf(image) is not null && image.Spec.Upload is null;

    /// <summary>Gives the content of a tag a name by digest, before <paramref name="next"/> replaces it.</summary>
    public static async Task KeepAsync(
        ApiClient client, LoadedImage tagged, LoadedContent next, Action<string> writeLine, CancellationToken cancellationToken)
    {
        if (FindFormer(tagged, next.Digest) is not { } former)
        {
            return;
        }

        if (!LoadedImageNames.IsValid(former.Spec.Image))
        {
            writeLine($"warning: the former image of {tagged.Spec.Image} is not kept, because its name with a digest is too long");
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

    /// <summary>
    /// Admits a load together with the former digests that it will leave, because one beyond the budget would get no copies. If room is
    /// short, it first removes those that nothing names. Returns the LoadedImages that exist then.
    /// </summary>
    /// <exception cref="LoadException">The images do not fit.</exception>
    public async Task<IReadOnlyList<LoadedImage>> AdmitAsync(
        LoadLimits limits, IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing, CancellationToken cancellationToken)
    {
        var displaced = FindDisplaced(images, existing);
        if (!limits.HasRoomFor(images, [.. existing, .. displaced]))
        {
            await PruneAsync(images, cancellationToken);
            existing = await LoadedImages.ListAsync(installation, cancellationToken);
            displaced = await SelectStayingAsync(FindDisplaced(images, existing), cancellationToken);
        }

        await limits.AdmitAsync(installation, images, [.. existing, .. displaced], writeLine, cancellationToken);
        return existing;
    }

    /// <summary>Removes the former digests that no workload names. A failure is a warning, because the next load tries again.</summary>
    /// <param name="images">The images that are being loaded. Only their former digests may go unchecked.</param>
    /// <param name="cancellationToken">Cancels the calls.</param>
    public async Task PruneAsync(IReadOnlyList<ArchiveImage> images, CancellationToken cancellationToken)
    {
        try
        {
            var formers = (await LoadedImages.ListAsync(installation, cancellationToken)).Where(IsFormer).ToList();
            if (formers.Count == 0)
            {
                return;
            }

            var mentions = new ImageMentions(formers);
            var unread = await mentions.SearchAsync(installation.Client, cancellationToken);
            var tags = images.Select(image => image.Name!.ToString()).ToHashSet(StringComparer.Ordinal);
            foreach (var ofTag in formers.GroupBy(image => TagOf(image)!, StringComparer.Ordinal))
            {
                await PruneTagAsync(ofTag, mentions, unread, tags.Contains(ofTag.Key), cancellationToken);
            }
        }
        catch (ApiException failure)
        {
            writeLine($"warning: the former images of moved tags stay until the next load: {Advice.For(failure)}");
        }
    }

    private static string? TagOf(LoadedImage image) => image.Metadata.Annotations?.GetValueOrDefault(LoadedImage.FormerTagAnnotation);

    /// <summary>Returns the name by digest that a tag leaves when it gets this digest; null if it leaves none.</summary>
    private static LoadedImage? FindFormer(LoadedImage tagged, string nextDigest)
    {
        var tag = LoadedImageNames.Parse(tagged.Spec.Image);
        if (tag.Digest is not null || tagged.Spec.Content is not { } content || content.Digest == nextDigest)
        {
            return null;
        }

        var blank = LoadedImage.Of($"{tag.QualifiedRepository}@{content.Digest}");
        var annotations = new Dictionary<string, string> { [LoadedImage.FormerTagAnnotation] = tagged.Spec.Image };
        return blank with
        {
            Metadata = blank.Metadata with { Annotations = annotations },
            Spec = blank.Spec with { Content = content, Copies = tagged.Spec.Copies },
        };
    }

    /// <summary>Returns the former digests that a load of these images would add.</summary>
    private static List<LoadedImage> FindDisplaced(IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing)
    {
        var byName = existing.ToLookup(image => image.Spec.Image, StringComparer.Ordinal);
        var formers = images.SelectMany(image => byName[$"{image.Name}"].Select(tagged => FindFormer(tagged, $"{image.Target.Digest}")));
        return [.. formers.OfType<LoadedImage>().Where(former => !byName.Contains(former.Spec.Image))];
    }

    private async Task<List<LoadedImage>> SelectStayingAsync(List<LoadedImage> formers, CancellationToken cancellationToken)
    {
        if (formers.Count == 0)
        {
            return formers;
        }

        var mentions = new ImageMentions(formers);
        var unread = await mentions.SearchAsync(installation.Client, cancellationToken);
        var staying = formers.FindAll(former => unread.Count > 0 || mentions.FindUser(former) is not null);
        foreach (var former in staying)
        {
            var user = mentions.FindUser(former) ?? "workloads that cannot be listed";
            writeLine($"{TagOf(former)}: its current image still counts against the budget, because it stays for {user}");
        }

        return staying;
    }

    private async Task PruneTagAsync(
        IGrouping<string, LoadedImage> formers,
        ImageMentions mentions,
        IReadOnlyList<string> unread,
        bool isBeingLoaded,
        CancellationToken cancellationToken)
    {
        if (unread.Count > 0 && !isBeingLoaded)
        {
            return;
        }

        var removable = formers.Where(image => mentions.FindUser(image) is null);
        if (unread.Count > 0)
        {
            removable = removable.OrderByDescending(OldImages.LastLoadOf).Skip(KeptUnchecked);
            writeLine($"{formers.Key}: keeps only its last {KeptUnchecked} former digests, because workloads that may name others "
                + $"cannot be listed: {NameList.Join(unread)}");
        }

        foreach (var image in removable)
        {
            await LoadedImages.TryDeleteAsync(installation.Client, image, IsFormer, cancellationToken);
        }

        if (isBeingLoaded && formers.MaxBy(OldImages.LastLoadOf) is { } latest && mentions.FindUser(latest) is { } user)
        {
            writeLine($"{latest.Spec.Image}: kept for {user}");
        }
    }
}
