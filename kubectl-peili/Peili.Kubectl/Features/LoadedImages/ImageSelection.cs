using Peili.AgentApi.Arguments;
using Peili.Crds;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Chooses the names and platforms under which the images of archives are loaded, and reports those that cannot be.</summary>
/// <param name="options">The user's options.</param>
/// <param name="prefix">An allowed prefix, for remedies.</param>
/// <param name="report">Receives the images that are left out.</param>
internal sealed class ImageSelection(LoadOptions options, string prefix, LoadReport report)
{
    public const string ReservedReason = "the name is reserved for Peili's own images or the sandbox image (NameReserved)";

    /// <summary>crane writes this tag into a Docker archive for a name by digest.</summary>
    private const string LostDigestTag = "i-was-a-digest";

    /// <summary>The cluster's LoadedImages.</summary>
    public IReadOnlyList<LoadedImage> Loaded { get; init; } = [];

    /// <summary>Returns one image for each valid name.</summary>
    /// <exception cref="UsageException">One new name is given for several images.</exception>
    public IReadOnlyList<ArchiveImage> Select(IReadOnlyList<ArchiveImage> images)
    {
        // An entry without a name often repeats a named image, or one of its platforms.
        var named = images.Where(image => image.Name is not null).SelectMany(image => image.Blobs).Select(blob => blob.Digest).ToHashSet();
        var wanted = images.Where(image => image.Name is not null || !named.Contains(image.Target.Digest)).ToList();
        var isSingle = IsOneImage(wanted);
        if (options.NewName is [.., not '/'] && !isSingle)
        {
            throw new UsageException($"there are several images, so --as needs a prefix with a final slash, such as {prefix}/");
        }

        var renamed = wanted.Select(image => TryOrRefuse(() => image with { Name = ChooseName(image, isSingle) })).OfType<ArchiveImage>();
        var selected = new List<ArchiveImage>();
        foreach (var sameName in renamed.GroupBy(image => image.Name!))
        {
            if (LoadedImageNames.IsReserved(sameName.Key))
            {
                report.Skip(sameName.Key.ToString(), ReservedReason);
            }
            else if (TryOrRefuse(() => RequireEntries(Combine([.. sameName]), Loaded)) is { } image)
            {
                selected.Add(image);
            }
        }

        return selected;
    }

    /// <summary>Describes an image for its LoadedImage.</summary>
    public static LoadedContent ContentOf(ArchiveImage image) => new()
    {
        Digest = image.Target.Digest.ToString(),
        MediaType = MediaTypeOf(image),
        TargetSize = (int)image.Target.Size,
        Size = image.Blobs.Sum(blob => blob.Size),
        Manifests = [.. image.Manifests.Select(digest => digest.ToString())],
        Platforms = [.. image.NodePlatforms.Distinct().Select(platform => platform.ToString())],
        Blobs = LoadedContent.ListBlobs(image.Blobs),
    };

    /// <summary>Leaves out the platforms that no node would fetch, which would only fill the budget.</summary>
    /// <exception cref="LoadException">None is left.</exception>
    public static ArchiveImage KeepNodePlatforms(ArchiveImage image)
    {
        if (!image.NodePlatforms.Any())
        {
            if (image.Platforms.Select(entry => entry.Platform).FirstOrDefault(PlatformReader.IsOfNodes) is { } wanted)
            {
                throw new LoadException(
                    $"no node can run {image.Name}: containerd runs the first entry of its index for {wanted}, and the archive has only "
                    + "other entries. Save it with all entries, or without its index");
            }

            var platforms = ArchivePath.Printable(string.Join(", ", image.Platforms.Select(platform => platform.Platform)));
            throw new LoadException(
                $"no node can run {image.Name}: it is built for {platforms}, and Peili's nodes are linux/amd64 or linux/arm64");
        }

        return image with { Platforms = [.. image.Platforms.Where(platform => platform.NodePlatforms.Count > 0)] };
    }

