using Peili.Delivery.Images;
using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>An image for one platform. None of its blobs is missing.</summary>
/// <param name="Platform">As in its index, or else in its config.</param>
/// <param name="Content">Its blobs.</param>
internal sealed record ArchivePlatform(Platform Platform, ImageContent Content)
{
    /// <summary>What its config states as the digests of the uncompressed layers, in their order.</summary>
    public required IReadOnlyList<Digest> DiffIds { get; init; }

    /// <summary>The platforms of the nodes on which containerd chooses this manifest.</summary>
    public required IReadOnlyList<Platform> NodePlatforms { get; init; }
}
