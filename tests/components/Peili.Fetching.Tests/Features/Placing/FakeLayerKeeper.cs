using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.Fetching.Tests.Features.Placing;

/// <summary>Labels layers unless told not to. Like the real keeper, it releases unused layers when they are above their limit.</summary>
internal sealed class FakeLayerKeeper(ScriptedNodeStore store, NodeDisk disk) : ILayerKeeper, IDiskTenant
{
    public bool IsOn { get; set; } = true;

    /// <summary>The bytes of unused images, which kubelet could free.</summary>
    public long CollectableBytes { get; set; }

    public long UnusedBytes { get; private set; }

    public DiskUse Use => DiskUse.UnusedLayers;

    public bool UsesSpace => UnusedBytes > 0;

    public void KeepUnused(long bytes)
    {
        UnusedBytes += bytes;
        store.OtherBytes += bytes;
        disk.ReportUse();
    }

    public async Task<bool> TryReserveAsync(Digest manifest, IEnumerable<Descriptor> layers, CancellationToken cancellationToken)
    {
        if (IsOn)
        {
            await store.LinkAsync(manifest, layers.Select(layer => layer.Digest), cancellationToken);
        }

        return IsOn;
    }

    public Task<long> CountCollectableAsync(IEnumerable<Digest> retained, CancellationToken cancellationToken) =>
        Task.FromResult(CollectableBytes);

    public Task ReleaseExcessAsync(CancellationToken cancellationToken)
    {
        if (disk.ReadRoom(Use) < 0)
        {
            store.OtherBytes -= UnusedBytes;
            UnusedBytes = 0;
        }

        return Task.CompletedTask;
    }
}
