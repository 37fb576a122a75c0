namespace Peili.NodeAgent.Features.Placing;

/// <summary>Holds blobs and snapshots by a lease that exists. No image refers to them, so kubelet does not see them.</summary>
internal sealed class LeaseHold(INodeStore store, string lease) : IHold
{
    public string Lease => lease;

    public async Task AddAsync(IReadOnlyList<Descriptor> blobs, CancellationToken cancellationToken)
    {
        foreach (var blob in blobs)
        {
            await store.LeaseBlobAsync(lease, blob.Digest, cancellationToken);
        }
    }

    /// <summary>Holds snapshots, whether they exist or not.</summary>
    public async Task AddSnapshotsAsync(string snapshotter, IEnumerable<Digest> chainIds, CancellationToken cancellationToken)
    {
        foreach (var chainId in chainIds)
        {
            await store.LeaseSnapshotAsync(lease, snapshotter, chainId, cancellationToken);
        }
    }
}
