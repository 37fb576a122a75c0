using Peili.AgentApi;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;

namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>
/// Makes one attempt to stage an image: containerd unpacks each layer while the next ones arrive from peers. Manifests and the config stay
/// in memory, so the later pull requests them as every pull does, and is authorized as every pull is.
/// </summary>
internal sealed class StagingWorker(
    INodeStore store, IUnpacker unpacker, IPeerBlobs peers, BlobFetcher fetcher, NodeDisk disk, StagingLeases leases, TimeProvider time)
{
    /// <summary>The second transfer uses the link while containerd commits the first. More would slow the pull of a pod.</summary>
    private const int MaxTransfers = 2;

    /// <summary>Layers unpack to between two and three times their compressed size, as a rule.</summary>
    private const int Expansion = 3;

    private static readonly TimeSpan s_unpackPeriod = TimeSpan.FromSeconds(10);

    public StagingProgress Progress { get; } = new(time);

    /// <summary>Continues where the last attempt ended. <see cref="StagingResult.Of"/> lists the exceptions.</summary>
    public async Task StageAsync(ListedImage image, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(StagingLeases.MaxAttemptOf(image), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            await RequireSnapshotterAsync(either.Token);
            var layers = await ResolveAsync(image.Request!, either.Token);
            image.Size = layers.Sum(layer => layer.Blob.Size);
            deadline.CancelAfter(StagingLeases.MaxAttemptOf(image));

            var needed = Math.Max(image.MinRoom, await EstimateAsync(layers, either.Token));
            await disk.WriteWhileThereIsRoomAsync(DiskUse.StagedImages, needed, token => WriteAsync(image, layers, token), either.Token);
        }
        catch (OperationCanceledException cancelled) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"not finished within {StagingLeases.MaxAttemptOf(image).TotalMinutes:0} minutes", cancelled);
        }
    }

    private static long EstimateSnapshot(ImageLayer layer) => layer.Blob.Size * (layer.IsCompressed ? Expansion : 1);

    private async Task RequireSnapshotterAsync(CancellationToken cancellationToken)
    {
        var snapshotter = await unpacker.FindSnapshotterAsync(cancellationToken) ?? "unknown";
        if (snapshotter != IUnpacker.Snapshotter)
        {
            throw new NotStagedException(new(StagingState.Unsupported, $"the snapshotter is {snapshotter}, not {IUnpacker.Snapshotter}"));
        }
    }

    private async Task<IReadOnlyList<ImageLayer>> ResolveAsync(ContentRequest image, CancellationToken cancellationToken)
    {
        var resolver = new ImageResolver(
            digest => ReadAsync(image, ContentKind.Manifest, digest, cancellationToken),
            digest => ReadAsync(image, ContentKind.Blob, digest, cancellationToken),
            Platform.Node);
        if (await resolver.ResolveAsync(image.Digest!.Value) is { } layers)
        {
            return layers;
        }

        var reason = $"it has nothing for {Platform.Node}";
        throw new NotStagedException(new(StagingState.PlatformMissing, reason) { IsFinal = true });
    }

    private async Task<byte[]> ReadAsync(ContentRequest image, ContentKind kind, Digest digest, CancellationToken cancellationToken)
    {
        if (store.Snapshot.Contains(digest) && store.Content?.TryReadBlob(digest, Manifest.MaxLength) is { } own)
        {
            return own;
        }

        return await peers.ReadAsync(image, kind, digest, cancellationToken) ?? throw new BlobMissingException(digest);
    }

    private async Task<long> EstimateAsync(IReadOnlyList<ImageLayer> layers, CancellationToken cancellationToken)
    {
        var packed = layers.Skip(await CountUnpackedAsync(layers, cancellationToken)).ToList();
        var absent = packed.Where(layer => !store.Snapshot.Contains(layer.Blob.Digest));
        return packed.Sum(EstimateSnapshot) + absent.Sum(layer => layer.Blob.Size);
    }

    /// <summary>The parents of a snapshot exist too, so the unpacked layers are the first ones.</summary>
    private async Task<int> CountUnpackedAsync(IReadOnlyList<ImageLayer> layers, CancellationToken cancellationToken)
    {
        var count = layers.Count;
        while (count > 0 && !await unpacker.IsUnpackedAsync(layers[count - 1], cancellationToken))
        {
            count--;
        }

        return count;
    }

    private async Task WriteAsync(ListedImage image, IReadOnlyList<ImageLayer> layers, CancellationToken cancellationToken)
    {
        var isNewLease = image.Lease is null;
        var hold = await leases.AcquireAsync(image, cancellationToken);
        disk.ReportUse();
        await hold.AddSnapshotsAsync(IUnpacker.Snapshotter, layers.Select(layer => layer.ChainId), cancellationToken);

        // The blobs of unpacked layers are not fetched. Those that exist stay, for other nodes.
        var next = await CountUnpackedAsync(layers, cancellationToken);
        await hold.AddAsync([.. layers.Take(next).Select(layer => layer.Blob)], cancellationToken);
        if (isNewLease && leases.HasInherited)
        {
            image.AddProgress(EstimateInherited(layers.Take(next)));
        }

        var plan = new FetchPlan(image.Request!, [.. layers.Skip(next).Select(layer => layer.Blob)], hold)
        {
            MaxTransfers = MaxTransfers,
            BeforeTransfer = (_, token) => unpacker.WaitForPullsAsync(token),
            OnBytes = _ => Progress.Record(),
            OnStored = (blob, _) => image.AddProgress(blob.Size),
        };
        await foreach (var (blob, isStored) in fetcher.FetchInOrderAsync(plan, cancellationToken))
        {
            if (!isStored)
            {
                throw new BlobMissingException(blob.Digest);
            }

            await UnpackAsync(image, layers[next], hold.Lease, cancellationToken);
            next++;
        }
    }

    /// <summary>Estimates the layers that an earlier process has staged: their blobs exist, and no image has them.</summary>
    private long EstimateInherited(IEnumerable<ImageLayer> unpacked)
    {
        var snapshot = store.Snapshot;
        return unpacked.Where(layer => snapshot.Contains(layer.Blob.Digest) && snapshot.ImagesOf(layer.Blob.Digest).Count == 0)
            .Sum(layer => layer.Blob.Size + EstimateSnapshot(layer));
    }

    private async Task UnpackAsync(ListedImage image, ImageLayer layer, string lease, CancellationToken cancellationToken)
    {
        // Pulls go first, and may unpack the layer themselves.
        await unpacker.WaitForPullsAsync(cancellationToken);
        if (!await unpacker.IsUnpackedAsync(layer, cancellationToken))
        {
            // containerd reports nothing while it unpacks. The call has a deadline.
            await using var unpacking = time.CreateTimer(_ => Progress.Record(), null, s_unpackPeriod, s_unpackPeriod);
            image.AddProgress(await unpacker.UnpackAsync(layer, lease, cancellationToken));
        }
    }
}
