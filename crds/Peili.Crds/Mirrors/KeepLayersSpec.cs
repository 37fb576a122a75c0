using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Keeping of layers on nodes whose containerd discards them after unpacking.</summary>
public sealed record KeepLayersSpec
{
    private const int DefaultMaxPercent = 10;
    private const int DefaultReleasePercent = 70;

    /// <summary>Whether layers are kept: Enabled or Disabled. Kept layers are deleted with their image. Defaults to Enabled.</summary>
    public KeepLayersMode Mode { get; init; }

    /// <summary>
    /// Maximum size of kept layers, in percent of containerd's file system. The layers of ImageSets do not count. Between 1 and 100.
    /// Defaults to 10.
    /// </summary>
    [Range(1, 100)]
    public int MaxPercent { get; init => field = value == 0 ? DefaultMaxPercent : value; } = DefaultMaxPercent;

    /// <summary>
    /// Usage of containerd's file system in percent above which kept layers are released, the least recently served first. Keep it below
    /// the kubelet's imageGCHighThresholdPercent. Below 70, it limits all layers and loaded images. From 70 on, loaded images and the
    /// layers of running pods and ImageSets may fill the disk to this value or to between 84.5 and 88 percent, whichever is higher. So
    /// if imageGCHighThresholdPercent is below 85, set 69 or less. Between 1 and 100. Defaults to 70.
    /// </summary>
    [Range(1, 100)]
    public int ReleasePercent { get; init => field = value == 0 ? DefaultReleasePercent : value; } = DefaultReleasePercent;
}
