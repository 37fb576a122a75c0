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

    /// <summary>The complete entries that some releases of containerd fetch besides the one that they run.</summary>
    public IReadOnlyList<ArchivePlatform> FurtherEntries { get; init; } = [];

    /// <summary>The manifests of such entries that are absent or incomplete.</summary>
    public IReadOnlyList<Digest> MissingEntries { get; init; } = [];

    /// <summary>The platforms and the further entries, each manifest once.</summary>
    public IEnumerable<ArchivePlatform> Entries => Platforms.Concat(FurtherEntries).DistinctBy(entry => entry.Content.Manifest.Digest);

    /// <summary>Each blob of these entries once.</summary>
    public IEnumerable<Descriptor> Blobs => Entries.SelectMany(entry => entry.Content.Blobs).DistinctBy(blob => blob.Digest);

    /// <summary>Each layer of these entries once.</summary>
    public IEnumerable<Descriptor> Layers => Entries.SelectMany(entry => entry.Content.Layers).DistinctBy(layer => layer.Digest);

    /// <summary>The indexes and manifests of these entries below the target, each once.</summary>
    public IEnumerable<Digest> Manifests => Entries.SelectMany(entry => entry.Content.Indexes.Append(entry.Content.Manifest))
        .Select(manifest => manifest.Digest).Except([Target.Digest]);

    /// <summary>The platforms of the nodes that can run it.</summary>
    public IEnumerable<Platform> NodePlatforms => Platforms.SelectMany(platform => platform.NodePlatforms);
}
