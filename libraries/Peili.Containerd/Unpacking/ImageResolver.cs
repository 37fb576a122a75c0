using System.Security.Cryptography;
using System.Text;

namespace Peili.Containerd.Unpacking;

/// <summary>Resolves an index or manifest to the layers that containerd would unpack on a platform.</summary>
/// <param name="readManifest">Returns a verified manifest or index.</param>
/// <param name="readConfig">Returns a verified config.</param>
/// <param name="platform">The node's platform.</param>
public sealed class ImageResolver(Func<Digest, Task<byte[]>> readManifest, Func<Digest, Task<byte[]>> readConfig, Platform platform)
{
    /// <summary>The kernel's limit for overlayfs.</summary>
    private const int MaxLayers = 500;

    /// <summary>A terabyte. Sums of sizes stay far from an overflow.</summary>
    private const long MaxLayerSize = 1L << 40;

    private const string NoSha256 = "a part of the image has no SHA-256 digest";

    /// <summary>Encrypted layers are left out: they need keys that only a pull has.</summary>
    private static readonly string[] s_layerTypes =
    [
        "application/vnd.oci.image.layer.v1.tar",
        "application/vnd.oci.image.layer.v1.tar+gzip",
        "application/vnd.oci.image.layer.v1.tar+zstd",
        "application/vnd.docker.image.rootfs.diff.tar",
        "application/vnd.docker.image.rootfs.diff.tar.gzip",
    ];

    /// <summary>Returns the layers, the lowest first; null if the image has nothing for the platform.</summary>
    /// <exception cref="InvalidDataException">A manifest or the config is malformed.</exception>
    /// <exception cref="NotSupportedException">It is no container image with tar layers and SHA-256 digests.</exception>
    public async Task<IReadOnlyList<ImageLayer>?> ResolveAsync(Digest target)
    {
        if (await ImageWalk.FindManifestsAsync(new Descriptor("", target, 0), platform, ReadManifestAsync) is not [var manifest])
        {
            return null;
        }

        var document = manifest.Document;
        if (document.HasUnreadableDescriptors)
        {
            throw new NotSupportedException(NoSha256);
        }

        var configBlob = document.Config ?? throw new NotSupportedException("the manifest has no config or no layers");
        var config = ImageConfig.Parse(await readConfig(configBlob.Digest));
        var diffIds = config.DiffIds ?? throw new NotSupportedException("the config has no diffIDs, so it is an artifact");
        return manifest.Fits(platform, config) ? Chain(document.Layers, diffIds) : null;
    }

    private static List<ImageLayer> Chain(IReadOnlyList<Descriptor> blobs, IReadOnlyList<string> diffIds)
    {
        if (blobs.Count != diffIds.Count)
        {
            throw new InvalidDataException($"the image has {blobs.Count} layers and {diffIds.Count} diffIDs");
        }

        if (blobs.Count > MaxLayers)
        {
            throw new NotSupportedException($"the image has more than {MaxLayers} layers");
        }

        var layers = new List<ImageLayer>();
        foreach (var (blob, text) in blobs.Zip(diffIds))
        {
            if (!Digest.TryParse(text, out var diffId))
            {
                throw new NotSupportedException(NoSha256);
            }

            CheckLayer(blob);
            var parent = layers.LastOrDefault()?.ChainId;
            var chainId = parent is null ? diffId : Digest.Of(SHA256.HashData(Encoding.ASCII.GetBytes($"{parent} {diffId}")));
            layers.Add(new ImageLayer(blob, diffId, chainId, parent));
        }

        return layers;
    }

    private static void CheckLayer(Descriptor layer)
    {
        if (!s_layerTypes.Contains(layer.MediaType))
        {
            throw new NotSupportedException("a layer is not a tar archive, plain or compressed with gzip or zstd");
        }

        if (layer.Size is <= 0 or > MaxLayerSize)
        {
            throw new InvalidDataException("a layer has no valid size");
        }
    }

    private async Task<ManifestDocument?> ReadManifestAsync(Descriptor blob) => ManifestDocument.Parse(await readManifest(blob.Digest));
}
