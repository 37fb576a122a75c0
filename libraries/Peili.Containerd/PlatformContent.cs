namespace Peili.Containerd;

/// <summary>Checks which parts of an image a store has for one platform. It reads each manifest once, so it is for one query.</summary>
/// <param name="read">Returns a manifest or config; null if it is absent.</param>
/// <param name="contains">Returns true if the namespace has a blob.</param>
/// <param name="platform">Null for any platform.</param>
public sealed class PlatformContent(Func<Digest, byte[]?> read, Func<Digest, bool> contains, Platform? platform)
{
    private readonly Dictionary<Digest, ManifestDocument?> _manifests = [];

    /// <summary>Reads manifests and configs from a content store.</summary>
    public PlatformContent(ContentStore store, Func<Digest, bool> contains, Platform? platform)
        : this(digest => store.TryReadBlob(digest, Manifest.MaxLength), contains, platform)
    {
    }

    /// <summary>
    /// Finds the part of an image that this node has pulled: the most complete of its own platform, or else any, as for an image volume.
    /// An image that cannot be read counts as absent.
    /// </summary>
    public static PlatformImage FindOwn(ContentStore store, ImageStoreSnapshot snapshot, Digest target)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        try
        {
            var own = new PlatformContent(store, snapshot.Contains, Platform.Node).FindMostComplete(target);
            return own == PlatformImage.None ? new PlatformContent(store, snapshot.Contains, platform: null).Find(target) : own;
        }
        catch (IOException)
        {
            // The watcher logs manifests that it cannot read.
            return PlatformImage.None;
        }
    }

    /// <summary>Returns true if a manifest or index is there, but no image in it for this node's platform.</summary>
    public static bool LacksOwnPlatform(ContentStore store, ImageStoreSnapshot snapshot, Digest target)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        try
        {
            var content = new PlatformContent(store, snapshot.Contains, Platform.Node);
            return content.ReadManifest(target) is not null && content.Find(target) == PlatformImage.None;
        }
        catch (IOException)
        {
            // The watcher logs manifests that it cannot read.
            return false;
        }
    }

    /// <summary>Returns <see cref="FindGap"/> for this node's platform. An image that cannot be read has none.</summary>
    public static EntryGap FindOwnGap(ContentStore store, ImageStoreSnapshot snapshot, Digest target)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        try
        {
            return new PlatformContent(store, snapshot.Contains, Platform.Node).FindGap(target);
        }
        catch (IOException)
        {
            // The watcher logs manifests that it cannot read.
            return EntryGap.None;
        }
    }

    /// <summary>Checks the image of a manifest or index.</summary>
    /// <exception cref="IOException">A blob cannot be read.</exception>
    public ImageCompleteness Check(Digest target) => Find(target).Completeness;

    /// <summary>Finds the part that containerd runs on the platform. For any platform, it is the most complete part.</summary>
    /// <exception cref="IOException">A blob cannot be read.</exception>
    public PlatformImage Find(Digest target)
    {
        try
        {
            var manifests = ImageWalk.FindManifests(new Descriptor("", target, 0), platform, blob => ReadManifest(blob.Digest));
            return manifests.Select(Inspect).MaxBy(image => image.Completeness) ?? PlatformImage.None;
        }
        catch (InvalidDataException)
        {
            // Its indexes are nested too deep to be mirrored.
            return PlatformImage.None;
        }
    }

    /// <summary>
    /// Finds the most complete of the entries with the files that containerd runs. It may have taken the layers from the zstd entry, and
    /// not from the gzip entry before it.
    /// </summary>
    /// <exception cref="IOException">A blob cannot be read.</exception>
    public PlatformImage FindMostComplete(Digest target)
    {
        var first = Find(target);
        if (first.Completeness != ImageCompleteness.Partial || ListFitting(target).Manifests is not [var run, _, ..] manifests)
        {
            return first;
        }

        var files = ReadDiffIds(run);
        return manifests.Skip(1).Where(other => files is not null && ReadDiffIds(other)?.SequenceEqual(files) == true)
            .Select(Inspect).Prepend(first)
            .MaxBy(image => (image.Completeness, image.Layers.Count(layer => contains(layer.Digest))))!;
    }

    /// <summary>Returns what the store lacks of the entries that fit the platform, although one of them is complete.</summary>
    /// <exception cref="IOException">A blob cannot be read.</exception>
    public EntryGap FindGap(Digest target)
    {
        var (manifests, lacksManifest) = ListFitting(target);
        if (!lacksManifest && manifests.TrueForAll(HasAllBlobs))
        {
            return EntryGap.None;
        }

        if (Check(target) == ImageCompleteness.Complete)
        {
            return EntryGap.OtherEntry;
        }

        return FindMostComplete(target).Completeness == ImageCompleteness.Complete ? EntryGap.FirstEntry : EntryGap.None;
    }

    private (List<ImageManifest> Manifests, bool LacksManifest) ListFitting(Digest target)
    {
        var lacksManifest = false;
        try
        {
            var root = new Descriptor("", target, 0);
            List<ImageManifest> manifests = platform is null ? [] : [.. ImageWalk.FindFitting(root, platform, Read)];
            return (manifests, lacksManifest);
        }
        catch (InvalidDataException)
        {
            // An entry is nested too deep to be mirrored.
            return ([], true);
        }

        ManifestDocument? Read(Descriptor blob)
        {
            var document = ReadManifest(blob.Digest);
            lacksManifest |= document is null;
            return document;
        }
    }

    private bool HasAllBlobs(ImageManifest manifest) =>
        !manifest.Document.HasUnreadableDescriptors && manifest.Document.Children.All(blob => contains(blob.Digest));

    private IReadOnlyList<string>? ReadDiffIds(ImageManifest manifest) =>
        manifest.Document.Config is { } config ? ReadConfig(config.Digest)?.DiffIds : null;

    private PlatformImage Inspect(ImageManifest manifest)
    {
        var document = manifest.Document;
        var config = document.Config is { } descriptor ? ReadConfig(descriptor.Digest) : null;
        if (platform is not null && config is not null && !manifest.Fits(platform, config))
        {
            return PlatformImage.None;
        }

        var isComplete = config is not null && !document.HasUnreadableDescriptors && document.Layers.All(layer => contains(layer.Digest));

        // A layer is a blob, whatever media type an artifact gives it.
        Descriptor[] layers = [.. document.Layers.Select(layer => new Descriptor("", layer.Digest, Math.Max(layer.Size, 0)))];
        var completeness = isComplete ? ImageCompleteness.Complete : ImageCompleteness.Partial;
        return new PlatformImage(completeness, manifest.Step.Descriptor.Digest, layers);
    }

    private ManifestDocument? ReadManifest(Digest digest)
    {
        if (!_manifests.TryGetValue(digest, out var document))
        {
            document = contains(digest) && read(digest) is { } json ? ManifestDocument.ParseOrNull(json) : null;
            _manifests[digest] = document;
        }

        return document;
    }

    private ImageConfig? ReadConfig(Digest digest)
    {
        try
        {
            return contains(digest) && read(digest) is { } json ? ImageConfig.Parse(json) : null;
        }
        catch (InvalidDataException)
        {
            // containerd could not use this config either.
            return null;
        }
    }
}
