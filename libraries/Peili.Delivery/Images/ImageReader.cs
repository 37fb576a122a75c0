using Peili.Containerd;
using Peili.Oci;

namespace Peili.Delivery.Images;

/// <summary>Reads images from the containerd of a node. All methods throw <see cref="DeliveryException"/> if that fails.</summary>
internal sealed class ImageReader(ContainerdPipe pipe)
{
    /// <summary>Finds the blobs that containerd uses for a name on a platform, and verifies its indexes, manifest and config.</summary>
    /// <param name="name">The name as containerd spells it.</param>
    /// <param name="platform">The platform.</param>
    /// <param name="cancellationToken">Cancels the calls.</param>
    public async Task<ImageContent> ResolveAsync(string name, Platform platform, CancellationToken cancellationToken)
    {
        var image = await pipe.ExplainAsync("list images", new ImageRecords(pipe.Client).FindAsync(name, cancellationToken))
            ?? throw new DeliveryException($"{pipe.Node} lacks {name}");
        return await pipe.ExplainAsync($"read {name}", WalkAsync(image.Target, platform, cancellationToken))
            ?? throw new DeliveryException($"{image.Target.Digest} has no image for {platform.Architecture}");
    }

    /// <summary>A <see cref="ReadBlob"/> of this node.</summary>
    public Task ReadAsync(Descriptor blob, long offset, Memory<byte> buffer, CancellationToken cancellationToken) =>
        pipe.ExplainAsync($"read {blob.Digest}", pipe.Client.ReadContentAsync(blob.Digest, offset, buffer, cancellationToken));

    private async Task<ImageContent?> WalkAsync(Descriptor target, Platform platform, CancellationToken cancellationToken)
    {
        var manifests = await ImageWalk.FindManifestsAsync(target, platform, blob => ReadDocumentAsync(blob, cancellationToken));
        if (manifests is not [var manifest] || manifest.Document.Config is not { } config)
        {
            return null;
        }

        var layers = manifest.Document.Layers;
        if (manifest.Document.HasUnreadableDescriptors || layers.Any(layer => layer.Size < 0))
        {
            throw new DeliveryException("a manifest has a descriptor without a size or a SHA-256 digest");
        }

        var fits = manifest.Fits(platform, ImageConfig.Parse(await ReadVerifiedAsync(config, cancellationToken)));
        return fits ? new ImageContent(manifest.Step.Indexes, manifest.Step.Descriptor, config, layers) : null;
    }

    private async Task<ManifestDocument?> ReadDocumentAsync(Descriptor blob, CancellationToken cancellationToken) =>
        ManifestDocument.Parse(await ReadVerifiedAsync(blob, cancellationToken));

    private async Task<byte[]> ReadVerifiedAsync(Descriptor blob, CancellationToken cancellationToken)
    {
        if (blob.Size is <= 0 or > Manifest.MaxLength)
        {
            throw new DeliveryException($"{blob.Digest} is no manifest or config: it has {blob.Size} bytes");
        }

        var bytes = new byte[blob.Size];
        await ReadAsync(blob, 0, bytes, cancellationToken);
        if (Digest.Compute(bytes) != blob.Digest)
        {
            throw new DeliveryException($"the content of {blob.Digest} does not match its digest");
        }

        return bytes;
    }
}
