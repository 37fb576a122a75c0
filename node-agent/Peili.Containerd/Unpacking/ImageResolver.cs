using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Peili.Containerd.Unpacking;

/// <summary>Resolves an index or manifest to the layers that containerd would unpack for one architecture of Linux.</summary>
/// <param name="readManifest">Returns a verified manifest or index.</param>
/// <param name="readConfig">Returns a verified config.</param>
/// <param name="architecture">The architecture as OCI names it, such as <c>amd64</c>.</param>
public sealed class ImageResolver(Func<Digest, Task<byte[]>> readManifest, Func<Digest, Task<byte[]>> readConfig, string architecture)
{
    private const int MaxIndexDepth = 4;

    /// <summary>The kernel's limit for overlayfs.</summary>
    private const int MaxLayers = 500;

    /// <summary>A terabyte. Sums of sizes stay far from an overflow.</summary>
    private const long MaxLayerSize = 1L << 40;

    /// <summary>Encrypted layers are left out: they need keys that only a pull has.</summary>
    private static readonly string[] s_layerTypes =
    [
        "application/vnd.oci.image.layer.v1.tar",
        "application/vnd.oci.image.layer.v1.tar+gzip",
        "application/vnd.oci.image.layer.v1.tar+zstd",
        "application/vnd.docker.image.rootfs.diff.tar",
        "application/vnd.docker.image.rootfs.diff.tar.gzip",
    ];

    /// <summary>Returns the layers, the lowest first; null if the image has nothing for the architecture.</summary>
    /// <exception cref="InvalidDataException">A manifest or the config is malformed.</exception>
    /// <exception cref="NotSupportedException">It is no container image with tar layers and SHA-256 digests.</exception>
    public async Task<IReadOnlyList<ImageLayer>?> ResolveAsync(Digest target)
    {
        try
        {
            return await ResolveAsync(target, MaxIndexDepth);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // The second is thrown for a string that is not valid Unicode.
            throw new InvalidDataException($"a manifest or the config is not valid JSON: {malformed.Message}", malformed);
        }
    }

    private static JsonElement? Property(JsonElement? element, string name, JsonValueKind kind) =>
        element is { ValueKind: JsonValueKind.Object } parent && parent.TryGetProperty(name, out var value) && value.ValueKind == kind
            ? value
            : null;

    private static string Text(JsonElement? element, string name) => Property(element, name, JsonValueKind.String)?.GetString() ?? "";

    private static Digest ParseDigest(string? text) =>
        Digest.TryParse(text, out var digest) ? digest : throw new NotSupportedException("a part of the image has no SHA-256 digest");

    private static Descriptor ReadLayer(JsonElement layer)
    {
        if (!s_layerTypes.Contains(Text(layer, "mediaType")))
        {
            throw new NotSupportedException("a layer is not a tar archive, plain or compressed with gzip or zstd");
        }

        return Property(layer, "size", JsonValueKind.Number) is { } number && number.TryGetInt64(out var size)
            && size is > 0 and <= MaxLayerSize
            ? new Descriptor(Text(layer, "mediaType"), ParseDigest(Text(layer, "digest")), size)
            : throw new InvalidDataException("a layer has no valid size");
    }

    private static List<ImageLayer> Chain(JsonElement blobs, JsonElement diffIds)
    {
        if (blobs.GetArrayLength() != diffIds.GetArrayLength())
        {
            throw new InvalidDataException($"the image has {blobs.GetArrayLength()} layers and {diffIds.GetArrayLength()} diffIDs");
        }

        if (blobs.GetArrayLength() > MaxLayers)
        {
            throw new NotSupportedException($"the image has more than {MaxLayers} layers");
        }

        var layers = new List<ImageLayer>();
        foreach (var (blob, text) in blobs.EnumerateArray().Zip(diffIds.EnumerateArray()))
        {
            var diffId = ParseDigest(text.ValueKind == JsonValueKind.String ? text.GetString() : null);
            var parent = layers.LastOrDefault()?.ChainId;
            var chainId = parent is null ? diffId : Digest.Of(SHA256.HashData(Encoding.ASCII.GetBytes($"{parent} {diffId}")));
            layers.Add(new ImageLayer(ReadLayer(blob), diffId, chainId, parent));
        }

        return layers;
    }

    private async Task<IReadOnlyList<ImageLayer>?> ResolveAsync(Digest digest, int depth)
    {
        using var manifest = JsonDocument.Parse(await readManifest(digest));
        if (Property(manifest.RootElement, "manifests", JsonValueKind.Array) is { } entries)
        {
            return SelectEntry(entries) is not { } entry ? null
                : depth > 0 ? await ResolveAsync(ParseDigest(Text(entry, "digest")), depth - 1)
                : throw new NotSupportedException($"indexes are nested more than {MaxIndexDepth} deep");
        }

        if (Property(manifest.RootElement, "config", JsonValueKind.Object) is not { } descriptor
            || Property(manifest.RootElement, "layers", JsonValueKind.Array) is not { } blobs)
        {
            throw new NotSupportedException("the manifest has no config or no layers");
        }

        using var config = JsonDocument.Parse(await readConfig(ParseDigest(Text(descriptor, "digest"))));
        var diffIds = Property(Property(config.RootElement, "rootfs", JsonValueKind.Object), "diff_ids", JsonValueKind.Array)
            ?? throw new NotSupportedException("the config has no diffIDs, so it is an artifact");
        return Text(config.RootElement, "architecture") == "" || Matches(config.RootElement) ? Chain(blobs, diffIds) : null;
    }

    /// <summary>As in containerd, the first entry of the platform wins, and then the first without a platform.</summary>
    private JsonElement? SelectEntry(JsonElement entries)
    {
        JsonElement? fallback = null;
        foreach (var entry in entries.EnumerateArray())
        {
            if (Property(entry, "platform", JsonValueKind.Object) is not { } platform)
            {
                fallback ??= entry;
            }
            else if (Matches(platform))
            {
                return entry;
            }
        }

        return fallback;
    }

    /// <summary>containerd pulls the base variant, also on a processor that could run a higher one.</summary>
    private bool Matches(JsonElement platform) => Text(platform, "os").ToLowerInvariant() is "linux" or ""
        && (Text(platform, "architecture").ToLowerInvariant(), Text(platform, "variant").ToLowerInvariant()) switch
        {
            ("amd64" or "x86_64" or "x86-64", var variant) => architecture == "amd64" && variant is "" or "v1",
            ("arm64" or "aarch64", var variant) => architecture == "arm64" && variant is "" or "8" or "v8" or "v8.0",
            var (other, _) => architecture == other,
        };
}
