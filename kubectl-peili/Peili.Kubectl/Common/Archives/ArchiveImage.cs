using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>One name of an image in an archive, or of a pushed image.</summary>
/// <param name="Name">Null if the archive has no valid name for it.</param>
/// <param name="Target">Its manifest or index. An index may list platforms that the archive lacks.</param>
/// <param name="Platforms">The complete platforms, at least one. Attestations are left out.</param>
/// <param name="Source">Its blobs. A push leaves out the layers that the nodes have.</param>
internal sealed record ArchiveImage(ImageReference? Name, Descriptor Target, IReadOnlyList<ArchivePlatform> Platforms, IBlobSource Source)
{
    /// <summary>The tag that has left this digest behind, if the archive is a backup of loaded images.</summary>
    public ImageReference? FormerTag { get; init; }

    /// <summary>Each blob of these platforms once.</summary>
    public IEnumerable<Descriptor> Blobs => Platforms.SelectMany(platform => platform.Content.Blobs).DistinctBy(blob => blob.Digest);

    /// <summary>Each layer of these platforms once.</summary>
    public IEnumerable<Descriptor> Layers => Platforms.SelectMany(platform => platform.Content.Layers).DistinctBy(layer => layer.Digest);

    /// <summary>The platforms of the nodes that can run it.</summary>
    public IEnumerable<Platform> NodePlatforms => Platforms.SelectMany(platform => platform.NodePlatforms);
}
