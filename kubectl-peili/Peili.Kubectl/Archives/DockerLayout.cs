using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Delivery.Images;
using Peili.Kubernetes.Serialization;
using ImageReference = Peili.Oci.ImageReference;

namespace Peili.Kubectl.Archives;

/// <summary>Reads manifest.json, which crane and Docker before 25 write. It has no registry manifests, so they are generated.</summary>
internal static class DockerLayout
{
    public const string ManifestFile = "manifest.json";

    private const string LayerType = "application/vnd.oci.image.layer.v1.tar";

    public static IEnumerable<ArchiveImage> Read(ArchiveBlobs blobs)
    {
        var layers = new Dictionary<string, Descriptor>(StringComparer.Ordinal);
        foreach (var entry in JsonElement.Parse(blobs.ReadFile(ManifestFile)).Items())
        {
            var manifest = GenerateManifest(blobs, entry, layers);
            var names = entry.Texts("RepoTags").Select(tag => ImageReference.Normalize(ArchivePath.Printable(tag)));
            if (new PlatformReader(blobs).Read(null, manifest) is not { } image)
            {
                continue;
            }

            foreach (var name in names.DefaultIfEmpty())
            {
                yield return image with { Name = name };
            }
        }
    }

    private static Descriptor GenerateManifest(ArchiveBlobs blobs, JsonElement entry, Dictionary<string, Descriptor> known)
    {
        var configPath = entry.Text("Config") ?? "";
        var configBytes = blobs.ReadFile(configPath);
        var config = Descriptor.Of("application/vnd.oci.image.config.v1+json", configBytes);
        CheckAgainstName(config, configPath);
        blobs.Add(config, configPath);

        var diffIds = JsonElement.Parse(configBytes).Field("rootfs").Texts("diff_ids");
        var paths = entry.Texts("Layers");
        if (diffIds.Length != paths.Length || !diffIds.All(Descriptor.IsDigest))
        {
            throw new InvalidDataException($"the layers in {ManifestFile} do not match the config {config.Digest}");
        }

        var layers = new JsonArray();
        foreach (var (path, diffId) in paths.Zip(diffIds))
        {
            if (!known.TryGetValue(path, out var layer))
            {
                layer = ReadLayer(blobs, path, diffId);
                known[path] = layer;
                blobs.Add(layer, path);
            }

            layers.Add((JsonNode)layer.ToJson());
        }

        var json = new JsonObject
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = Descriptor.OciManifest,
            ["config"] = config.ToJson(),
            ["layers"] = layers,
        };
        var bytes = Encoding.UTF8.GetBytes(json.ToJsonString());
        var manifest = Descriptor.Of(Descriptor.OciManifest, bytes);
        blobs.Add(manifest, bytes);
        return manifest;
    }

    /// <summary>The digest of an uncompressed layer is its diffID. containerd verifies it when it stores the layer.</summary>
    private static Descriptor ReadLayer(ArchiveBlobs blobs, string path, string diffId)
    {
        using var stream = blobs.OpenFile(path);
        var compression = Spool.Detect(stream);
        if (compression == Compression.None)
        {
            return new Descriptor(LayerType, diffId, stream.Length);
        }

        var suffix = compression == Compression.Gzip ? "+gzip" : "+zstd";
        var layer = new Descriptor(LayerType + suffix, Descriptor.FormatDigest(SHA256.HashData(stream)), stream.Length);
        CheckAgainstName(layer, path);
        return layer;
    }

    /// <summary>Configs and compressed layers are named after their digests, which is all that reveals corruption here.</summary>
    private static void CheckAgainstName(Descriptor blob, string path)
    {
        var expected = Descriptor.DigestPrefix + path.Split('/', ':')[^1].Split('.')[0];
        if (Descriptor.IsDigest(expected) && expected != blob.Digest)
        {
            throw new InvalidDataException($"the content of {ArchivePath.Printable(path)} does not match its digest");
        }
    }
}
