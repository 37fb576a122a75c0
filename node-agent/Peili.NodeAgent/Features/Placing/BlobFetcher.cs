using System.Runtime.CompilerServices;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>Holds the blobs of an image, and fetches the absent ones from peers. Every attempt of the reconciler does so here.</summary>
internal sealed class BlobFetcher(INodeStore store, IPeerBlobs peers)
{
    /// <summary>Fetches all blobs that peers have. Returns the others, in their order.</summary>
    public async Task<IReadOnlyList<Descriptor>> FetchAllAsync(FetchPlan plan, CancellationToken cancellationToken)
    {
        var missing = new List<Descriptor>();
        await foreach (var (blob, isStored) in FetchInOrderAsync(plan, cancellationToken))
        {
            if (!isStored)
            {
                missing.Add(blob);
            }
        }

        return missing;
    }

    /// <summary>
    /// Yields each blob as soon as it and all before it are done. The transfers continue while the caller works on a blob, and end when
    /// the caller leaves its loop.
    /// </summary>
    public async IAsyncEnumerable<(Descriptor Blob, bool IsStored)> FetchInOrderAsync(
        FetchPlan plan, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // containerd refuses a second writer of a blob.
        var distinct = plan.Blobs.DistinctBy(blob => blob.Digest).ToList();
        await plan.Hold.AddAsync(distinct, cancellationToken);

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var slots = new SemaphoreSlim(plan.MaxTransfers);
        var transfers = distinct.ToDictionary(blob => blob.Digest, blob => FetchAsync(plan, blob, slots, ending.Token));
        try
        {
            foreach (var blob in plan.Blobs)
            {
                yield return (blob, await transfers[blob.Digest]);
            }
        }
        finally
        {
            // The caller has its result or its exception. No transfer may outlive its hold.
            await ending.CancelAsync();
            Task all = Task.WhenAll(transfers.Values);
            await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> FetchAsync(FetchPlan plan, Descriptor blob, SemaphoreSlim slots, CancellationToken cancellationToken)
    {
        await slots.WaitAsync(cancellationToken);
        try
        {
            if (await HasAsync(blob, cancellationToken))
            {
                return true;
            }

            if (plan.BeforeTransfer is not null)
            {
                await plan.BeforeTransfer(blob, cancellationToken);

                // A pull may have brought the blob during that wait.
                if (await HasAsync(blob, cancellationToken))
                {
                    return true;
                }
            }

            if (await peers.StoreAsync(plan.Image, blob, plan.Hold.Lease, cancellationToken, plan.OnBytes) is not { } sender)
            {
                return false;
            }

            plan.OnStored?.Invoke(blob, sender);
            return true;
        }
        finally
        {
            slots.Release();
        }
    }

    private async Task<bool> HasAsync(Descriptor blob, CancellationToken cancellationToken) =>
        await store.GetBlobSizeAsync(blob.Digest, cancellationToken) is not null;
}
