using Peili.Containerd;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Features.ImageSets.Staging;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;

namespace Peili.NodeAgent.Features.ImageSets.Pinning;

/// <summary>
/// Limits the pins of ImageSets to a tenth of the disk, because kubelet cannot free their space. A pin holds each layer twice: as it was
/// downloaded, and unpacked. Layers that images share count once. For one caller at a time.
/// </summary>
internal sealed class PinBudget(INodeStore store, IUnpacker unpacker, IDiskGauge gauge)
{
    /// <summary>The usual ratio of a compressed layer. It stands in for a snapshot that cannot be measured.</summary>
    private const int UnpackedPerByte = 3;

    private Dictionary<Digest, IReadOnlyList<Part>> _measured = [];

    /// <summary>Checks that an image fits beside those that are pinned.</summary>
    /// <exception cref="NoRoomException">It does not fit.</exception>
    public async Task RequireRoomAsync(Digest target, IEnumerable<Digest> pinned, CancellationToken cancellationToken)
    {
        var parts = new List<Part>();
        foreach (var image in pinned.Append(target))
        {
            if (!_measured.TryGetValue(image, out var measured))
            {
                measured = await MeasureAsync(image, cancellationToken);
                _measured[image] = measured;
            }

            parts.AddRange(measured);
        }

        var bytes = parts.DistinctBy(part => (part.Id, part.IsUnpacked)).Sum(part => part.Size);
        var disk = Math.Min(gauge.ReadContentStore().Total, gauge.ReadSnapshots()?.Total ?? long.MaxValue);
        if (bytes > disk / 10)
        {
            throw new NoRoomException("the pinned copies would take more than a tenth of the disk");
        }
    }

    /// <summary>Forgets the sizes of all other images.</summary>
    public void Retain(IReadOnlySet<Digest> targets) => _measured = _measured.Where(image => targets.Contains(image.Key)).ToDictionary();

    private static Part Estimate(Descriptor layer) => new(layer.Digest, IsUnpacked: true, UnpackedPerByte * layer.Size);

    private async Task<IReadOnlyList<Part>> MeasureAsync(Digest target, CancellationToken cancellationToken)
    {
        var content = store.Content ?? throw new IOException("containerd does not report its content store");
        var blobs = PlatformContent.FindOwn(content, store.Snapshot, target).Layers;
        List<Part> parts = [.. blobs.Select(blob => new Part(blob.Digest, IsUnpacked: false, blob.Size))];
        var snapshotter = await unpacker.FindSnapshotterAsync(cancellationToken);
        var layers = await ResolveAsync(content, target);
        if (snapshotter is null || layers is null)
        {
            return [.. parts, .. blobs.Select(Estimate)];
        }

        foreach (var layer in layers)
        {
            var size = await unpacker.MeasureAsync(snapshotter, layer, cancellationToken);
            parts.Add(size is null ? Estimate(layer.Blob) : new Part(layer.ChainId, IsUnpacked: true, size.Value));
        }

        return parts;
    }

    /// <summary>Returns null if the image has no snapshots of known names, as an artifact or an image of another platform.</summary>
    private static async Task<IReadOnlyList<ImageLayer>?> ResolveAsync(ContentStore content, Digest target)
    {
        try
        {
            return await new ImageResolver(ReadAsync, ReadAsync, Platform.Node).ResolveAsync(target);
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidDataException or BlobMissingException)
        {
            return null;
        }

        Task<byte[]> ReadAsync(Digest blob) =>
            Task.FromResult(content.TryReadBlob(blob, Manifest.MaxLength) ?? throw new BlobMissingException(blob));
    }

    /// <summary>A blob or a snapshot.</summary>
    private readonly record struct Part(Digest Id, bool IsUnpacked, long Size);
}
