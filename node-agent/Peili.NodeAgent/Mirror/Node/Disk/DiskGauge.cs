using Peili.Containerd;
using Peili.Containerd.Unpacking;

namespace Peili.NodeAgent.Mirror.Node.Disk;

/// <summary>Measures the file systems of the directories that containerd reports.</summary>
internal sealed class DiskGauge(ImageStoreWatcher watcher) : IDiskGauge
{
    private volatile string? _snapshots;

    /// <summary>Sets the snapshotter whose directory is measured.</summary>
    public void SetSnapshotter(CriSnapshotter snapshotter) => _snapshots = Path.Combine(snapshotter.Directory, "snapshots");

    public DiskSpace ReadContentStore()
    {
        var root = watcher.ContentStore?.Root ?? throw new IOException("containerd does not report its content store");

        // containerd 2 creates the directory with its first blob.
        return DiskSpace.Read(Directory.Exists(root) ? root : Path.GetFullPath(Path.Combine(root, "..")));
    }

    public DiskSpace? ReadSnapshots()
    {
        var directory = _snapshots;
        return Directory.Exists(directory) ? DiskSpace.Read(directory) : null;
    }
}
