using Peili.Oci;

namespace Peili.Kubectl.Archives;

/// <summary>One name of an image in an archive.</summary>
/// <param name="Name">Null if the archive has no valid name for it.</param>
/// <param name="Target">Its manifest or index. An index may list platforms that the archive lacks.</param>
/// <param name="Platforms">The complete platforms, at least one. Attestations are left out.</param>
internal sealed record ArchiveImage(ImageReference? Name, Descriptor Target, IReadOnlyList<ArchivePlatform> Platforms)
{
    /// <summary>Each blob of these platforms once.</summary>
    public IEnumerable<Descriptor> Blobs => Platforms.SelectMany(platform => platform.Content.Blobs).DistinctBy(blob => blob.Digest);
}
