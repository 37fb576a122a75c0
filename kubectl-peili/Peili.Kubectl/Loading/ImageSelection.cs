using Peili.Crds;
using Peili.Kubectl.Archives;
using Peili.NodeAgent.Common;
using Peili.Oci;

namespace Peili.Kubectl.Loading;

/// <summary>Chooses the names and platforms under which the images of an archive are loaded.</summary>
/// <param name="command">The user's command without <c>--as</c>, for remedies.</param>
/// <param name="kubectl">kubectl with the user's options for the cluster, for remedies.</param>
/// <param name="mirrors">All RegistryMirrors.</param>
internal sealed class ImageSelection(string command, string kubectl, IReadOnlyList<RegistryMirror> mirrors)
{
    private List<RegistryMirror> Mirroring => [.. mirrors.Where(mirror => mirror.Spec.Mode == MirrorMode.Mirror)];

    private List<string> Prefixes => [.. Mirroring.SelectMany(mirror => mirror.Spec.LoadedImages.Prefixes)];

    private string SuggestedPrefix => Prefixes.FirstOrDefault(LoadedImageNames.DefaultDomain);

    /// <summary>Returns images with valid and allowed names.</summary>
    /// <param name="images">Those of the archive.</param>
    /// <param name="newName">A name for the only image, or a prefix with a final slash for all of them; null to keep the names.</param>
    /// <exception cref="LoadException">An image cannot be loaded as it is.</exception>
    public IReadOnlyList<ArchiveImage> Select(IReadOnlyList<ArchiveImage> images, string? newName)
    {
        if (Mirroring.Count == 0)
        {
            throw new LoadException("no RegistryMirror has spec.mode Mirror, so no node can store an image");
        }

        var tagged = images.Where(image => image.Name is { Digest: null }).ToList();
        var untagged = images.ExceptBy(tagged.Select(image => image.Target.Digest), image => image.Target.Digest);
        List<ArchiveImage> all = [.. tagged, .. untagged.Select(image => image with { Name = null })];
        var named = Rename(all, newName).DistinctBy(image => (image.Name, image.Target.Digest)).ToList();
        if (named.GroupBy(image => image.Name).FirstOrDefault(same => same.Count() > 1) is { } ambiguous)
        {
            throw new LoadException($"several images would be named {ambiguous.Key}. Save and load them one by one");
        }

        if (named.Find(image => !LoadedImageNames.IsValid(image.Name!.ToString())) is { } invalid)
        {
            throw InvalidName(invalid.Name!.ToString());
        }

        CheckPrefixes(named);
        return [.. named.Select(KeepNodePlatforms)];
    }

    /// <summary>Describes an image for its LoadedImage.</summary>
    public static LoadedContent ContentOf(ArchiveImage image) => new()
    {
        Digest = image.Target.Digest.ToString(),
        MediaType = MediaTypeOf(image),
        TargetSize = (int)image.Target.Size,
        Size = image.Blobs.Sum(blob => blob.Size),
        Manifests = [.. image.Platforms.SelectMany(platform => platform.Content.Indexes.Append(platform.Content.Manifest))
            .Select(manifest => manifest.Digest).Except([image.Target.Digest]).Select(digest => digest.ToString())],
        Platforms = [.. image.Platforms.Select(PlatformOf).Distinct(StringComparer.Ordinal)],
    };

    private static string MediaTypeOf(ArchiveImage image) => image.Target.MediaType switch
    {
        "" when image.Platforms[0].Content.Indexes.Count > 0 => MediaTypes.OciIndex,
        "" => MediaTypes.OciManifest,
        var stated => stated,
    };

    /// <summary>Leaves out the variant, which a Node does not report.</summary>
    private static string PlatformOf(ArchivePlatform image) => ArchivePath.Printable($"{image.Platform.Os}/{image.Platform.Architecture}");

    /// <summary>Agents run only on these platforms, so the others would only fill the budget.</summary>
    private static ArchiveImage KeepNodePlatforms(ArchiveImage image)
    {
        var kept =
            image with { Platforms = [.. image.Platforms.Where(platform => PlatformOf(platform) is "linux/amd64" or "linux/arm64")] };
        return kept.Platforms.Count > 0 ? kept : throw new LoadException(
            $"no node can run {image.Name}: it is built for {string.Join(", ", image.Platforms.Select(PlatformOf))}, "
            + "and Peili's nodes are linux/amd64 or linux/arm64");
    }

    private static string ShortNameOf(ImageReference name) => $"{name.BaseName}:{name.Tag}";

    private ImageReference ParseName(string text) => ImageReference.ParseOrNull(text) ?? throw InvalidName(text);

    private LoadException InvalidName(string name) =>
        new($"{name} is not a valid name with a tag. Use --as {SuggestedPrefix}/NAME:TAG, in lower case");

    private IEnumerable<ArchiveImage> Rename(List<ArchiveImage> images, string? newName)
    {
        var isSingle = images.DistinctBy(image => image.Target.Digest).Count() == 1;
        if (newName is not null && !newName.EndsWith('/'))
        {
            return isSingle
                ? [images[0] with { Name = ParseName(newName) }]
                : throw new UsageException(
                    $"the archive has several images, so --as needs a prefix with a final slash, such as {SuggestedPrefix}/");
        }

        if (images.Exists(image => image.Name is null))
        {
            throw new LoadException(isSingle
                ? $"the image has no name. Give it one:\n  {command} --as {SuggestedPrefix}/app:latest"
                : "the archive has several images, and not all have a name. Save them by name, or load them one by one with --as");
        }

        return newName is null
            ? images
            : images.Select(image => image with { Name = ParseName(newName + ShortNameOf(image.Name!)) });
    }

    private void CheckPrefixes(List<ArchiveImage> images)
    {
        var refused = images.Select(image => image.Name!).Where(name => !LoadedImageNames.IsAllowed(Prefixes, name.ToString())).ToList();
        if (refused.Count == 0)
        {
            return;
        }

        var message = $"no RegistryMirror allows loading {string.Join(", ", refused)}.";
        if (Prefixes.Count > 0)
        {
            var newName = $"{SuggestedPrefix}/{(images.Count == 1 ? ShortNameOf(refused[0]) : "")}";
            message += $"\nLoad it under another name, and use that name in your pods:\n  {command} --as {newName}";
        }

        message += "\nTo keep the name, allow it. Whoever may load can then replace this image on every node:";
        var repositories = refused.ConvertAll(name => name.QualifiedRepository);
        foreach (var mirror in Mirroring)
        {
            var prefixes = mirror.Spec.LoadedImages.Prefixes.Union(repositories, StringComparer.Ordinal);
            var patch = "{\"spec\":{\"loadedImages\":{\"prefixes\":[\"" + string.Join("\",\"", prefixes) + "\"]}}}";
            message += $"\n  {kubectl} patch registrymirror {mirror.Key.Name} --type=merge -p '{patch}'";
        }

        throw new LoadException(message);
    }
}
