using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>The other nodes, as a source of the parts of an image. The tests on virtual time script them.</summary>
internal interface IPeerBlobs
{
    /// <summary>Writes a layer into containerd's content store.</summary>
    /// <param name="image">The image of the layer.</param>
    /// <param name="layer">The layer.</param>
    /// <param name="lease">The lease that holds it; null if a label does.</param>
    /// <param name="cancellationToken">Cancels the transfer.</param>
    /// <param name="onBytes">Told of the bytes as they arrive.</param>
    /// <returns>The first peer that sent a part of it; null if the layer was not stored.</returns>
    /// <exception cref="Grpc.Core.RpcException">containerd does not respond.</exception>
    Task<Peer?> StoreAsync(
        ContentRequest image, Descriptor layer, string? lease, CancellationToken cancellationToken, Action<int>? onBytes = null);

    /// <summary>Reads and verifies a manifest or config. Returns null if no peer sends it.</summary>
    /// <param name="image">Its image.</param>
    /// <param name="kind">Its kind.</param>
    /// <param name="digest">Its digest.</param>
    /// <param name="cancellationToken">Cancels the transfer.</param>
    /// <param name="isThorough">True if a pull fails unless a holder is found.</param>
    Task<byte[]?> ReadAsync(
        ContentRequest image, ContentKind kind, Digest digest, CancellationToken cancellationToken, bool isThorough = false);
}