    /// <summary>
    /// Returns the image if every supported containerd can pull it. An index that is loaded already passes too: the nodes may have the
    /// rest, and a backup must be able to restore what they had.
    /// </summary>
    /// <exception cref="LoadException">Not all entries that containerd fetches can be stored.</exception>
    public static ArchiveImage RequireEntries(ArchiveImage image, IEnumerable<LoadedImage> loaded)
    {
        if (image.Manifests.Count() > LoadedContent.MaxManifests)
        {
            throw new LoadException($"{image.Name} has {image.Manifests.Count()} index entries that containerd fetches, and nodes store "
                + $"at most {LoadedContent.MaxManifests}. Save it without its index");
        }

        var digest = image.Target.Digest.ToString();
        if (image.MissingEntries is [var missing, ..] && !loaded.Any(other => other.Spec.Content?.Digest == digest))
        {
            throw new LoadException($"{image.Name} lacks the entry {missing} of its index, so some releases of containerd could not "
                + "pull it. Save it with all entries for its platforms, or without its index");
        }

        return image;
    }

    /// <summary>Returns the last part of a name, with its tag or else its digest.</summary>
    public static string ShortNameOf(ImageReference name) =>
        name.Tag is null ? $"{name.BaseName}@{name.Digest}" : $"{name.BaseName}:{name.Tag}";

    private static string MediaTypeOf(ArchiveImage image) => image.Target.MediaType switch
    {
        "" when image.Platforms[0].Content.Indexes.Count > 0 => MediaTypes.OciIndex,
        "" => MediaTypes.OciManifest,
        var stated => stated,
    };

    /// <summary>Returns true for one image under any names, and for the platforms of one name.</summary>
    private static bool IsOneImage(List<ArchiveImage> images) => images.DistinctBy(image => image.Target.Digest).Count() <= 1
        || (images.DistinctBy(image => image.Name).Count() == 1 && MergedImage.CanMerge(images));

    /// <summary>Makes one image of all that have the same name.</summary>
    private static ArchiveImage Combine(List<ArchiveImage> images)
    {
        var runnable = images.Where(image => image.NodePlatforms.Any()).DefaultIfEmpty(images[0]).Select(KeepNodePlatforms);

        // Bundles overlap, and may have one image in different formats or with different platforms. Its config identifies it.
        var distinct = new List<ArchiveImage>();
        foreach (var image in runnable.OrderByDescending(image => image.Platforms.Count).ThenBy(image => image.MissingEntries.Count))
        {
            var known = distinct.SelectMany(ConfigsOf);
            if (ConfigsOf(image).Except(known).Any())
            {
                distinct.Add(image);
            }
        }

        if (!MergedImage.CanMerge(distinct))
        {
            throw new LoadException($"several images would be named {images[0].Name}. Save and load them one by one");
        }

        return distinct.Count == 1 ? distinct[0] : MergedImage.Merge(distinct);

        static IEnumerable<Digest> ConfigsOf(ArchiveImage image) => image.Platforms.Select(platform => platform.Content.Config.Digest);
    }

    private ArchiveImage? TryOrRefuse(Func<ArchiveImage> step)
    {
        try
        {
            return step();
        }
        catch (LoadException refusal)
        {
            report.Refuse(refusal.Message);
            return null;
        }
    }

    private ImageReference ChooseName(ArchiveImage image, bool isSingle)
    {
        var text = options.NewName;
        if (text is null or [.., '/'])
        {
            var own = image.Name ?? throw new LoadException(isSingle
                ? $"the image has no name. Give it one:\n  {options.Command} --as {prefix}/app:latest"
                : $"the image {image.Target.Digest} has no name. Save it by its tag, or load it alone with --as. "
                    + "crane pull --format oci --annotate-ref keeps a name by digest");
            text = text is null ? own.ToString() : text + ShortNameOf(own);
        }

        if (ImageReference.ParseOrNull(text) is not { } name || !LoadedImageNames.IsValid(name.ToString()))
        {
            throw new LoadException($"{text} is not a valid name with a tag or digest. Use --as {prefix}/NAME:TAG, in lower case");
        }

        if (name.Tag == LostDigestTag && options.NewName is null)
        {
            throw new LoadException($"{name} has lost its digest in this archive. Save it with crane pull --format oci --annotate-ref");
        }

        if (name.Digest is { } digest && digest != image.Target.Digest)
        {
            throw new LoadException($"{name} has the digest {image.Target.Digest} in this archive. Save it unchanged, with its index");
        }

        return name;
    }
}
