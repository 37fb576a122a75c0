using Grpc.Core;
using Peili.AgentApi;
using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Checks;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Layers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Staging;

/// <summary>
/// Makes one attempt to stage an image: it fetches the layers from peers, and has containerd unpack them. Manifests and the config stay
/// in memory, so the later pull requests them as every pull does, and is authorized as every pull is.
/// </summary>
internal sealed class StagingWorker(
    AgentOptions options,
    ContainerdClient containerd,
    ImageStoreWatcher watcher,
    NodeChecker checker,
    PeerBlobs peers,
    RunningPulls pulls,
    StagingDisk disk,
    StagingLeases leases,
    TimeProvider time)
{
    /// <summary>Lazy snapshotters unpack nothing, and most others keep their data where the agent cannot measure it.</summary>
    private const string SupportedSnapshotter = "overlayfs";

    /// <summary>The size of an unpacked layer is only an estimate, so the disk is measured all the time.</summary>
    private static readonly TimeSpan s_diskPeriod = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan s_unpackPeriod = TimeSpan.FromSeconds(10);

    public StagingProgress Progress { get; } = new(time);

    /// <summary>Continues where the last attempt ended. Throws only if <paramref name="cancellationToken"/> fires.</summary>
    public async Task<StagingResult> AttemptAsync(ListedImage image, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(StagingLeases.MaxAttemptOf(image), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return await StageAsync(image, deadline, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new(StagingState.Failed, $"not finished within {StagingLeases.MaxAttemptOf(image).TotalMinutes:0} minutes");
        }
        catch (BlobMissingException missing)
        {
            return new(StagingState.NoSource, missing.Message);
        }
        catch (NotSupportedException unsupported)
        {
            return new(StagingState.Unsupported, unsupported.Message) { IsFinal = true };
        }
        catch (Exception failure) when (failure is InvalidDataException or RpcException or IOException or UnauthorizedAccessException)
        {
            return new(StagingState.Failed, failure.Message) { IsFinal = failure is InvalidDataException };
        }
    }

    private async Task<StagingResult> StageAsync(ListedImage image, CancellationTokenSource deadline, CancellationToken cancellationToken)
    {
        var snapshotter = await FindSnapshotterAsync(cancellationToken);
        if (snapshotter?.Name != SupportedSnapshotter)
        {
            return new(StagingState.Unsupported, $"the snapshotter is {snapshotter?.Name ?? "unknown"}, not {SupportedSnapshotter}");
        }

        var request = image.Request!;
        var resolver = new ImageResolver(
            digest => ReadAsync(request, ContentKind.Manifest, digest, cancellationToken),
            digest => ReadAsync(request, ContentKind.Blob, digest, cancellationToken),
            Platform.Node);
        if (await resolver.ResolveAsync(request.Digest!.Value) is not { } layers)
        {
            return new(StagingState.PlatformMissing, $"it has nothing for {Platform.Node}") { IsFinal = true };
        }

        image.Size = layers.Sum(layer => layer.Blob.Size);
        deadline.CancelAfter(StagingLeases.MaxAttemptOf(image));
        var unpacker = new LayerUnpacker(containerd, snapshotter.Name, checker.Report?.SyncsPulls == true);
        var needed = Math.Max(image.MinRoom, await EstimateAsync(layers, unpacker, cancellationToken));
        disk.Include(snapshotter);
        return needed > disk.ReadRoom()
            ? StagingResult.DiskFull with { NeededBytes = needed }
            : await WhileThereIsRoomAsync(token => StageLayersAsync(image, layers, unpacker, token), cancellationToken);
    }

    private async Task<CriSnapshotter?> FindSnapshotterAsync(CancellationToken cancellationToken)
    {
        using var cri = new CriClient(options.ContainerdSocket);
        var directory = await cri.GetImageFileSystemAsync(cancellationToken);
        return CriSnapshotter.Find(directory, await containerd.ListPluginsAsync(cancellationToken));
    }

    private async Task<byte[]> ReadAsync(ContentRequest image, ContentKind kind, Digest digest, CancellationToken cancellationToken) =>
        (watcher.Current?.Contains(digest) == true ? watcher.ContentStore?.TryReadBlob(digest, Manifest.MaxLength) : null)
        ?? await peers.ReadAsync(image, kind, digest, cancellationToken)
        ?? throw new BlobMissingException(digest);

    private async Task<long> EstimateAsync(IReadOnlyList<ImageLayer> layers, LayerUnpacker unpacker, CancellationToken cancellationToken)
    {
        var bytes = 0L;
        foreach (var layer in layers.Reverse())
        {
            // The parents of a snapshot exist too.
            if (await unpacker.IsUnpackedAsync(layer, cancellationToken))
            {
                break;
            }

            bytes += StagingDisk.EstimateSnapshot(layer) + (watcher.Current?.Contains(layer.Blob.Digest) == true ? 0 : layer.Blob.Size);
        }

        return bytes;
    }

    private async Task<StagingResult> WhileThereIsRoomAsync(Func<CancellationToken, Task> stage, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var staging = stage(ending.Token);
        try
        {
            while (await Task.WhenAny(staging, Task.Delay(s_diskPeriod, time, CancellationToken.None)) != staging)
            {
                if (disk.ReadRoom() < 0)
                {
                    return StagingResult.DiskFull;
                }
            }

            await staging;
            return StagingResult.Staged;
        }
        finally
        {
            await ending.CancelAsync();
            await staging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task StageLayersAsync(
        ListedImage image, IReadOnlyList<ImageLayer> layers, LayerUnpacker unpacker, CancellationToken cancellationToken)
    {
        var lease = await leases.AcquireAsync(image, cancellationToken);
        foreach (var layer in layers)
        {
            // First the lease and then the check, so that what exists also stays.
            await leases.Client.AddBlobAsync(lease, layer.Blob.Digest, cancellationToken);
            await leases.Client.AddSnapshotAsync(lease, SupportedSnapshotter, layer.ChainId, cancellationToken);
            if (await IsDueAsync(layer) && await containerd.GetContentInfoAsync(layer.Blob.Digest, cancellationToken) is null)
            {
                _ = await peers.StoreAsync(image.Request!, layer.Blob, lease, cancellationToken, _ => Progress.Record())
                    ?? throw new BlobMissingException(layer.Blob.Digest);
                image.AddProgress(layer.Blob.Size);
            }

            if (await IsDueAsync(layer))
            {
                // containerd reports nothing while it unpacks. The call has a deadline.
                await using var unpacking = time.CreateTimer(_ => Progress.Record(), null, s_unpackPeriod, s_unpackPeriod);
                image.AddProgress(await unpacker.UnpackAsync(layer, lease, cancellationToken));
            }
        }

        // Pulls go first, and may unpack the layer themselves.
        async Task<bool> IsDueAsync(ImageLayer layer)
        {
            await pulls.WaitForNoneAsync(cancellationToken);
            return !await unpacker.IsUnpackedAsync(layer, cancellationToken);
        }
    }
}
