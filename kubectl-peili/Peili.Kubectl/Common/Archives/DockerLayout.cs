using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Kubernetes.Serialization;
using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>Reads manifest.json, which crane and Docker before 25 write. It has no registry manifests, so they are generated.</summary>
internal static class DockerLayout
{
    public const string ManifestFile = "manifest.json";

    private const string LayerType = "application/vnd.oci.image.layer.v1.tar";

    public static void Read(ArchiveBlobs blobs, ArchiveContents contents)
    {
        var layers = new Dictionary<string, Descriptor>(StringComparer.Ordinal);
        foreach (var entry in JsonElement.Parse(blobs.ReadFile(ManifestFile)).Items())
        {
            var names = entry.Texts("RepoTags").Select(ImageReference.ParseOrNull).DefaultIfEmpty().ToList();
            var subject = names[0]?.ToString() ?? ArchivePath.Printable(entry.Text("Config") ?? "an entry");
            if (contents.TryRead(subject, () => new PlatformReader(blobs).Read(null, GenerateManifest(blobs, entry, layers))) is { } image)
            {
                contents.Images.AddRange(names.Select(name => image with { Name = name }));
            }
        }
    }

    private static Descriptor GenerateManifest(ArchiveBlobs blobs, JsonElement entry, Dictionary<string, Descriptor> known)
    {
        var configPath = entry.Text("Config") ?? "";
        var configBytes = blobs.ReadFile(configPath);
        var config = ArchiveDescriptors.Describe("application/vnd.oci.image.config.v1+json", configBytes);
        CheckAgainstName(config, configPath);
        blobs.Add(config, configPath);

        var diffIds = ImageConfig.Parse(configBytes).DiffIds ?? [];
        var paths = entry.Texts("Layers");
        if (diffIds.Count != paths.Length || !diffIds.All(diffId => Digest.TryParse(diffId, out _)))
        {
            throw new InvalidDataException($"the layers in {ManifestFile} do not match the config {config.Digest}");
        }

        var layers = new JsonArray();
        foreach (var (path, diffId) in paths.Zip(diffIds))
        {
            if (!known.TryGetValue(path, out var layer))
            {
                layer = ReadLayer(blobs, path, Digest.Parse(diffId));
                known[path] = layer;
                blobs.Add(layer, path);
            }

            layers.Add((JsonNode)layer.ToJson());
        }

        var json = new JsonObject
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = MediaTypes.OciManifest,
            ["config"] = config.ToJson(),
            ["layers"] = layers,
        };
        var bytes = Encoding.UTF8.GetBytes(json.ToJsonString());
        var manifest = ArchiveDescriptors.Describe(MediaTypes.OciManifest, bytes);
        blobs.Add(manifest, bytes);
        return manifest;
    }

    /// <summary>The digest of an uncompressed layer is its diffID. containerd verifies it when it stores the layer.</summary>
    private static Descriptor ReadLayer(ArchiveBlobs blobs, string path, Digest diffId)
    {
        using var stream = blobs.OpenFile(path);
        var compression = Spool.Detect(stream);
        if (compression == Compression.None)
        {
            return new Descriptor(LayerType, diffId, stream.Length);
        }

        var suffix = compression == Compression.Gzip ? "+gzip" : "+zstd";
        var layer = new Descriptor(LayerType + suffix, Digest.Of(SHA256.HashData(stream)), stream.Length);
        CheckAgainstName(layer, path);
        return layer;
    }

    /// <summary>Configs and compressed layers are named after their digests, which is all that reveals corruption here.</summary>
    private static void CheckAgainstName(Descriptor blob, string path)
    {
        var stem = path.Split('/', ':')[^1].Split('.')[0];
        if (Digest.TryParseHex(stem, out var expected) && expected != blob.Digest)
        {
            throw new InvalidDataException($"the content of {ArchivePath.Printable(path)} does not match its digest");
        }
    }
}
