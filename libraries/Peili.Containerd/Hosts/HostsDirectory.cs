using System.Net;
using System.Text;
using Peili.Containerd.Configuration;

namespace Peili.Containerd.Hosts;

/// <summary>containerd's certs.d: puts our hosts in front of each registry's others, and takes them out again.</summary>
public sealed class HostsDirectory
{
    /// <summary>The folder whose hosts.toml counts for every registry without a folder of its own.</summary>
    public const string Default = "_default";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly HostRoot _root;
    private readonly string _hostPath;
    private readonly string _path;
    private readonly string _state;
    private readonly string _backups;
    private readonly string _further;
    private readonly FileOperations _files;
    private readonly MadeFolders _made;
    private readonly AuthorityFiles _authorities;

    /// <summary>Makes one; nothing is read or written yet.</summary>
    /// <param name="path">The folder that containerd's <c>config_path</c> names.</param>
    /// <param name="statePath">Where backups are kept, and the files of CAs that were given as a text.</param>
    /// <param name="root">The host that both are paths of; null for this process' own.</param>
    public HostsDirectory(string path, string statePath, HostRoot? root = null)
        : this(path, statePath, root ?? HostRoot.Own, FileOperations.Real)
    {
    }

    internal HostsDirectory(string path, string statePath, HostRoot root, FileOperations files)
    {
        _hostPath = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        _root = root;
        _path = root.At(_hostPath);
        _state = root.At(Path.GetFullPath(statePath));
        _backups = Path.Combine(_state, "hosts");
        _files = files;
        _further = Path.Combine(_backups, ".further");
        _made = new MadeFolders(_backups, root, files);
        _authorities = new AuthorityFiles(Path.GetFullPath(statePath), root, files);
    }

    /// <summary>The folder that <see cref="Configure"/> wrote to last with this state path, as the host names it; null when it never did, or all is put back.</summary>
    public static string? Recorded(string statePath) => RecordOf(statePath) is var record && File.Exists(record) ? File.ReadAllText(record) : null;

    /// <summary>A registry on loopback is another one on each node, and none of ours.</summary>
    public static bool IsLoopback(string folder) =>
        folder.StartsWith("[::1]", StringComparison.Ordinal)
        || (folder.Split(':', '_')[0] is var host && (host.Equals("localhost", StringComparison.OrdinalIgnoreCase) || (host.StartsWith("127.", StringComparison.Ordinal) && IPAddress.TryParse(host, out _))));

    /// <summary>The registry that a folder is for. It can be named <c>host_port_</c> for the registry <c>host:port</c>.</summary>
    public static string RegistryOf(string folder) => HostsFile.RegistryOf(folder);

    /// <summary>What <see cref="Configure"/> would write. Nothing is changed.</summary>
    /// <param name="settings">What is to stand there.</param>
    /// <returns>The edits, and the files that cannot be edited.</returns>
    /// <exception cref="InvalidDataException">The state path holds the backups of another folder.</exception>
    public HostsEdits Plan(HostsSettings settings)
    {
        RefuseOtherFolder();
        settings = settings with
        {
            Hosts = [.. settings.Hosts.Select(_authorities.Name)],
            FurtherFolders = [.. ReadFurther().Union(settings.FurtherFolders.Select(Normal), StringComparer.Ordinal).Where(folder => !_root.IsSame(folder, _hostPath))],
        };
        var registries = settings.Registries.Concat(settings.Hosts.SelectMany(host => host.Registries)).Concat(settings.Servers.Keys);
        var warnings = new List<string>();
        var skipped = new List<string>();
        var planner = Planner(settings, warnings);
        string[] obsolete = [];
        if (settings.Registries.Contains(Default))
        {
            string[] roots = [_hostPath, .. settings.FurtherFolders];
            string[] found = [.. roots.SelectMany(ExistingFolders).Select(HostsFile.RegistryOf)];
            string[] aliases = [.. found.Select(registry => TryFindAlias(planner, registry, warnings)).OfType<string>()];
            obsolete = [.. found.Except(aliases).Except(registries).Where(registry => IsUnusedAlias(registry, settings))];
            registries = registries.Concat(found.ExceptBy(obsolete, FolderOf)).Concat(aliases);
        }

        // _default comes last: a registry's own file, as long as it does not name the agent, would hide it.
        var edits = registries.Distinct(StringComparer.Ordinal).Select(FolderOf).Distinct(StringComparer.Ordinal).OrderBy(folder => folder == Default).Select(folder => TryPlan(planner, folder, skipped)).OfType<HostsEdit>();
        HostsEdit[] files = [.. edits];
        var link = settings.IgnoredList is { } list ? new ConfigPathLink(_root, list, _hostPath) : null;
        return new HostsEdits(_authorities.Missing(settings.Hosts), files, warnings)
        {
            Skipped = skipped,
            ObsoleteFolders = obsolete,
            Link = link is { Exists: false } && link.FindObstacle() is null ? link : null,
            FurtherFolders = settings.FurtherFolders,
            DefaultText = !settings.Registries.Contains(Default) ? null
                : files is [.., var last] && last.Path == FileOf(Default) ? last.After
                : FindMarked(Default)?.Text,
        };
    }

