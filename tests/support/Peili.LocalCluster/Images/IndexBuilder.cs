using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace Peili.LocalCluster.Images;

/// <summary>Makes an index that may have several entries for this machine's platform.</summary>
public static class IndexBuilder
{
    /// <summary>Writes the index into a folder. Its <see cref="BuiltImage.Platforms"/> are the entries, in their order.</summary>
    public static async Task<BuiltImage> BuildAsync(
        IReadOnlyList<EntryKind> kinds, int seed, string directory, CancellationToken cancellationToken, long layerSize = 512)
    {
        var entries = new List<BuiltPlatform>();
        foreach (var kind in kinds)
        {
            var offset = kind is EntryKind.Gzip or EntryKind.Zstd ? 0 : (int)kind;
            var layer = new LayerRecipe(layerSize) { Gzip = true };
            var recipe = new ImageRecipe { Seed = HashSeed(seed, offset), Layers = [layer, layer] };
            var image = await ImageBuilder.BuildAsync(recipe, directory, cancellationToken);
            entries.Add(kind switch
            {
                EntryKind.Zstd => Reencode(image, $"{OciJson.LayerType}+zstd", ToZstd),
                EntryKind.Erofs => Reencode(image, "application/vnd.erofs.layer.v1", tar => tar),
                _ => image.Platforms[0],
            });
        }

        var index = OciJson.Index(entries.Zip(kinds, (entry, kind) => Describe(entry.Manifest, kind)));
        return new BuiltImage(directory, Write(directory, OciJson.IndexType, index), entries);
    }

    /// <summary>Far from the small seeds of other tests' images.</summary>
    private static int HashSeed(int seed, int offset) =>
        BitConverter.ToInt32(SHA256.HashData([.. BitConverter.GetBytes(seed), (byte)offset]));

    private static JsonObject Describe(BlobDescriptor manifest, EntryKind kind)
    {
        var platform = OciJson.Platform(kind == EntryKind.OtherArchitecture ? "linux/riscv64" : ImageRecipe.OwnPlatform);
        if (kind == EntryKind.Erofs)
        {
            platform["os.features"] = new JsonArray("erofs");
        }

        return kind == EntryKind.NoPlatform ? OciJson.Descriptor(manifest) : OciJson.Descriptor(manifest, ("platform", platform));
    }

    private static BuiltPlatform Reencode(BuiltImage image, string mediaType, Func<byte[], byte[]> encode)
    {
        var layers = image.Layers.Select(layer => Write(image.Directory, mediaType, encode(ReadTar(image.PathOf(layer))))).ToList();
        var entry = image.Platforms[0];
        var manifest = Write(image.Directory, OciJson.ManifestType, OciJson.Manifest(entry.Config, layers));
        return entry with { Manifest = manifest, Layers = layers };
    }

    private static byte[] ReadTar(string path)
    {
        using var gzip = new GZipStream(File.OpenRead(path), CompressionMode.Decompress);
        using var tar = new MemoryStream();
        gzip.CopyTo(tar);
        return tar.ToArray();
    }

    /// <summary>A frame of RFC 8878 with one raw block, which takes up to 128 KiB.</summary>
    private static byte[] ToZstd(byte[] content)
    {
        byte[] frameHeader = [0x28, 0xB5, 0x2F, 0xFD, 0x00, 0x50];
        var blockHeader = BitConverter.GetBytes((content.Length << 3) | 1)[..3];
        return [.. frameHeader, .. blockHeader, .. content];
    }

    private static BlobDescriptor Write(string directory, string mediaType, JsonObject document) =>
        Write(directory, mediaType, Encoding.UTF8.GetBytes(document.ToJsonString()));

    private static BlobDescriptor Write(string directory, string mediaType, byte[] bytes)
    {
        var hex = Convert.ToHexStringLower(SHA256.HashData(bytes));
        File.WriteAllBytes(Path.Combine(directory, "blobs", "sha256", hex), bytes);
        return new BlobDescriptor(mediaType, $"sha256:{hex}", bytes.Length);
    }
}
