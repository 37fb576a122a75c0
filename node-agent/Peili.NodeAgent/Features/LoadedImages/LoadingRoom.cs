using System.Collections.Concurrent;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Mirror.Node.Layers;
using Peili.Terminal;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>
/// Shares the room of <see cref="NodeDisk"/> among the uploads and copies that run at once. kubelet deletes unused images only at the
/// usage at which it also reports disk pressure. So only a copy that a drain waits for counts on that: its image could be lost.
/// </summary>
internal sealed class LoadingRoom(INodeStore store, NodeDisk disk, ILayerKeeper layers) : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>The blobs that each hold lacked when it got its room.</summary>
    private readonly ConcurrentDictionary<PinHold, List<Descriptor>> _reserved = new();

    /// <summary>Returns the room for a further upload. Until a hold is released, its arrived bytes count twice here.</summary>
    /// <exception cref="IOException">The disk cannot be measured.</exception>
    public long Estimate() => disk.ReadRoomForLoading() - _reserved.Values.Sum(blobs => blobs.Sum(blob => blob.Size));

    /// <summary>Reserves room for the absent ones of these blobs, in place of the hold's earlier ones.</summary>
    /// <exception cref="NoRoomException">They do not fit beside the blobs of the other holds.</exception>
    public async Task ReserveAsync(LoadedImage image, PinHold hold, IReadOnlyList<Descriptor> blobs, CancellationToken cancellationToken)
    {
        var absent = await ListAbsentAsync(blobs.Where(NeedsRoom), cancellationToken);
        await _turn.WaitAsync(cancellationToken);
        try
        {
            Release(hold);
            var bytes = absent.Sum(blob => blob.Size);
            if (bytes > 0 && Estimate() < bytes)
            {
                var pending = await CountPendingAsync(_reserved.Append(new(hold, absent)), cancellationToken);
                await RequireAsync(image, pending, blobs, cancellationToken);
            }

            _reserved[hold] = absent;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Checks the disk again before a blob is written, because other programs fill it too.</summary>
    /// <exception cref="NoRoomException">The blob does not fit from this offset on.</exception>
    public Task RecheckAsync(LoadedImage image, Descriptor blob, long offset, CancellationToken cancellationToken) =>
        NeedsRoom(blob) ? RequireAsync(image, blob.Size - offset, retained: [], cancellationToken) : Task.CompletedTask;

    public void Release(PinHold hold) => _reserved.TryRemove(hold, out _);

    public void Dispose() => _turn.Dispose();

    /// <summary>A manifest is small, and only with it can a refusal state how much the whole image lacks.</summary>
    private static bool NeedsRoom(Descriptor blob) => !MediaTypes.IsManifest(blob.MediaType) || blob.Size > Manifest.MaxLength;

    private async Task RequireAsync(LoadedImage image, long bytes, IEnumerable<Descriptor> retained, CancellationToken cancellationToken)
    {
        var room = disk.ReadRoomForLoading();
        if (bytes == 0 || room >= bytes)
        {
            return;
        }

        var collectable = await layers.CountCollectableAsync(retained.Select(blob => blob.Digest), cancellationToken);
        var roomInDrain = disk.ReadRoomForLoading(collectable);
        var drainWaits = image.Entry.DrainWaits;
        var missing = bytes - (drainWaits ? roomInDrain : room);
        if (missing > 0)
        {
            var message = $"the disk is too full: {ByteCount.Format(bytes)} are needed, and {ByteCount.Format(missing)} are missing "
                + $"below {disk.DescribeLimitInUse(drainWaits ? collectable : 0)}. Free space, or unload images";
            throw new NoRoomException(message) { FitsInDrain = roomInDrain >= bytes };
        }
    }

    /// <summary>Returns the bytes that the holds have yet to write. A blob that several of them lack is written once.</summary>
    private async Task<long> CountPendingAsync(
        IEnumerable<KeyValuePair<PinHold, List<Descriptor>>> reservations, CancellationToken cancellationToken)
    {
        var pending = new Dictionary<Digest, long>();
        foreach (var (hold, blobs) in reservations)
        {
            var arrived = await store.ListPartialBlobsAsync(hold.Lease, cancellationToken);
            foreach (var blob in await ListAbsentAsync(blobs, cancellationToken))
            {
                var rest = blob.Size - arrived.GetValueOrDefault(blob.Digest);
                pending[blob.Digest] = Math.Max(rest, pending.GetValueOrDefault(blob.Digest));
            }
        }

        return pending.Values.Sum();
    }

    private async Task<List<Descriptor>> ListAbsentAsync(IEnumerable<Descriptor> blobs, CancellationToken cancellationToken)
    {
        var absent = new List<Descriptor>();
        foreach (var blob in blobs)
        {
            if (await store.GetBlobSizeAsync(blob.Digest, cancellationToken) is null)
            {
                absent.Add(blob);
            }
        }

        return absent;
    }
}
