using Grpc.Core;
using Peili.Containerd.Api;

namespace Peili.Containerd.Unpacking;

/// <summary>
/// Has containerd unpack layers into the snapshots that a pull looks for. All methods throw <see cref="RpcException"/> if containerd fails.
/// </summary>
/// <param name="client">The containerd and its namespace.</param>
/// <param name="snapshotter">The snapshotter's name.</param>
/// <param name="syncsFileSystem">True to flush each layer to disk before its commit, as <c>image_pull_with_sync_fs</c> does.</param>
public sealed class LayerUnpacker(ContainerdClient client, string snapshotter, bool syncsFileSystem)
{
    private const string TargetLabel = "containerd.io/snapshot.ref";

    /// <summary>Bytes a second that the slowest disk unpacks. A large layer gets that much more time.</summary>
    private const double MinApplyRate = 10e6;

    private static readonly TimeSpan s_applyTimeout = TimeSpan.FromHours(1);

    private readonly Snapshots.SnapshotsClient _snapshots = new(client.Calls);
    private readonly Diff.DiffClient _diff = new(client.Calls);

    /// <summary>Returns true if the layer's snapshot exists. Only a lease keeps it so.</summary>
    public async Task<bool> IsUnpackedAsync(ImageLayer layer, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(layer);
        try
        {
            await _snapshots.StatAsync(RequestOf($"{layer.ChainId}"), client.SlowCall(lease: null, cancellationToken));
            return true;
        }
        catch (RpcException notFound) when (notFound.StatusCode == StatusCode.NotFound)
        {
            return false;
        }
    }

    /// <summary>Returns the disk space of the layer's snapshot in bytes; null if there is no snapshot.</summary>
    public async Task<long?> MeasureAsync(ImageLayer layer, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(layer);
        try
        {
            var usage = await _snapshots.UsageAsync(RequestOf($"{layer.ChainId}"), client.SlowCall(lease: null, cancellationToken));
            return usage.Size;
        }
        catch (RpcException notFound) when (notFound.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>
    /// Unpacks a layer from the content store onto its parent's snapshot. containerd trusts the name of a snapshot, and no pull repairs a
    /// wrong one. So the snapshot gets its name last, after the diffID has matched. If this process dies, the lease holds the remains.
    /// </summary>
    /// <returns>The disk space of the snapshot in bytes.</returns>
    /// <exception cref="InvalidDataException">The layer does not have its diffID.</exception>
    public async Task<long> UnpackAsync(ImageLayer layer, string lease, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(layer);

        // Snapshotters recognize the snapshots of an unpack by "extract".
        var (key, name) = ($"extract-peili-{Guid.NewGuid():N} {layer.ChainId}", $"{layer.ChainId}");
        var prepare = new PrepareSnapshotRequest { Snapshotter = snapshotter, Key = key, Parent = $"{layer.Parent}" };
        var commit = new CommitSnapshotRequest { Snapshotter = snapshotter, Key = key, Name = name, Labels = { [TargetLabel] = name } };
        var prepared = await _snapshots.PrepareAsync(prepare, client.SlowCall(lease, cancellationToken));
        try
        {
            await ApplyAsync(layer, prepared, lease, cancellationToken);
            await _snapshots.CommitAsync(commit, client.SlowCall(lease, cancellationToken));
        }
        catch (Exception failure) when (failure is RpcException or InvalidDataException)
        {
            await _snapshots.RemoveAsync(RequestOf(key), client.SlowCall(lease: null, cancellationToken));

            // A pull that has committed the layer meanwhile is no failure.
            if (failure is not RpcException { StatusCode: StatusCode.AlreadyExists })
            {
                throw;
            }
        }

        return (await _snapshots.UsageAsync(RequestOf(name), client.SlowCall(lease: null, cancellationToken))).Size;
    }

    private async Task ApplyAsync(ImageLayer layer, PrepareSnapshotResponse prepared, string lease, CancellationToken cancellationToken)
    {
        var request = new ApplyRequest
        {
            Diff = new DiffDescriptor { MediaType = layer.Blob.MediaType, Digest = $"{layer.Blob.Digest}", Size = layer.Blob.Size },
            Mounts = { prepared.Mounts },
            SyncFs = syncsFileSystem,
        };
        var timeout = s_applyTimeout + TimeSpan.FromSeconds(layer.Blob.Size / MinApplyRate);
        var options = client.SlowCall(lease, cancellationToken).WithDeadline(DateTime.UtcNow + timeout);
        var actual = (await _diff.ApplyAsync(request, options)).Applied?.Digest;
        if (actual != $"{layer.DiffId}")
        {
            throw new InvalidDataException($"the layer {layer.Blob.Digest} has the diffID {actual}, and the config names {layer.DiffId}");
        }
    }

    private SnapshotRequest RequestOf(string key) => new() { Snapshotter = snapshotter, Key = key };
}
