namespace Peili.NodeAgent.Mirror.Node.Disk;

/// <summary>The space of a file system in bytes. Reserved blocks are neither used nor available.</summary>
internal sealed record DiskSpace(long Total, long Used, long Available)
{
    /// <summary>One percent as df counts it: without the reserved blocks.</summary>
    public long OnePercent => (Used + Available) / 100;

    /// <summary>The usage as kubelet counts it: with the reserved blocks.</summary>
    public long Unavailable => Total - Available;

    /// <summary>Reads the file system that a directory is on.</summary>
    /// <exception cref="IOException">The directory does not exist.</exception>
    public static DiskSpace Read(string directory)
    {
        var drive = new DriveInfo(directory);
        var total = drive.TotalSize;
        return new DiskSpace(total, total - drive.TotalFreeSpace, drive.AvailableFreeSpace);
    }
}
