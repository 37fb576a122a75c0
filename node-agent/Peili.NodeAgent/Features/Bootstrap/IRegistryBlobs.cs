using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Features.Bootstrap;

/// <summary>The registries, as a source of layers. The tests on virtual time script them.</summary>
internal interface IRegistryBlobs
{
    /// <summary>Returns null if the layer is stored, and otherwise the error of the last host.</summary>
    /// <exception cref="Grpc.Core.RpcException">containerd does not respond.</exception>
    Task<string?> StoreAsync(ContentRequest image, Descriptor layer, CancellationToken cancellationToken);
}
