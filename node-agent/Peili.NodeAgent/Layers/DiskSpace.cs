using Peili.NodeAgent.Configuration;

namespace Peili.NodeAgent.Layers;

/// <summary>The space of a file system in bytes. Reserved blocks are neither used nor available.</summary>
internal sealed record DiskSpace(long Total, long Used, long Available)
{
    /// <summary>The kubelet counts reserved blocks as used. By its count, usage may exceed the limit by this many percent.</summary>
    private const int ReservedPercent = 10;

    /// <summary>By default kubelet deletes unused images at 85 %, and evicts pods if that does not bring the usage below.</summary>
    private const double UncollectableLimit = 0.845;

    /// <summary>At 90 % kubelet evicts pods, also where it has no threshold for the file system of images.</summary>
    private const double InUseLimit = 0.88;

    /// <summary>Reads the file system that a directory is on.</summary>
    /// <exception cref="IOException">The directory does not exist.</exception>
    public static DiskSpace Read(string directory)
    {
        var drive = new DriveInfo(directory);
        var total = drive.TotalSize;
        return new DiskSpace(total, total - drive.TotalFreeSpace, drive.AvailableFreeSpace);
    }

    /// <summary>Returns the most bytes that kept layers may take, given what they take now.</summary>
    /// <param name="options">The limits.</param>
    /// <param name="kept">The bytes that are kept.</param>
    /// <param name="ofImageSets">The bytes that belong to ImageSets.</param>
    public long Allowance(LayerOptions options, long kept, long ofImageSets = 0) =>
        WithinBudget(options, kept + Room(options), ofImageSets);

    /// <summary>The same for layers in use, given that kubelet could free <paramref name="collectable"/> bytes.</summary>
    public long AllowanceInUse(LayerOptions options, long kept, long collectable, long ofImageSets = 0) =>
        WithinBudget(options, kept + RoomInUse(options, collectable), ofImageSets);

    /// <summary>
    /// Returns the bytes that may be written before layers in use are released. They may stay above kubelet's threshold for garbage
    /// collection if that can free enough. Otherwise it would never run before the last of them is gone.
    /// </summary>
    public long RoomInUse(LayerOptions options, long collectable)
    {
        if (options.ReleasePercent != LayerOptions.DefaultReleasePercent)
        {
            return Room(options);
        }

        var limit = Math.Min(Total * InUseLimit, (Total * UncollectableLimit) + collectable);
        return (long)limit - (Total - Available);
    }

    /// <summary>Returns the bytes that may be written before kept layers are released; negative above that level.</summary>
    public long Room(LayerOptions options)
    {
        // Percentages are those of df.
        var percent = (Used + Available) / 100;
        var room = (percent * options.ReleasePercent) - Used;
        var roomForKubelet = (Total / 100 * (options.ReleasePercent + ReservedPercent)) - (Total - Available);
        return Math.Min(room, roomForKubelet);
    }

    /// <summary>Returns the share of the file system that kept layers may take, however empty it is.</summary>
    public long Budget(LayerOptions options) => (Used + Available) / 100 * options.MaxPercent;

    /// <summary>Somebody has asked for the images of ImageSets, so only a budget that somebody has set limits them.</summary>
    private long WithinBudget(LayerOptions options, long bytes, long ofImageSets)
    {
        var beyondBudget = options.MaxPercent == LayerOptions.DefaultMaxPercent ? ofImageSets : 0;
        return Math.Clamp(bytes, 0, Budget(options) + beyondBudget);
    }
}
