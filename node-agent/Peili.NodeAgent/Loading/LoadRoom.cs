using Peili.Containerd;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Layers;
using Peili.Terminal;

namespace Peili.NodeAgent.Loading;

/// <summary>Decides whether the disk has room for the blobs of a loaded image.</summary>
internal sealed class LoadRoom(
    AgentOptions options,
    ContainerdClient containerd,
    ImageStoreWatcher watcher,
    LayerKeeper layers,
    TimeProvider time,
    ILoggerFactory loggers)
{
    /// <summary>Returns the bytes that may be stored if kubelet could free <paramref name="collectable"/> bytes.</summary>
    /// <exception cref="IOException">The disk cannot be measured.</exception>
    public long Read(long collectable = 0)
    {
        var root = watcher.ContentStore?.Root ?? throw new IOException("containerd does not report its content store");

        // containerd 2 creates the directory with its first blob.
        var directory = Directory.Exists(root) ? root : Path.GetFullPath(Path.Combine(root, ".."));
        return DiskSpace.Read(directory).RoomInUse(options.Layers, collectable);
    }

    /// <summary>
    /// Unused images count as room. kubelet deletes them only above its threshold, so earlier builds would otherwise block all loads.
    /// </summary>
    /// <param name="bytes">The bytes to store.</param>
    /// <param name="reused">Blobs of the image. They stay, even if only an unused image has them now.</param>
    /// <param name="cancellationToken">Cancels the calls to containerd.</param>
    /// <exception cref="IOException">They do not fit.</exception>
    public async Task RequireAsync(long bytes, IEnumerable<Digest> reused, CancellationToken cancellationToken)
    {
        if (bytes == 0 || Read() >= bytes)
        {
            return;
        }

        // The shared instance belongs to the thread of the LayerKeeper.
        using var inUse = new LayersInUse(options, containerd, watcher, time, loggers.CreateLogger<LayersInUse>());
        await inUse.RefreshAsync(reused.Concat(layers.ImageSets.Certain).ToHashSet(), cancellationToken);
        var room = Math.Max(Read(inUse.CollectableBytes), 0);
        if (room < bytes)
        {
            throw new IOException($"the disk is too full: {ByteCount.Format(bytes)} are needed, and {ByteCount.Format(room)} "
                + "are left below kubelet's threshold. Free space, or unload images");
        }
    }
}
