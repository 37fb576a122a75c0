using System.Text.Json;
using Peili.Delivery.Images;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Archives;

/// <summary>Finds the complete platforms of one image. Docker and ctr save a whole index, but only some of its platforms.</summary>
internal sealed class PlatformReader(ArchiveBlobs blobs)
{
    private const int MaxIndexDepth = 4;

    private readonly List<ArchivePlatform> _platforms = [];
    private readonly HashSet<string> _visited = new(StringComparer.Ordinal);
    private Descriptor? _missingPart;
    private Descriptor? _missingManifest;

    /// <summary>Returns null for an artifact, such as an attestation or a signature.</summary>
    /// <exception cref="InvalidDataException">No platform is complete.</exception>
    public ArchiveImage? Read(string? name, Descriptor target)
    {
        Visit(target, []);
        if (_platforms.Count > 0)
        {
            return new ArchiveImage(name, target, _platforms);
        }

        return (_missingPart ?? _missingManifest) is { } missing
            ? throw new InvalidDataException($"it lacks {missing.Digest}, a part of {name ?? "the image"}")
            : null;
    }

    private void Visit(Descriptor blob, Descriptor[] indexes)
    {
        if (!_visited.Add(blob.Digest))
        {
            return;
        }

        if (!blobs.Contains(blob))
        {
            _missingManifest ??= blob;
            return;
        }

        var json = blobs.ReadJson(blob);
        if (json.Field("config").ValueKind == JsonValueKind.Object)
        {
            VisitManifest(blob, json, indexes);
            return;
        }

        if (indexes.Length == MaxIndexDepth)
        {
            throw new InvalidDataException($"its indexes are nested more than {MaxIndexDepth} deep");
        }

        foreach (var child in json.Items("manifests"))
        {
            Visit(child.ToDescriptor(), [.. indexes, blob]);
        }
    }

    private void VisitManifest(Descriptor manifest, JsonElement json, Descriptor[] indexes)
    {
        var config = json.Field("config").ToDescriptor();
        Descriptor[] layers = [.. json.Items("layers").Select(layer => layer.ToDescriptor())];
        var isImage = config.MediaType is "application/vnd.oci.image.config.v1+json" or "application/vnd.docker.container.image.v1+json";
        if (!isImage || !layers.All(layer => layer.MediaType.Contains(".tar", StringComparison.Ordinal)))
        {
            return;
        }

        if (layers.Prepend(config).FirstOrDefault(part => !blobs.Contains(part)) is { } missing)
        {
            _missingPart ??= missing;
            return;
        }

        var settings = blobs.ReadJson(config);
        var os = ArchivePath.Printable(settings.Text("os") ?? "");
        var architecture = ArchivePath.Printable(settings.Text("architecture") ?? "");
        if (os == "unknown")
        {
            return;
        }

        var diffIds = settings.Field("rootfs").Texts("diff_ids");
        if (diffIds.Length != layers.Length || !layers.Zip(diffIds).All(pair => MayHave(pair.First, pair.Second)))
        {
            throw new InvalidDataException($"the manifest {manifest.Digest} and its config list different layers");
        }

        _platforms.Add(new ArchivePlatform(os, architecture, indexes, manifest, config, layers));
    }

    /// <summary>The diffID of a compressed layer is known only when containerd unpacks it.</summary>
    private bool MayHave(Descriptor layer, string diffId)
    {
        using var content = blobs.Open(layer);
        return layer.Digest == diffId || Spool.Detect(content) != Compression.None;
    }
}
