namespace Peili.Containerd.Hosts;

/// <summary>Reads a certs.d together with our backups of it. Changes nothing.</summary>
/// <param name="root">The host.</param>
/// <param name="hostPath">The certs.d, as the host names it.</param>
/// <param name="backups">The folder of the backups, for this process.</param>
/// <param name="files">The disk.</param>
internal sealed class HostsTree(HostRoot root, string hostPath, string backups, FileOperations files)
{
    public HostRoot Root => root;

    public string HostPath => hostPath;

    /// <summary>The file behind <see cref="ReadFurther"/>.</summary>
    public string FurtherList => Path.Combine(backups, ".further");

    public static string Normal(string folder) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder, "/"));

    /// <summary>Returns false for what a loss of power leaves of a stored path.</summary>
    public static bool IsPath(string text) => text.Length > 0 && !text.Contains('\0');

    public static bool IsRegistry(string folder) => !folder.StartsWith('.') && !IsOfSpegel(folder) && !HostsDirectory.IsLoopback(folder);

    /// <summary>Whether a folder is Spegel's backup, or lies in it.</summary>
    public static bool IsOfSpegel(string folder) => folder.Split('/')[0] == HostsDirectory.SpegelBackup;

    public string PathOf(string folder) => root.At($"{hostPath}/{folder}");

    public string FileOf(string folder) => PathOf($"{folder}/{HostsFolder.FileName}");

    /// <summary>Where a folder's hosts.toml leads. Through links, several registries can share one file.</summary>
    public string TargetOf(string folder) => root.Resolve($"{hostPath}/{folder}/{HostsFolder.FileName}") ?? folder;

    public FileBackup BackupOf(string folder) => new(Path.Combine(backups, folder), files);

    /// <summary>containerd takes the first folder there is of <c>host_port_</c> and <c>host:port</c>.</summary>
    public string FolderOf(string registry) =>
        HostsInForce.Names(registry).First() is var folder && Directory.Exists(PathOf(folder)) ? folder : registry;

    public ExistingHosts Existing(string folder)
    {
        var file = FileOf(folder);
        return new ExistingHosts(folder, file, FileContent.Read(file), BackupOf(folder));
    }

    /// <summary>The file if it has our marks; otherwise null.</summary>
    public ExistingHosts? FindMarked(string folder)
    {
        try
        {
            return Existing(folder) is { Text: { } text } existing && HostsFile.HasSection(text) ? existing : null;
        }
        catch (Exception exception) when (exception is InvalidDataException or IOException)
        {
            // Too large for a file that we wrote, or links in a circle.
            return null;
        }
    }

    /// <summary>The folders of registries in this or another certs.d.</summary>
    public IEnumerable<string> RegistryFolders(string directory) =>
        root.FoldersIn(directory).Where(IsRegistry).Order(StringComparer.Ordinal);

    public IEnumerable<string> BackedUpFolders() =>
        Directory.Exists(backups) ? Directory.GetDirectories(backups).Select(folder => Path.GetFileName(folder)) : [];

    /// <summary>The folders that we wrote to. Only our marks tell if the state path was lost, or if Spegel has moved the file.</summary>
    /// <param name="except">Folders to leave out, which are not read.</param>
    public IReadOnlyList<string> WrittenFolders(params IReadOnlyList<string> except)
    {
        const string spegel = HostsDirectory.SpegelBackup;
        var moved = root.FoldersIn($"{hostPath}/{spegel}").Select(folder => $"{spegel}/{folder}");
        var marked = root.FoldersIn(hostPath).Concat(moved).Except(except).Where(folder => FindMarked(folder) is not null);
        var written = BackedUpFolders().Except(except).Union(marked);
        return [.. written.Where(folder => !folder.StartsWith(AtomicFile.TemporaryPrefix, StringComparison.Ordinal))
            .Order(StringComparer.Ordinal)];
    }

    /// <summary>What these directories have is in our files, and must stay there when <c>config_path</c> names ours alone.</summary>
    public string[] ReadFurther() =>
        File.Exists(FurtherList) ? [.. File.ReadAllLines(FurtherList).Where(IsPath).Select(Normal)] : [];

    /// <summary>The directories that we copied from, and that containerd no longer reads.</summary>
    /// <param name="read">The directories that it reads; null if they are unknown.</param>
    public string[] FindDropped(IReadOnlyList<string>? read) => read?.Any(folder => root.IsSame(folder, hostPath)) == true
        ? [.. ReadFurther().Where(folder => !read.Any(other => root.IsSame(folder, other)))]
        : [];

    public HostsRemoval PlanRemoval(string folder, IReadOnlyList<string> dropped)
    {
        if (dropped.Count == 0 || IsOfSpegel(folder) || Existing(folder) is not { Current: not null, IsMade: true } existing)
        {
            return new HostsRemoval(folder, null);
        }

        var planner = Planner(new HostsSettings { Registries = [], Hosts = [], FurtherFolders = dropped }, []);
        return new HostsRemoval(folder, planner.Copy(existing, $"{hostPath}/{folder}"));
    }

    public HostsPlanner Planner(HostsSettings settings, List<string> warnings) => new(
        settings,
        (registry, release) => HostsInForce.Find([hostPath, .. settings.FurtherFolders], registry, release, WithoutUs),
        IsUsable,
        warnings);

    public bool IsUsable(string file, string wanted) => CertificateFiles.FindFault(root, file, wanted) is null;

    /// <summary>Whether a registry's folder is one of this certs.d, and not of another that containerd reads.</summary>
    public bool IsOurs(string folder) =>
        Path.GetDirectoryName(folder)! is var parent && (parent == hostPath || root.IsSame(parent, hostPath));

    /// <summary>A folder as it would be if we had never written to it.</summary>
    public HostsFolder? WithoutUs(string path)
    {
        var folder = HostsFolder.Read(root, path);
        if (folder is null || !IsOurs(path))
        {
            return folder;
        }

        var existing = Existing(Path.GetFileName(path));
        if (existing.IsMade)
        {
            return !existing.HadFolder && folder.Others.Count == 0 ? null : folder with { Toml = null };
        }

        return folder with { Toml = existing.IsOurs ? existing.Original!.Bytes : existing.Unmarked() };
    }
}
