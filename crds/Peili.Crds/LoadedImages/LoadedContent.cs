using Peili.Crds.Schema;
using Peili.Oci;

namespace Peili.Crds;

/// <summary>An image, by its digests.</summary>
public sealed record LoadedContent
{
    /// <summary>The highest number of manifests and of platforms.</summary>
    public const int MaxManifests = 8;

    /// <summary>The highest number of listed blobs.</summary>
    public const int MaxBlobs = 512;

    internal const long MaxBytes = 1L << 44;

    /// <summary>Digest of the manifest or index.</summary>
    [Length(71)]
    public required string Digest { get; init; }

    /// <summary>Media type of the manifest or index.</summary>
    [Length(100)]
    public required string MediaType { get; init; }

    /// <summary>Size of the manifest or index in bytes.</summary>
    [Range(1, 4 * 1024 * 1024)]
    public required int TargetSize { get; init; }

    /// <summary>Size of all blobs in bytes. Agents store no more.</summary>
    [Range(1, MaxBytes)]
    public required long Size { get; init; }

    /// <summary>Digests of the manifests below an index that are loaded. An index may list further ones. At most 8.</summary>
    [Items(MaxManifests)]
    [Length(71)]
    public IReadOnlyList<string> Manifests { get; init => field = value ?? []; } = [];

    /// <summary>Platforms that are loaded, such as linux/amd64. Only their nodes keep copies. At most 8.</summary>
    [Items(MaxManifests)]
    [Length(64)]
    public IReadOnlyList<string> Platforms { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Blobs of the image. One that several images list counts once towards spec.loadedImages.maxSize of a RegistryMirror. At most 512.
    /// </summary>
    [Items(MaxBlobs)]
    public IReadOnlyList<LoadedBlob> Blobs { get; init => field = value ?? []; } = [];

    /// <summary>Returns the value of <see cref="Blobs"/>. If there are too many, it leaves out the smallest.</summary>
    public static IReadOnlyList<LoadedBlob> ListBlobs(IEnumerable<Descriptor> blobs) =>
    [
        .. blobs.DistinctBy(blob => blob.Digest).OrderByDescending(blob => blob.Size).Take(MaxBlobs)
            .Select(blob => new LoadedBlob { Digest = blob.Digest.ToString(), Size = blob.Size }),
    ];
}
