using Peili.Delivery.Images;

namespace Peili.Kubectl.Archives;

/// <summary>One name of an image in an archive.</summary>
/// <param name="Name">Spelled out, such as <c>docker.io/library/app:dev</c>; null if the archive has none.</param>
/// <param name="Target">Its manifest or index. An index may list platforms that the archive lacks.</param>
/// <param name="Platforms">The complete platforms, at least one. Attestations are left out.</param>
internal sealed record ArchiveImage(string? Name, Descriptor Target, IReadOnlyList<ArchivePlatform> Platforms)
{
    /// <summary>Each blob of these platforms once.</summary>
    public IEnumerable<Descriptor> Blobs => Platforms.SelectMany(platform => platform.Blobs).DistinctBy(blob => blob.Digest);
}
