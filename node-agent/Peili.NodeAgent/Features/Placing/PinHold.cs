namespace Peili.NodeAgent.Features.Placing;

/// <summary>
/// Holds a whole image by a pin: an image record that kubelet does not delete. A pin needs a complete image, so a lease holds the blobs
/// until then.
/// </summary>
internal sealed class PinHold(INodeStore store, TimeProvider time, Descriptor target) : IHold
{
    private const string LeasePrefix = Containerd.Unpacking.Lease.LoadingPrefix;

    /// <summary>The agent deletes its leases itself. This limit is for an agent that never returns.</summary>
    private static readonly TimeSpan s_leaseLife = TimeSpan.FromHours(12);

    public string Lease { get; } = $"{LeasePrefix}{Guid.NewGuid():N}";

    /// <summary>Deletes the leases of all such holds, and with them their unfinished images.</summary>
    public static async Task DeleteAllLeasesAsync(INodeStore store, CancellationToken cancellationToken)
    {
        var leases = await store.ListLeasesAsync(cancellationToken);
        foreach (var lease in leases.Where(lease => lease.Id.StartsWith(LeasePrefix, StringComparison.Ordinal)))
        {
            await store.DeleteLeaseAsync(lease.Id, waitForCollection: true, cancellationToken);
        }
    }

    /// <exception cref="InvalidDataException">A blob exists, and has another size.</exception>
    public async Task AddAsync(IReadOnlyList<Descriptor> blobs, CancellationToken cancellationToken)
    {
        await store.CreateLeaseAsync(Lease, time.GetUtcNow() + s_leaseLife, cancellationToken);
        await new LeaseHold(store, Lease).AddAsync(blobs, cancellationToken);
        foreach (var blob in blobs)
        {
            if (await store.GetBlobSizeAsync(blob.Digest, cancellationToken) is { } size && size != blob.Size)
            {
                throw new InvalidDataException($"{blob.Digest} has {size} bytes, not {blob.Size}");
            }
        }
    }

    /// <summary>Makes a manifest or index hold its children, so that the pin reaches them.</summary>
    public Task LinkAsync(Digest parent, IEnumerable<Descriptor> children, CancellationToken cancellationToken) =>
        store.LinkAsync(parent, children.Select(child => child.Digest), cancellationToken);

    /// <summary>Pins the complete image.</summary>
    public Task PinAsync(CancellationToken cancellationToken) => store.PinAsync(target, cancellationToken);

    /// <summary>Deletes the lease. containerd then removes the blobs, unless the image is pinned.</summary>
    public Task DeleteLeaseAsync(CancellationToken cancellationToken) =>
        store.DeleteLeaseAsync(Lease, waitForCollection: false, cancellationToken);
}
