using Peili.Oci;

namespace Peili.Delivery.Images;

/// <summary>Fills a buffer with a part of a blob, from an archive or from a node.</summary>
/// <exception cref="IOException">The part cannot be read.</exception>
internal delegate Task ReadBlob(Descriptor blob, long offset, Memory<byte> buffer, CancellationToken cancellationToken);
