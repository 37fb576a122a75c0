namespace Peili.Containerd.Configuration;

/// <summary>Where containerd can unpack several layers of an image at once (<c>max_concurrent_unpacks</c>), and where that does harm.</summary>
public static class ParallelUnpacking
{
    /// <summary>The plugin that has the setting.</summary>
    public const string Plugin = PluginNames.Transfer;

    /// <summary>The setting.</summary>
    public const string Key = "max_concurrent_unpacks";

    private const string Overlay = "overlayfs";

    /// <summary>Why the setting has no effect on kubelet's pulls, even once layers are kept, as a mirror needs; null where it has.</summary>
    public static string? WhyIgnored(ReleaseNumber release, ImageSettings images) => images switch
    {
        _ when !release.HasParallelUnpack => $"containerd {release} has no {Key}, which requires 2.2 or later",
        { Snapshotter.Value: not (Overlay or "erofs") } => $"{Key} has no effect with the snapshotter {images.Snapshotter.Value}",
        _ when (images with { DiscardUnpackedLayers = new(false, null) }).LocalPullCause is { } cause =>
            $"{Key} has no effect, because {cause} disables the transfer service for pulls",
        _ => null,
    };

    /// <summary>What goes wrong in this release with more than one layer at once; null where nothing is known to.</summary>
    public static string? Defect(ReleaseNumber release, ImageSettings images) => images.Snapshotter.Value != Overlay || WhyIgnored(release, images) is not null ? null : release switch
    {
        { ParallelUnpackKeepsDeletedFiles: true } =>
            $"with {Key} above 1, containerd {release} shows files in containers that the image has deleted (2.2.4 and later do not)",
        { ParallelUnpackFailsInUserNamespace: true } =>
            $"with {Key} above 1, containerd {release} fails pulls if it runs in a user namespace "
            + $"({release with { Patch = release.Patch + 1 }} and later do not)",
        _ => null,
    };
}
