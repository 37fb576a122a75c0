using Peili.Delivery.Images;
using Peili.Oci;

namespace Peili.Kubectl.Archives;

/// <summary>Finds the complete platforms of one image. Docker and ctr save a whole index, but only some of its platforms.</summary>
internal sealed class PlatformReader(ArchiveBlobs blobs)
{
    private Descriptor? _missingPart;
    private Descriptor? _missingManifest;

    /// <summary>Returns null for an artifact, such as an attestation or a signature.</summary>
    /// <exception cref="InvalidDataException">No platform is complete.</exception>
    public ArchiveImage? Read(ImageReference? name, Descriptor target)
    {
        var manifests = ImageWalk.FindManifests(target, platform: null, ReadDocument);
        var platforms = manifests.Select(ReadPlatform).OfType<ArchivePlatform>().ToList();
        if (platforms.Count > 0)
        {
            return new ArchiveImage(name, target, platforms);
        }

        if ((_missingPart ?? _missingManifest) is { } missing)
        {
            throw new InvalidDataException($"it lacks {missing.Digest}, a part of {name?.ToString() ?? "the image"}");
        }

        return null;
    }

    private static bool IsContainerImage(Descriptor config, IEnumerable<Descriptor> layers) =>
        config.MediaType is "application/vnd.oci.image.config.v1+json" or "application/vnd.docker.container.image.v1+json"
        && layers.All(layer => layer.MediaType.Contains(".tar", StringComparison.Ordinal));

    private ManifestDocument? ReadDocument(Descriptor blob)
    {
        if (!blobs.Contains(blob))
        {
            _missingManifest ??= blob;
            return null;
        }

        var document = ManifestDocument.ParseOrNull(blobs.ReadVerified(blob));
        if (document is { HasUnreadableDescriptors: true })
        {
            throw new InvalidDataException($"a descriptor in {blob.Digest} lacks a SHA-256 digest");
        }

        return document;
    }

    /// <summary>Returns null for an artifact, and for an image whose blobs are not all there.</summary>
    private ArchivePlatform? ReadPlatform(ImageManifest manifest)
    {
        var layers = manifest.Document.Layers;
        if (manifest.Document.Config is not { } config || !IsContainerImage(config, layers))
        {
            return null;
        }

        foreach (var part in layers.Prepend(config))
        {
            if (!blobs.Contains(part))
            {
                _missingPart ??= part;
                return null;
            }
        }

        var settings = ImageConfig.Parse(blobs.ReadVerified(config));
        var platform = settings.Platform ?? Platform.Linux(architecture: "");
        if (platform.Os == "unknown")
        {
            return null;
        }

        var diffIds = settings.DiffIds ?? [];
        if (diffIds.Count != layers.Count || !layers.Zip(diffIds).All(pair => MayHave(pair.First, pair.Second)))
        {
            throw new InvalidDataException($"the manifest {manifest.Step.Descriptor.Digest} and its config list different layers");
        }

        return new ArchivePlatform(platform, new ImageContent(manifest.Step.Indexes, manifest.Step.Descriptor, config, layers));
    }

    /// <summary>The diffID of a compressed layer is known only when containerd unpacks it.</summary>
    private bool MayHave(Descriptor layer, string diffId)
    {
        using var content = blobs.Open(layer);
        return layer.Digest == Digest.ParseOrNull(diffId) || Spool.Detect(content) != Compression.None;
    }
}