    /// <summary>One file that cannot be edited is reported, and does not keep the others from being written.</summary>
    private HostsEdit? TryPlan(HostsPlanner planner, string folder, List<string> skipped)
    {
        try
        {
            var existing = Existing(folder);
            EditedFile.RefuseDangling(_root, _hostPath, folder);
            return planner.Plan(existing, $"{_hostPath}/{folder}");
        }
        catch (Exception exception) when (exception is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            skipped.Add($"{exception.Message.TrimEnd('.')}; its registry is pulled as before");
            return null;
        }
    }

    private static string? TryFindAlias(HostsPlanner planner, string registry, List<string> warnings)
    {
        try
        {
            return planner.FindAlias(registry);
        }
        catch (Exception exception) when (exception is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            warnings.Add($"nerdctl does not use the settings of {registry}: {exception.Message}");
            return null;
        }
    }

    /// <summary>Whether we made the folder of a name with port 443, and it has nothing of anybody else.</summary>
    private bool IsUnusedAlias(string registry, HostsSettings settings) =>
        settings.PortAliases && PortAlias.RegistryOf(registry) is not null
        && FindMarked(registry) is { IsMade: true, HadFolder: false }
        && Directory.GetFileSystemEntries(PathOf(registry)).Length == 1
        && !settings.FurtherFolders.SelectMany(ExistingFolders).Select(HostsFile.RegistryOf).Intersect([registry, Default]).Any();

    /// <summary>A folder as it would be if we had never written to it.</summary>
    private HostsFolder? WithoutUs(string path)
    {
        var folder = HostsFolder.Read(_root, path);
        if (folder is null || !IsOurs(path))
        {
            return folder;
        }

        var existing = Existing(Path.GetFileName(path));
        if (existing.IsMade)
        {
            return !existing.HadFolder && folder.Others.Count == 0 ? null : folder with { Toml = null };
        }

        return folder with { Toml = existing.IsOurs ? existing.Backup.Original!.Bytes : existing.Unmarked() };
    }

    private HostsPlanner Planner(HostsSettings settings, List<string> warnings) => new(
        settings, (registry, release) => HostsInForce.Find([_hostPath, .. settings.FurtherFolders], registry, release, WithoutUs), IsUsable, warnings);

    private bool IsUsable(string file, string wanted) => CertificateFiles.FindFault(_root, file, wanted) is null;

