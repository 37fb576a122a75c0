namespace Peili.NodeAgent.Common.Configuration;

/// <summary>Options for the layers that containerd would discard.</summary>
internal sealed record LayerOptions
{
    public const int DefaultMaxPercent = 10;
    public const int DefaultReleasePercent = 70;

    /// <summary>Whether they are kept.</summary>
    public bool IsOn { get; init; } = true;

    /// <summary>Their maximum size, in percent of the file system. At its default, the layers of ImageSets do not count.</summary>
    public int MaxPercent { get; init; } = DefaultMaxPercent;

    /// <summary>The usage of the file system in percent above which they are released. At its default, layers in use stay longer.</summary>
    public int ReleasePercent { get; init; } = DefaultReleasePercent;
}
