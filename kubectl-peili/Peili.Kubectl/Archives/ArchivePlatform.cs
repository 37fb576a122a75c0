using Peili.Delivery.Images;
using Peili.Oci;

namespace Peili.Kubectl.Archives;

/// <summary>An image for one platform. The archive has all its blobs.</summary>
/// <param name="Platform">As in its config.</param>
/// <param name="Content">Its blobs.</param>
internal sealed record ArchivePlatform(Platform Platform, ImageContent Content);