    /// <summary>The files that this folder lacks when containerd is to read it alone.</summary>
    /// <param name="dropped">The folders that containerd reads after it now.</param>
    /// <param name="release">The containerd release.</param>
    public IReadOnlyList<HostsCopy> CopiesFrom(IEnumerable<string> dropped, ReleaseNumber release)
    {
        string[] others = [.. dropped.Select(Normal).Where(folder => !_root.IsSame(folder, _hostPath))];
        var planner = Planner(new HostsSettings { Registries = [], Hosts = [], Releases = [release], FurtherFolders = others }, []);
        return
        [
            .. others.SelectMany(_root.FoldersIn).Select(HostsFile.RegistryOf).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)
                .Select(FolderOf).Where(folder => !Directory.Exists(PathOf(folder)))
                .Select(folder => planner.Copy(Existing(folder), $"{_hostPath}/{folder}")).OfType<HostsCopy>(),
        ];
    }

    /// <summary>The registries for which this folder has something that does not count, because containerd finds another folder first.</summary>
    /// <param name="folders">All folders, in the order in which containerd reads them.</param>
    /// <param name="release">The containerd release.</param>
    /// <returns>Each registry with what counts for it.</returns>
    public IEnumerable<(string Registry, string Folder)> FindHidden(IReadOnlyList<string> folders, ReleaseNumber release)
    {
        folders = [.. folders.Select(Normal)];
        foreach (var registry in _root.FoldersIn(_hostPath).Where(folder => Existing(folder) is not { Current: not null, IsMade: true }).Select(HostsFile.RegistryOf).Order(StringComparer.Ordinal))
        {
            if (HostsInForce.Find(folders, registry, release, path => HostsFolder.Read(_root, path)).Folder is { } found && !IsOurs(found.Path))
            {
                yield return (registry, found.Path);
            }
        }
    }

    /// <summary>The registries of which containerd reads less than without us, because what another folder or file has for them changed after we wrote ours.</summary>
    /// <param name="folders">The folders that containerd reads.</param>
    /// <param name="release">The containerd release.</param>
    /// <returns>Each registry with the file of ours that counts for it.</returns>
    public IEnumerable<(string Registry, string File)> FindOutdated(IReadOnlyList<string> folders, ReleaseNumber release)
    {
        folders = [.. folders.Select(folder => _root.IsSame(folder, _hostPath) ? _hostPath : Normal(folder))];
        foreach (var registry in folders.SelectMany(_root.FoldersIn).Where(IsRegistry).Select(HostsFile.RegistryOf).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            var now = HostsInForce.Find(folders, registry, release, path => HostsFolder.Read(_root, path));
            if (now is { Fault: null, Folder: { } folder } && IsOurs(folder.Path) && Existing(Path.GetFileName(folder.Path)).IsMade
                && HostsInForce.Find(folders, registry, release, WithoutUs).Hosts.Any(host => !IsCovered(host, now.Hosts, registry)))
            {
                yield return (registry, $"{folder.Path}/{HostsFolder.FileName}");
            }
        }
    }

    /// <summary>The registry itself may be left out on purpose; where it is asked, it needs its certificates.</summary>
    private bool IsCovered(RegistryHost host, IReadOnlyList<RegistryHost> hosts, string registry) =>
        hosts.FirstOrDefault(other => other.Endpoint(registry) == host.Endpoint(registry)) is { } same
            ? host.Contents.Where(wanted => IsUsable(wanted.File, wanted.Content)).All(wanted => same.Files.Contains(wanted.File))
            : host.Is(registry);

    /// <summary>Whether a registry's folder is one of this certs.d, and not of another that containerd reads.</summary>
    private bool IsOurs(string folder) => Path.GetDirectoryName(folder)! is var parent && (parent == _hostPath || _root.IsSame(parent, _hostPath));

    /// <summary>Writes our hosts for each registry. A file that already is as it should be is not touched, nor one that cannot be edited.</summary>
    /// <param name="settings">What is to stand there.</param>
    /// <returns>The files that were changed.</returns>
    /// <exception cref="IOException">As for <see cref="Apply"/>.</exception>
    /// <exception cref="InvalidDataException">As for <see cref="Plan"/>.</exception>
    public IReadOnlyList<HostsChange> Configure(HostsSettings settings) => Apply(Plan(settings));

    /// <summary>Writes what <see cref="Plan"/> said.</summary>
    /// <param name="edits">What it said.</param>
    /// <param name="progress">Is told after each file how many of how many are done.</param>
    /// <returns>The files that were changed.</returns>
    /// <exception cref="IOException">A file cannot be written, and is as it was; all others are done.</exception>
    public IReadOnlyList<HostsChange> Apply(HostsEdits edits, Action<int, int>? progress = null)
    {
        RemoveLeftovers();
        if (edits.IsEmpty)
        {
            return [];
        }

        if (Recorded(_state) is null)
        {
            _files.CreateDirectory(_backups);
            AtomicFile.Write(_files, RecordOf(_state), Encoding.UTF8.GetBytes(_hostPath), OwnerOnly);
        }

        if (!edits.FurtherFolders.SequenceEqual(ReadFurther(), StringComparer.Ordinal))
        {
            AtomicFile.Write(_files, _further, Encoding.UTF8.GetBytes(string.Join('\n', edits.FurtherFolders)), OwnerOnly);
        }

        _made.Make(_path);
        var changes = edits.Authorities.Select(_authorities.Write).ToList();
        var failures = new List<Exception>();
        foreach (var (index, edit) in edits.Files.Index())
        {
            try
            {
                changes.Add(Write(edit.File));
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                failures.Add(exception);
            }

            progress?.Invoke(index + 1, edits.Files.Count);
        }

        changes.AddRange(edits.ObsoleteFolders.Select(folder => Cleanup(folder)).OfType<HostsChange>());
        if (edits.Link is { } link && failures.Count == 0)
        {
            // An earlier link belongs to another config_path.
            changes.AddRange(ConfigPathLink.DeleteAll(_root, _hostPath));
            changes.Add(link.Create(_made));
        }

        return failures.Count == 0 ? changes : throw new IOException(string.Join("; ", failures.Select(failure => failure.Message)), failures[0]);
    }

    private HostsChange Write(FileEdit edit)
    {
        try
        {
            return EditedFile.Apply(_files, edit);
        }
        catch (IOException full) when (HostsWithdrawal.OnlyRestoresPort(edit))
        {
            // A restart on a full disk must not take the node out of the mirror.
            _files.Overwrite(EditedFile.TargetOf(edit.Path), edit.Wanted.Bytes);
            return new HostsChange(edit.Path, HostsAction.Written, $"it was overwritten in place: {full.Message}");
        }
    }

    /// <summary>Returns true if a hosts.toml names the agent outside of the parts that an agent has written.</summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public bool IsNamedByOthers(Uri agent)
    {
        ArgumentNullException.ThrowIfNull(agent);
        return _root.FoldersIn(_hostPath).Select(folder => _root.At($"{_hostPath}/{folder}/{HostsFolder.FileName}")).Where(File.Exists)
            .Any(file => HostsFile.Without(File.ReadAllText(file)).Contains(agent.Authority, StringComparison.Ordinal));
    }

    /// <summary>Forgets the backups of files that a platform has replaced with its own entry for the agent, so that it stays.</summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public void ForgetReplacedFiles(Uri agent)
    {
        ArgumentNullException.ThrowIfNull(agent);
        foreach (var existing in FoldersOf(_backups).Select(Existing))
        {
            if (existing.Text is { } text && !HostsFile.HasSection(text) && text.Contains(agent.Authority, StringComparison.Ordinal))
            {
                existing.Backup.Delete();
            }
        }
    }

    /// <summary>Replaces the agent's port in our part of every file with one that nobody can listen on.</summary>
    /// <param name="agent">The agent's registry listener.</param>
    /// <returns>The files that were changed, and as <see cref="HostsAction.Left"/> those that could not be.</returns>
    public IReadOnlyList<HostsChange> Withdraw(Uri agent)
    {
        var withdrawal = new HostsWithdrawal(agent, _files);
        var changes = new List<HostsChange>();
        foreach (var folder in _root.FoldersIn(_hostPath).Order(StringComparer.Ordinal))
        {
            try
            {
                if (withdrawal.Apply(Existing(folder)) is { } change)
                {
                    changes.Add(change);
                }
            }
            catch (Exception exception) when (exception is InvalidDataException or IOException or UnauthorizedAccessException)
            {
                changes.Add(new HostsChange($"{_hostPath}/{folder}/{HostsFolder.FileName}", HostsAction.Left, exception.Message));
            }
        }

        return changes;
    }

    /// <summary>Restores what <see cref="Configure"/> found; of a file edited since, takes out what is ours alone.</summary>
    /// <param name="read">The folders that containerd reads now. What we copied from one that is no longer among them stays, without our hosts.</param>
    /// <param name="progress">Is told after each file how many of how many are done.</param>
    /// <exception cref="InvalidDataException">The backups are those of another folder.</exception>
    public IReadOnlyList<HostsChange> Cleanup(IReadOnlyList<string>? read = null, Action<int, int>? progress = null)
    {
        RefuseOtherFolder();
        RemoveLeftovers();
        ProbeFolder.DeleteAll(_path);
        var links = ConfigPathLink.DeleteAll(_root, _hostPath);
        string[] folders = [.. FoldersOf(_backups).Union(_root.FoldersIn(_hostPath).Where(IsMarked), StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        string[] dropped = read?.Any(folder => _root.IsSame(folder, _hostPath)) == true ? [.. ReadFurther().Where(folder => !read.Any(other => _root.IsSame(folder, other)))] : [];
        var planner = Planner(new HostsSettings { Registries = [], Hosts = [], FurtherFolders = dropped }, []);

        // Found before the first file goes: ours in the default counts for others.
        var copies = (dropped.Length == 0 ? [] : folders).Select(Existing).Where(existing => existing is { Current: not null, IsMade: true })
            .Select(existing => (existing.Folder, Copy: planner.Copy(existing, $"{_hostPath}/{existing.Folder}"))).Where(found => found.Copy is not null).ToDictionary(found => found.Folder, found => found.Copy!, StringComparer.Ordinal);
        var changes = folders.Select((folder, index) => Counted(copies.TryGetValue(folder, out var copy) ? Keep(folder, copy) : Cleanup(folder), index, folders.Length, progress))
            .OfType<HostsChange>().Concat(links).ToArray();
        _made.Delete();
        if (changes.Any(change => change.Action == HostsAction.Left))
        {
            return changes;
        }

        var authorities = _authorities.Delete();
        _files.Delete(_further);
        _files.Delete(RecordOf(_state));
        return [.. changes, .. authorities];
    }

    private static T Counted<T>(T done, int index, int total, Action<int, int>? progress)
    {
        progress?.Invoke(index + 1, total);
        return done;
    }

    private HostsChange Keep(string folder, HostsCopy copy)
    {
        var existing = Existing(folder);
        AtomicFile.Write(_files, EditedFile.TargetOf(existing.File), copy.Content, copy.Mode);
        existing.Backup.Delete();
        return new HostsChange(existing.File, HostsAction.TakenOut, $"the rest is copied from {copy.Source}, which containerd does not read any more");
    }

    private HostsChange? Cleanup(string folder)
    {
        var existing = Existing(folder);
        if (existing.Current is { } current && !existing.IsOurs)
        {
            if (existing.IsMade)
            {
                var removed = EditedFile.Remove(_files, existing.File, existing.HadFolder);
                existing.Backup.Delete();
                return removed;
            }

            try
            {
                return TakeOut(existing, current);
            }
            catch (InvalidDataException exception)
            {
                return new HostsChange(existing.File, HostsAction.Left, exception.Message);
            }
        }

        EditedFile.DeleteEmptyFolder(_files, existing.File, existing.Backup);
        var change = existing.Current is null ? null : EditedFile.Restore(_files, existing.File, existing.Backup);
        existing.Backup.Delete();
        return change;
    }

    private HostsChange? TakeOut(ExistingHosts existing, FileContent current)
    {
        var text = current.Text(existing.File);
        var (without, remark) = existing.Strip(text);
        if (without != text)
        {
            AtomicFile.Write(_files, EditedFile.TargetOf(existing.File), HostsFile.Encoding.GetBytes(without), existing.OwnMode(current));
        }

        existing.Backup.Delete();
        return without == text ? null : new HostsChange(existing.File, HostsAction.TakenOut, remark);
    }

    /// <summary>What these folders have is in our files, and must stay there when <c>config_path</c> is made to name ours alone.</summary>
    private string[] ReadFurther() => File.Exists(_further) ? [.. File.ReadAllLines(_further).Select(Normal)] : [];

    private void RefuseOtherFolder()
    {
        if (Recorded(_state) is { } other && other != _hostPath)
        {
            throw new InvalidDataException($"{_state} holds the backups of {other}, not of {_hostPath}; put that back first: peili-agent cleanup --hosts-dir {other}");
        }
    }

    private static string RecordOf(string statePath) => Path.Combine(statePath, "hosts", ".directory");

    private string FileOf(string folder) => _root.At($"{_hostPath}/{folder}/{HostsFolder.FileName}");

    private ExistingHosts Existing(string folder)
    {
        var file = FileOf(folder);
        return new ExistingHosts(folder, file, FileContent.Read(file), new FileBackup(Path.Combine(_backups, folder), _files));
    }

    /// <summary>containerd takes the first folder there is of <c>host_port_</c> and <c>host:port</c>.</summary>
    private string FolderOf(string registry) =>
        HostsInForce.Names(registry).First() is var folder && Directory.Exists(PathOf(folder)) ? folder : registry;

    private string PathOf(string folder) => _root.At($"{_hostPath}/{folder}");

    private static string Normal(string folder) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder, "/"));

    private static bool IsRegistry(string folder) => !folder.StartsWith('.') && !IsLoopback(folder);

    /// <summary>Whether a file has our marks, which is all that tells if the state path was lost.</summary>
    private bool IsMarked(string folder) => FindMarked(folder) is { Backup.Exists: false };

    private ExistingHosts? FindMarked(string folder)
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

    private static IEnumerable<string> FoldersOf(string path) => Directory.Exists(path) ? Directory.GetDirectories(path).Select(folder => Path.GetFileName(folder)) : [];

    private IEnumerable<string> ExistingFolders(string folder) => _root.FoldersIn(folder).Where(IsRegistry).Order(StringComparer.Ordinal);

    private void RemoveLeftovers()
    {
        string[] folders = [_path, .. _root.FoldersIn(_hostPath).Select(PathOf), _backups, .. FoldersOf(_backups).Select(folder => Path.Combine(_backups, folder)), _authorities.Folder];
        foreach (var folder in folders.Where(Directory.Exists))
        {
            EditedFile.RemoveLeftovers(_files, folder);
        }
    }
}
