using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>Holds layers by labels on a manifest that containerd has pulled. From then on they are kept layers like any others.</summary>
internal sealed class LabelHold(ILayerKeeper keeper, Digest manifest) : IHold
{
    public string? Lease => null;

    public async Task AddAsync(IReadOnlyList<Descriptor> blobs, CancellationToken cancellationToken)
    {
        if (!await keeper.TryReserveAsync(manifest, blobs, cancellationToken))
        {
            throw new NoRoomException("the node discards layers, and keepLayers or its full disk does not allow keeping them");
        }
    }
}
