namespace Peili.Containerd;

/// <summary>Checks which parts of an image a store has for one platform.</summary>
/// <param name="read">Returns a manifest or config; null if it is absent.</param>
/// <param name="contains">Returns true if the namespace has a blob.</param>
/// <param name="platform">Null for any platform.</param>
public sealed class PlatformContent(Func<Digest, byte[]?> read, Func<Digest, bool> contains, Platform? platform)
{
    /// <summary>Reads manifests and configs from a content store.</summary>
    public PlatformContent(ContentStore store, Func<Digest, bool> contains, Platform? platform)
        : this(digest => store.TryReadBlob(digest, Manifest.MaxLength), contains, platform)
    {
    }

    /// <summary>
    /// Finds the part of an image that this node has pulled: that of its own platform, or else any, as for an image volume.
    /// An image that cannot be read counts as absent.
    /// </summary>
    public static PlatformImage FindOwn(ContentStore store, ImageStoreSnapshot snapshot, Digest target)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        try
        {
            var own = new PlatformContent(store, snapshot.Contains, Platform.Node).Find(target);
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

    /// <summary>Checks the image of a manifest or index.</summary>
    /// <exception cref="IOException">A blob cannot be read.</exception>
    public ImageCompleteness Check(Digest target) => Find(target).Completeness;

    /// <summary>Finds the part that containerd pulls on the platform. For any platform, it is the most complete part.</summary>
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

    private ManifestDocument? ReadManifest(Digest digest) =>
        contains(digest) && read(digest) is { } json ? ManifestDocument.ParseOrNull(json) : null;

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
