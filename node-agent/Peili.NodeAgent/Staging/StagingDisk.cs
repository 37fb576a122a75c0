using Peili.Containerd;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Layers;

namespace Peili.NodeAgent.Staging;

/// <summary>Measures the disk space that staging may use. kubelet cannot collect what only a lease holds.</summary>
internal sealed class StagingDisk(AgentOptions options, ImageStoreWatcher watcher)
{
    /// <summary>Layers unpack to between two and three times their compressed size, as a rule.</summary>
    private const int Expansion = 3;

    private volatile string? _snapshots;

    /// <summary>Estimates the disk space of a layer's snapshot.</summary>
    public static long EstimateSnapshot(ImageLayer layer) => layer.Blob.Size * (layer.IsCompressed ? Expansion : 1);

    /// <summary>Measures the snapshots' file system too, if the agent sees it. Usually it is that of the content store.</summary>
    public void Include(CriSnapshotter snapshotter) => _snapshots = Path.Combine(snapshotter.Directory, "snapshots");

    /// <summary>Returns the bytes that staging may still write; negative if it has to release some.</summary>
    /// <exception cref="IOException">The file system cannot be measured.</exception>
    public long ReadRoom()
    {
        // containerd 2 creates the directory with its first blob.
        var content = watcher.ContentStore?.Root ?? throw new IOException("containerd does not report its content store");
        var room = ReadRoom(Directory.Exists(content) ? content : Path.GetFullPath(Path.Combine(content, "..")));
        return _snapshots is { } snapshots && Directory.Exists(snapshots) ? Math.Min(room, ReadRoom(snapshots)) : room;
    }

    /// <summary>Staging stops one percent early, so that staged images go before kept layers, which other nodes may need.</summary>
    private long ReadRoom(string directory) =>
        DiskSpace.Read(directory).Room(options.Layers with { ReleasePercent = options.Layers.ReleasePercent - 1 });
}
