using Peili.Oci;

namespace Peili.Delivery.Images;

/// <summary>The blobs of an image for one platform.</summary>
/// <param name="Indexes">The indexes that lead to the manifest, the outermost first.</param>
/// <param name="Manifest">The manifest.</param>
/// <param name="Config">Its config. The digest is the image's ID.</param>
/// <param name="Layers">Its layers, the lowest first. One may occur twice.</param>
internal sealed record ImageContent(
    IReadOnlyList<Descriptor> Indexes, Descriptor Manifest, Descriptor Config, IReadOnlyList<Descriptor> Layers)
{
    /// <summary>The blob that the image's name refers to.</summary>
    public Descriptor Target => Indexes.Count > 0 ? Indexes[0] : Manifest;

    /// <summary>All blobs, each once and before the one that refers to it.</summary>
    public IEnumerable<Descriptor> Blobs => Layers.Concat([Config, Manifest]).Concat(Indexes.Reverse()).Distinct();
}
