using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>Returns the digest that the nodes give for a tag in an outage; null if no holder responds.</summary>
/// <param name="tag">The request for a tag.</param>
/// <param name="receivedAt">The timestamp of the request, if its containerd has a deadline.</param>
/// <param name="cancellationToken">Fires when the client leaves.</param>
internal delegate Task<Digest?> SelectDigest(ContentRequest tag, long? receivedAt, CancellationToken cancellationToken);
