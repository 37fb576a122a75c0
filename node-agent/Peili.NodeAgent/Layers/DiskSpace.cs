using Peili.NodeAgent.Configuration;

namespace Peili.NodeAgent.Layers;

/// <summary>The space of a file system in bytes. Reserved blocks are neither used nor available.</summary>
internal sealed record DiskSpace(long Total, long Used, long Available)
{
    /// <summary>The kubelet counts reserved blocks as used. By its count, usage may exceed the limit by this many percent.</summary>
    private const int ReservedPercent = 10;

    /// <summary>Reads the file system that a directory is on.</summary>
    /// <exception cref="IOException">The directory does not exist.</exception>
    public static DiskSpace Read(string directory)
    {
        var drive = new DriveInfo(directory);
        var total = drive.TotalSize;
        return new DiskSpace(total, total - drive.TotalFreeSpace, drive.AvailableFreeSpace);
    }

    /// <summary>Returns the most bytes that kept layers may take, given that they take <paramref name="kept"/> now.</summary>
    public long Allowance(LayerOptions options, long kept) =>
        Math.Clamp(kept + Room(options), 0, (Used + Available) / 100 * options.MaxPercent);

    /// <summary>Returns the bytes that may be written before kept layers are released; negative above that level.</summary>
    public long Room(LayerOptions options)
    {
        // Percentages are those of df.
        var percent = (Used + Available) / 100;
        var room = (percent * options.ReleasePercent) - Used;
        var roomForKubelet = (Total / 100 * (options.ReleasePercent + ReservedPercent)) - (Total - Available);
        return Math.Min(room, roomForKubelet);
    }
}
