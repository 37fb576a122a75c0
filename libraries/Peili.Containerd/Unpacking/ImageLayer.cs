namespace Peili.Containerd.Unpacking;

/// <summary>A layer at its place in an image.</summary>
/// <param name="Blob">The layer in the content store, usually compressed.</param>
/// <param name="DiffId">The digest of the uncompressed layer.</param>
/// <param name="ChainId">The name of the snapshot with this layer and all below it.</param>
/// <param name="Parent">The chain ID of the layer below; null for the lowest.</param>
public sealed record ImageLayer(Descriptor Blob, Digest DiffId, Digest ChainId, Digest? Parent)
{
    /// <summary>True unless the blob is a plain tar archive.</summary>
    public bool IsCompressed => !Blob.MediaType.EndsWith(".tar", StringComparison.Ordinal);
}
