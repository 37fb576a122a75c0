namespace Peili.NodeAgent.Mirror.Node.Disk;

/// <summary>Measures containerd's file systems. The methods throw <see cref="IOException"/> if they cannot.</summary>
internal interface IDiskGauge
{
    /// <summary>Measures the file system of the content store.</summary>
    DiskSpace ReadContentStore();

    /// <summary>Measures the file system of the snapshots, which is usually the same. Returns null if the agent does not see it.</summary>
    DiskSpace? ReadSnapshots();
}
