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
    /// <summary>Ends the target of the agent's links. It does not change where they lead, and tells them from those of others.</summary>
    private const string Mark = "/./.";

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

    /// <summary>Deletes the agent's links to a hosts directory, and the folders that held nothing else. It needs no state.</summary>
    internal static IReadOnlyList<HostsChange> DeleteAll(HostRoot root, string hostsDirectory, bool avoidsRestart)
    {
        var hosts = new DirectoryInfo(PlaceOf(root, Path.TrimEndingDirectorySeparator(hostsDirectory)));
        var entries = hosts.Parent is { Exists: true } parent ? parent.GetFileSystemInfos($"{hosts.Name}:*") : [];
        if (avoidsRestart && K0sWatch.Sees(hostsDirectory))
        {
            var folders = entries.OfType<DirectoryInfo>().Where(folder => folder.LinkTarget is null);
            entries = [.. folders.SelectMany(folder => folder.GetFileSystemInfos())];
        }

        return [.. entries.SelectMany(DeleteMarked)];
    }

    /// <summary>Creates the link. It is relative, so that it is the same in a container.</summary>
    internal HostsChange Create(MadeFolders folders)
    {
        var parent = Path.GetDirectoryName(Location)!;
        folders.Make(root.At(parent));
        var target = Path.TrimEndingDirectorySeparator(Path.GetRelativePath(parent, hostsDirectory)) + Mark;
        var link = Directory.CreateSymbolicLink(PlaceOf(root, Location), target);
        return new HostsChange(link.FullName, HostsAction.Written, $"a link to {hostsDirectory}");
    }

    private static HostsChange[] DeleteMarked(FileSystemInfo entry)
    {
        if (entry.LinkTarget?.EndsWith(Mark, StringComparison.Ordinal) == true)
        {
            File.Delete(entry.FullName);
            return [new HostsChange(entry.FullName, HostsAction.Removed)];
        }

        if (entry is not DirectoryInfo { LinkTarget: null } folder)
        {
            return [];
        }

        HostsChange[] changes = [.. folder.GetFileSystemInfos().SelectMany(DeleteMarked)];
        if (changes.Length > 0 && !folder.EnumerateFileSystemInfos().Any())
        {
            folder.Delete();
        }

        return changes;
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
        { Toml: { } toml } folder when IsForeign(HostsFile.ReadText(toml)) => $"{folder.Path}/{HostsFolder.FileName}",
        { Others: [var other, ..] } folder => $"{folder.Path}/{other}",
        _ => null,
    };
}
