using Peili.Delivery.Images;

namespace Peili.Kubectl.Archives;

/// <summary>An image for one platform. The archive has all its blobs.</summary>
/// <param name="Os">As in its config, such as <c>linux</c>.</param>
/// <param name="Architecture">As in its config, such as <c>amd64</c>.</param>
/// <param name="Indexes">The indexes that lead to the manifest, the outermost first.</param>
/// <param name="Manifest">Its manifest.</param>
/// <param name="Config">Its config.</param>
/// <param name="Layers">Its layers, the lowest first. One may occur twice.</param>
internal sealed record ArchivePlatform(
    string Os,
    string Architecture,
    IReadOnlyList<Descriptor> Indexes,
    Descriptor Manifest,
    Descriptor Config,
    IReadOnlyList<Descriptor> Layers)
{
    public IEnumerable<Descriptor> Blobs => [.. Indexes, Manifest, Config, .. Layers];
}
