using System.Text;

namespace Peili.Containerd.Hosts;

/// <summary>
/// Makes a <c>config_path</c> that is a list work without a restart. containerd's transfer service takes the whole list for one path,
/// such as <c>/etc/containerd/certs.d:/etc/docker/certs.d</c>. That path can exist, as a link to the hosts directory.
/// </summary>
/// <param name="root">The host.</param>
/// <param name="list">The value of <c>config_path</c>.</param>
/// <param name="hostsDirectory">The directory that the agent writes.</param>
public sealed class ConfigPathLink(HostRoot root, string list, string hostsDirectory)
{
    /// <summary>The host's path of the link.</summary>
    public string Location { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(list, "/"));

    /// <summary>True if the path leads to the hosts directory.</summary>
    public bool Exists => Directory.Exists(root.At(Location)) && root.IsSame(Location, hostsDirectory);

    /// <summary>Returns the reason why the link must not be created; null if it may be, or exists.</summary>
    public string? FindObstacle() => Exists ? null

        // Only then is the link beside the hosts directory, where the agent's pod may write.
        : !Location.StartsWith($"{hostsDirectory.TrimEnd('/')}:", StringComparison.Ordinal)
            ? $"the list does not begin with {hostsDirectory}"
        : Path.Exists(PlaceOf(root, Location)) ? $"{Location} already exists"
        : root.FoldersIn(hostsDirectory).Order(StringComparer.Ordinal).Select(FindForeignFile).FirstOrDefault(file => file is not null)
            is { } foreign ? $"containerd would begin to use {foreign}, which it ignores now"
        : null;

    /// <summary>Deletes a link. Anything else at its path stays.</summary>
    internal static HostsChange? Delete(HostRoot root, string path)
    {
        var link = new FileInfo(PlaceOf(root, path));
        if (link.LinkTarget is null)
        {
            return null;
        }

        link.Delete();
        return new HostsChange(link.FullName, HostsAction.Removed);
    }

    /// <summary>Creates the link. It is relative, so that it is the same in a container.</summary>
    internal HostsChange Create(MadeFolders folders)
    {
        var parent = Path.GetDirectoryName(Location)!;
        folders.Make(root.At(parent));
        var link = Directory.CreateSymbolicLink(PlaceOf(root, Location), Path.GetRelativePath(parent, hostsDirectory));
        return new HostsChange(link.FullName, HostsAction.Written, $"a link to {hostsDirectory}");
    }

    /// <summary>The place of the link itself, not of its target.</summary>
    private static string PlaceOf(HostRoot root, string path) =>
        Path.Combine(root.At(Path.GetDirectoryName(path)!), Path.GetFileName(path));

    private static bool IsForeign(string text)
    {
        var rest = HostsFile.HasSection(text) ? HostsFile.Without(text) : text;
        return MadeMark.Essence(rest).Length > 0 && !(MadeMark.Find(text) is { } mark && mark == MadeMark.Of(rest, mark.HadFolder));
    }

    private string? FindForeignFile(string registry) => HostsFolder.Read(root, $"{hostsDirectory}/{registry}") switch
    {
        { Fault: not null } folder => folder.Path,
        { Toml: { } toml } folder when IsForeign(Encoding.UTF8.GetString(toml).TrimStart('\ufeff'))
            => $"{folder.Path}/{HostsFolder.FileName}",
        { Others: [var other, ..] } folder => $"{folder.Path}/{other}",
        _ => null,
    };
}
