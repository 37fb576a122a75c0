using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.NodeAgent.Protocol;

namespace Peili.Kubectl.Archives;

/// <summary>Reads manifest.json, which crane and Docker before 25 write. It has no registry manifests, so they are generated.</summary>
internal static class DockerLayout
{
    public const string ManifestFile = "manifest.json";

    private const string LayerType = "application/vnd.oci.image.layer.v1.tar";

    public static IEnumerable<ArchiveImage> Read(ArchiveBlobs blobs)
    {
        var layers = new Dictionary<string, Blob>(StringComparer.Ordinal);
        foreach (var entry in JsonElement.Parse(blobs.ReadFile(ManifestFile)).Items())
        {
            var manifest = GenerateManifest(blobs, entry, layers);
            var names = entry.Field("RepoTags").Items().Select(tag => ImageName.SpellOut(ArchivePath.Printable(tag.Text())));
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

    private static Blob GenerateManifest(ArchiveBlobs blobs, JsonElement entry, Dictionary<string, Blob> known)
    {
        var configPath = entry.Field("Config").Text();
        var configBytes = blobs.ReadFile(configPath);
        var config = Blob.Of("application/vnd.oci.image.config.v1+json", configBytes);
        CheckAgainstName(config, configPath);
        blobs.Add(config, configPath);

        var diffIds = JsonElement.Parse(configBytes).Field("rootfs").Field("diff_ids").Items();
        var paths = entry.Field("Layers").Items();
        if (diffIds.Length != paths.Length || !diffIds.All(diffId => Blob.IsDigest(diffId.Text())))
        {
            throw new InvalidDataException($"the layers in {ManifestFile} do not match the config {config.Digest}");
        }

        var layers = new JsonArray();
        foreach (var (path, diffId) in paths.Select(path => path.Text()).Zip(diffIds))
        {
            if (!known.TryGetValue(path, out var layer))
            {
                layer = ReadLayer(blobs, path, diffId.Text());
                known[path] = layer;
                blobs.Add(layer, path);
            }

            layers.Add((JsonNode)layer.ToJson());
        }

        var json =
            new JsonObject { ["schemaVersion"] = 2, ["mediaType"] = Blob.OciManifest, ["config"] = config.ToJson(), ["layers"] = layers };
        var bytes = Encoding.UTF8.GetBytes(json.ToJsonString());
        var manifest = Blob.Of(Blob.OciManifest, bytes);
        blobs.Add(manifest, bytes);
        return manifest;
    }

    /// <summary>The digest of an uncompressed layer is its diffID. containerd verifies it when it stores the layer.</summary>
    private static Blob ReadLayer(ArchiveBlobs blobs, string path, string diffId)
    {
        using var stream = blobs.OpenFile(path);
        var compression = Spool.Detect(stream);
        if (compression == Compression.None)
        {
            return new Blob(LayerType, diffId, stream.Length);
        }

        var suffix = compression == Compression.Gzip ? "+gzip" : "+zstd";
        var layer = new Blob(LayerType + suffix, Blob.FormatDigest(SHA256.HashData(stream)), stream.Length);
        CheckAgainstName(layer, path);
        return layer;
    }

    /// <summary>Configs and compressed layers are named after their digests, which is all that reveals corruption here.</summary>
    private static void CheckAgainstName(Blob blob, string path)
    {
        var expected = Blob.DigestPrefix + path.Split('/', ':')[^1].Split('.')[0];
        if (Blob.IsDigest(expected) && expected != blob.Digest)
        {
            throw new InvalidDataException($"the content of {ArchivePath.Printable(path)} does not match its digest");
        }
    }
}
