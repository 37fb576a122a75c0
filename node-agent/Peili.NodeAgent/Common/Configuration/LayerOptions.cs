namespace Peili.NodeAgent.Common.Configuration;

/// <summary>Options for the layers that containerd would discard.</summary>
internal sealed record LayerOptions
{
    /// <summary>Whether they are kept.</summary>
    public bool IsOn { get; init; } = true;

    /// <summary>Their maximum size, in percent of the file system. The layers of ImageSets do not count.</summary>
    public int MaxPercent { get; init; } = 10;

    /// <summary>The usage of the file system in percent above which they are released. From 70 on, layers in use can stay longer.</summary>
    public int ReleasePercent { get; init; } = 70;
}
