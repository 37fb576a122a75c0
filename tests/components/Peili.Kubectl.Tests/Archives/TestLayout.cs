using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Tests.Archives;

/// <summary>Builds an OCI layout entry by entry.</summary>
internal sealed class TestLayout
{
    private readonly Dictionary<string, byte[]> _files = new(StringComparer.Ordinal);
    private readonly JsonArray _entries = [];

    /// <summary>Stores an image with one compressed layer, and returns its entry for an index.</summary>
    public JsonObject Image(string content, string platform = "linux/amd64", string? diffIdOf = null)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
        {
            gzip.Write(Encoding.UTF8.GetBytes(content));
        }

        var config = PlatformOf(platform);
        var diffId = Digest.Compute(Encoding.UTF8.GetBytes(diffIdOf ?? content));
        config["rootfs"] = new JsonObject { ["diff_ids"] = new JsonArray($"{diffId}") };
        var entry = Manifest(
            Store("application/vnd.oci.image.config.v1+json", config),
            Store("application/vnd.oci.image.layer.v1.tar+gzip", compressed.ToArray()));
        entry["platform"] = PlatformOf(platform);
        return entry;
    }

    public JsonObject Chart() => Manifest(
        Store("application/vnd.cncf.helm.config.v1+json", "{}"u8.ToArray()),
        Store("application/vnd.cncf.helm.chart.content.v1.tar+gzip", "chart"u8.ToArray()));

    public JsonObject Index(params JsonObject[] entries) =>
        Store(MediaTypes.OciIndex, new JsonObject { ["schemaVersion"] = 2, ["manifests"] = new JsonArray(entries) });

    /// <summary>Lists an entry in index.json.</summary>
    public TestLayout Add(JsonObject entry, string? name, string annotation = OciLayout.ContainerdName)
    {
        var copy = entry.DeepClone();
        copy["annotations"] = name is null ? null : new JsonObject { [annotation] = name };
        _entries.Add(copy);
        return this;
    }

    /// <summary>Removes the blob of an entry, and returns the entry.</summary>
    public JsonObject Lose(JsonObject entry)
    {
        _files.Remove($"blobs/sha256/{Digest.Parse((string)entry["digest"]!).Hex}");
        return entry;
    }

    public Task<ImageArchive> OpenAsync() =>
        ImageArchive.OpenAsync(new MemoryStream(Pack()), "test", TestContext.Current.CancellationToken);

    public byte[] Pack()
    {
        _files["index.json"] = Encoding.UTF8.GetBytes(new JsonObject { ["manifests"] = _entries.DeepClone() }.ToJsonString());
        return TestArchive.Pack(_files);
    }

    private static JsonObject PlatformOf(string platform)
    {
        var parts = platform.Split('/');
        return new JsonObject { ["os"] = parts[0], ["architecture"] = parts[1], ["variant"] = parts.ElementAtOrDefault(2) };
    }

    private JsonObject Manifest(JsonObject config, JsonObject layer) =>
        Store(MediaTypes.OciManifest, new JsonObject { ["schemaVersion"] = 2, ["config"] = config, ["layers"] = new JsonArray(layer) });

    private JsonObject Store(string mediaType, JsonObject json) => Store(mediaType, Encoding.UTF8.GetBytes(json.ToJsonString()));

    private JsonObject Store(string mediaType, byte[] bytes)
    {
        var blob = ArchiveDescriptors.Describe(mediaType, bytes);
        _files[blob.ToLayoutPath()] = bytes;
        return blob.ToJson();
    }
}
