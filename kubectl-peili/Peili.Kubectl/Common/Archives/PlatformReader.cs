using Peili.Delivery.Images;
using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>Finds the complete platforms of one image. Docker and ctr save a whole index, but only some of its platforms.</summary>
/// <param name="blobs">The archive.</param>
/// <param name="isOnNodes">Returns true for a layer that the archive need not have.</param>
internal sealed class PlatformReader(ArchiveBlobs blobs, Func<Descriptor, bool>? isOnNodes = null)
{
    /// <summary>Agents run only on these.</summary>
    private static readonly Platform[] s_nodePlatforms = [Platform.Linux("amd64"), Platform.Linux("arm64")];

    private readonly Dictionary<Digest, ManifestDocument?> _documents = [];
    private Descriptor? _missingPart;
    private Descriptor? _missingManifest;

    public static bool IsOfNodes(Platform platform) => s_nodePlatforms.Contains(platform);

    /// <summary>Returns null for an artifact, such as an attestation or a signature.</summary>
    /// <exception cref="InvalidDataException">No platform is complete, or one that a node would run is broken.</exception>
    public ArchiveImage? Read(ImageReference? name, Descriptor target)
    {
        var choices = s_nodePlatforms
            .SelectMany(node => ImageWalk.FindManifests(target, node, ReadDocument).Select(manifest => new Choice(node, manifest)))
            .ToLookup(choice => choice.Manifest.Step.Descriptor.Digest);
        var platforms = ImageWalk.FindManifests(target, platform: null, ReadDocument)
            .Select(manifest => ReadPlatform(manifest, [.. choices[manifest.Step.Descriptor.Digest]]))
            .OfType<ArchivePlatform>().ToList();
        if (platforms.Count > 0)
        {
            return AddFurtherEntries(new ArchiveImage(name, target, platforms, blobs));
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

    private ArchiveImage AddFurtherEntries(ArchiveImage image)
    {
        var further = new List<ArchivePlatform>();
        var missing = new List<Digest>();
        var chosen = image.Platforms.Where(entry => entry.NodePlatforms.Count > 0).Select(entry => entry.Content.Manifest.Digest);
        var fetched = image.NodePlatforms.SelectMany(node => ImageWalk.FindFetched(image.Target, node, ReadOrNote));
        foreach (var manifest in fetched.ExceptBy(chosen, manifest => manifest.Step.Descriptor.Digest))
        {
            if (ReadFurtherEntry(manifest, image) is { } entry)
            {
                further.Add(entry);
            }
            else
            {
                missing.Add(manifest.Step.Descriptor.Digest);
            }
        }

        return image with { FurtherEntries = further, MissingEntries = [.. missing.Distinct()] };

        ManifestDocument? ReadOrNote(Descriptor blob)
        {
            var document = ReadDocument(blob);
            if (document is null)
            {
                missing.Add(blob.Digest);
            }

            return document;
        }
    }

    /// <summary>Returns null if the entry is incomplete or broken. containerd also fetches an artifact that has no platform.</summary>
    private ArchivePlatform? ReadFurtherEntry(ImageManifest manifest, ArchiveImage image)
    {
        var (step, document) = manifest;
        if (document.HasUnreadableDescriptors || document.Config is not { } config || !IsComplete(config, document.Layers))
        {
            return null;
        }

        if (image.Platforms.FirstOrDefault(platform => platform.Content.Manifest.Digest == step.Descriptor.Digest) is { } unpacked)
        {
            return HasLayersOf(unpacked.DiffIds, document.Layers) ? unpacked : null;
        }

        var content = new ImageContent(step.Indexes, step.Descriptor, config, document.Layers);
        return new ArchivePlatform(step.Platform ?? Platform.Linux(architecture: ""), content) { DiffIds = [], NodePlatforms = [] };
    }

    private ManifestDocument? ReadDocument(Descriptor blob)
    {
        if (_documents.TryGetValue(blob.Digest, out var known))
        {
            return known;
        }

        if (!blobs.Contains(blob))
        {
            _missingManifest ??= blob;
            return null;
        }

        var document = ManifestDocument.ParseOrNull(blobs.ReadVerified(blob));
        _documents[blob.Digest] = document;
        return document;
    }

    /// <summary>Returns null for an artifact, and for an image whose blobs are not all there.</summary>
    private ArchivePlatform? ReadPlatform(ImageManifest manifest, List<Choice> choices)
    {
        var layers = manifest.Document.Layers;
        var digest = manifest.Step.Descriptor.Digest;
        if (manifest.Document.HasUnreadableDescriptors && choices.Count > 0)
        {
            throw new InvalidDataException($"a descriptor in {digest} lacks a SHA-256 digest");
        }

        if (manifest.Document.Config is not { } config || !IsContainerImage(config, layers) || !IsComplete(config, layers))
        {
            return null;
        }

        var settings = ImageConfig.Parse(blobs.ReadVerified(config));
        var platform = manifest.Step.Platform ?? settings.Platform ?? Platform.Linux(architecture: "");
        if (platform.Os == "unknown")
        {
            return null;
        }

        List<Digest> diffIds = [.. (settings.DiffIds ?? []).Select(Digest.ParseOrNull).OfType<Digest>()];
        var nodes = choices.Where(choice => choice.Manifest.Fits(choice.Node, settings)).Select(choice => choice.Node).ToList();
        if (nodes.Count > 0 && !HasLayersOf(diffIds, layers))
        {
            throw new InvalidDataException(
                $"the manifest {digest} and its config list different layers: a diff ID is wrong, so no node could unpack the image");
        }

        var content = new ImageContent(manifest.Step.Indexes, manifest.Step.Descriptor, config, layers);
        return new ArchivePlatform(platform, content) { DiffIds = diffIds, NodePlatforms = nodes };
    }

    private bool IsComplete(Descriptor config, IEnumerable<Descriptor> layers)
    {
        foreach (var part in layers.Where(layer => isOnNodes?.Invoke(layer) != true).Prepend(config))
        {
            if (!blobs.Contains(part))
            {
                _missingPart ??= part;
                return false;
            }
        }

        return true;
    }

    private bool HasLayersOf(IReadOnlyList<Digest> diffIds, IReadOnlyList<Descriptor> layers) =>
        diffIds.Count == layers.Count && layers.Zip(diffIds).All(pair => MayHave(pair.First, pair.Second));

    /// <summary>The diff ID of a compressed layer takes long to compute, and is checked during the upload.</summary>
    private bool MayHave(Descriptor layer, Digest diffId)
    {
        using var content = blobs.TryOpen(layer);
        return content is null || layer.Digest == diffId || Spool.Detect(content) != Compression.None;
    }

    /// <summary>The manifest that containerd chooses on a node.</summary>
    private sealed record Choice(Platform Node, ImageManifest Manifest);
}
