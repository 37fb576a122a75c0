namespace Peili.Containerd.Unpacking;

/// <summary>The snapshotter that the running containerd unpacks kubelet's pulls with.</summary>
/// <param name="Name">Its name, such as <c>overlayfs</c>.</param>
/// <param name="Directory">The host's directory of its snapshots.</param>
public sealed record CriSnapshotter(string Name, string Directory)
{
    private const string PluginType = "io.containerd.snapshotter.v1";

    /// <summary>
    /// Finds the snapshotter by CRI's image file system, because containerd 2 reports no name, and its files may have changed since its
    /// start. That directory is the one that the plugin exports, or else named after the plugin. Returns null if no plugin fits.
    /// </summary>
    public static CriSnapshotter? Find(string imageFileSystem, IEnumerable<ContainerdPlugin> plugins) => plugins
        .Where(plugin => plugin is { Type: PluginType, InitError: null }
            && (plugin.Exports.GetValueOrDefault("root") == imageFileSystem
                || Path.GetFileName(imageFileSystem) == $"{PluginType}.{plugin.Id}"))
        .Select(plugin => new CriSnapshotter(plugin.Id, imageFileSystem)).FirstOrDefault();
}
