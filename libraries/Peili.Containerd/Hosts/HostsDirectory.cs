using System.Net;
using System.Text;
using Peili.Containerd.Configuration;

namespace Peili.Containerd.Hosts;

/// <summary>containerd's certs.d: puts our hosts in front of each registry's others, and takes them out again.</summary>
public sealed class HostsDirectory
{
    /// <summary>The folder whose hosts.toml counts for every registry without a folder of its own.</summary>
    public const string Default = "_default";

    /// <summary>The folder into which Spegel moves all others. containerd does not read it.</summary>
    public const string SpegelBackup = "_backup";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly HostRoot _root;
    private readonly string _hostPath;
    private readonly string _path;
    private readonly string _state;
    private readonly string _backups;
    private readonly HostsTree _tree;
    private readonly HostsRestorer _restorer;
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
        _tree = new HostsTree(root, _hostPath, _backups, files);
        _restorer = new HostsRestorer(_tree, files);
        _made = new MadeFolders(_backups, root, files);
        _authorities = new AuthorityFiles(Path.GetFullPath(statePath), root, files);
    }

    /// <summary>The folder that <see cref="Configure"/> wrote to last with this state path, as the host names it; null when it never did, or all is put back.</summary>
    public static string? Recorded(string statePath)
    {
        var directory = File.Exists(RecordOf(statePath)) ? File.ReadAllText(RecordOf(statePath)) : "";
        return HostsTree.IsPath(directory) ? directory : null;
    }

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
        var dropped = _tree.FindDropped(settings.ReadFolders);
        var further = _tree.ReadFurther().Union(settings.FurtherFolders.Select(HostsTree.Normal), StringComparer.Ordinal);
        var completed = settings with
        {
            Hosts = [.. settings.Hosts.Select(_authorities.Name)],
            FurtherFolders = [.. further.Where(folder => !_root.IsSame(folder, _hostPath))],
        };
        var link = settings.IgnoredList is { } list ? new ConfigPathLink(_root, list, _hostPath) : null;
        return new DirectoryPlanner(_tree, completed, dropped).Plan() with
        {
            Authorities = _authorities.Missing(completed.Hosts),
            Link = link is { Exists: false } && link.FindObstacle() is null ? link : null,
        };
    }

    /// <summary>The files in which a mirror or a ban on the registry stays, because nobody knows which command wrote it.</summary>
    public IEnumerable<HostsLeftover> FindLeftovers()
    {
        foreach (var folder in _tree.BackedUpFolders().Where(folder => _tree.BackupOf(folder).Record?.Author == HostsAuthor.Unknown))
        {
            if (UnrecordedHosts.Read(_tree, _tree.Existing(folder)).Leftover is { } leftover)
            {
                yield return leftover;
            }
        }
    }

    /// <summary>The files that this folder lacks when containerd is to read it alone.</summary>
    /// <param name="dropped">The folders that containerd reads after it now.</param>
    /// <param name="release">The containerd release.</param>
    public IReadOnlyList<HostsCopy> CopiesFrom(IEnumerable<string> dropped, ReleaseNumber release)
    {
        string[] others = [.. dropped.Select(HostsTree.Normal).Where(folder => !_root.IsSame(folder, _hostPath))];
        var planner = _tree.Planner(new HostsSettings { Registries = [], Hosts = [], Releases = [release], FurtherFolders = others }, []);
        return
        [
            .. others.SelectMany(_root.FoldersIn).Select(HostsFile.RegistryOf).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)
                .Select(_tree.FolderOf).Where(folder => !Directory.Exists(_tree.PathOf(folder)))
                .Select(folder => planner.Copy(_tree.Existing(folder), $"{_hostPath}/{folder}")).OfType<HostsCopy>(),
        ];
    }

    /// <summary>The registries for which this folder has something that does not count, because containerd finds another folder first.</summary>
    /// <param name="folders">All folders, in the order in which containerd reads them.</param>
    /// <param name="release">The containerd release.</param>
    /// <returns>Each registry with what counts for it.</returns>
    public IEnumerable<(string Registry, string Folder)> FindHidden(IReadOnlyList<string> folders, ReleaseNumber release)
    {
        folders = [.. folders.Select(HostsTree.Normal)];
        var owned = _root.FoldersIn(_hostPath).Where(folder => _tree.Existing(folder) is not { Current: not null, IsMade: true });
        foreach (var registry in owned.Select(HostsFile.RegistryOf).Order(StringComparer.Ordinal))
        {
            if (HostsInForce.Find(folders, registry, release, path => HostsFolder.Read(_root, path)).Folder is { } found
                && !_tree.IsOurs(found.Path))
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
        folders = [.. folders.Select(folder => _root.IsSame(folder, _hostPath) ? _hostPath : HostsTree.Normal(folder))];
        var registries = folders.SelectMany(_tree.RegistryFolders).Select(HostsFile.RegistryOf);
        foreach (var registry in registries.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            var now = HostsInForce.Find(folders, registry, release, path => HostsFolder.Read(_root, path));
            if (now is { Fault: null, Folder: { } folder } && _tree.IsOurs(folder.Path)
                && _tree.Existing(Path.GetFileName(folder.Path)).IsMade
                && HostsInForce.Find(folders, registry, release, _tree.WithoutUs).Hosts.Any(host => !IsCovered(host, now.Hosts, registry)))
            {
                yield return (registry, $"{folder.Path}/{HostsFolder.FileName}");
            }
        }
    }

    /// <summary>The registry itself may be left out on purpose; where it is asked, it needs its certificates.</summary>
    private bool IsCovered(RegistryHost host, IReadOnlyList<RegistryHost> hosts, string registry) =>
        hosts.FirstOrDefault(other => other.Endpoint(registry) == host.Endpoint(registry)) is { } same
            ? host.Contents.Where(wanted => _tree.IsUsable(wanted.File, wanted.Content)).All(wanted => same.Files.Contains(wanted.File))
            : host.Is(registry);

    /// <summary>At a start, restores the files that a loss of power has emptied, before their backups are replaced.</summary>
    public IReadOnlyList<HostsChange> RestoreEmptied() =>
        [.. _tree.BackedUpFolders().Select(_restorer.RestoreEmptied).OfType<HostsChange>()];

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

        if (!edits.FurtherFolders.SequenceEqual(_tree.ReadFurther(), StringComparer.Ordinal))
        {
            AtomicFile.Write(_files, _tree.FurtherList, Encoding.UTF8.GetBytes(string.Join('\n', edits.FurtherFolders)), OwnerOnly);
        }

        if (edits.Files.Count > 0 || edits.Link is not null)
        {
            _made.Make(_path);
        }

        var changes = edits.Authorities.Select(_authorities.Write).ToList();
        var failures = new List<Exception>();
        foreach (var (index, edit) in edits.Files.Index())
        {
            Attempt(() => Write(edit.File), changes, failures);
            progress?.Invoke(index + 1, edits.Files.Count);
        }

        changes.AddRange(edits.Records.Select(TrySave).OfType<HostsChange>());

        // A file goes only after the one that takes over its registry is there.
        foreach (var removal in failures.Count == 0 ? edits.Removals : [])
        {
            Attempt(() => _restorer.Restore(removal), changes, failures);
        }

        if (edits.Link is { } link && failures.Count == 0)
        {
            // An earlier link belongs to another config_path.
            changes.AddRange(ConfigPathLink.DeleteAll(_root, _hostPath, avoidsRestart: true));
            changes.Add(link.Create(_made));
        }

        return failures.Count == 0 ? changes : throw new IOException(string.Join("; ", failures.Select(failure => failure.Message)), failures[0]);
    }

    private static void Attempt(Func<HostsChange?> step, List<HostsChange> changes, List<Exception> failures)
    {
        try
        {
            if (step() is { } change)
            {
                changes.Add(change);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            failures.Add(exception);
        }
    }

    /// <summary>The hosts file is already right, so a full disk is no failure. The next plan has the record again.</summary>
    private static HostsChange? TrySave((ExistingHosts File, HostsRecord Record) update)
    {
        try
        {
            update.File.Backup.SaveRecord(update.Record);
            return null;
        }
        catch (IOException exception)
        {
            return new HostsChange(update.File.File, HostsAction.Left, $"its author was not recorded: {exception.Message}");
        }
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

    /// <summary>Returns the files in which Peili's part has another secret than this one.</summary>
    public IReadOnlyList<string> FindFilesOfOtherAgents(string? secret) => ForeignSecrets.FindFiles(_tree, secret);

    /// <summary>Forgets the backups of files that a platform has replaced with its own entry for the agent, so that it stays.</summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public void ForgetReplacedFiles(Uri agent)
    {
        ArgumentNullException.ThrowIfNull(agent);
        foreach (var existing in _tree.BackedUpFolders().Select(_tree.Existing))
        {
            if (existing.Text is { } text && !HostsFile.HasSection(text) && text.Contains(agent.Authority, StringComparison.Ordinal))
            {
                existing.Backup.Delete();
            }
        }
    }

    /// <summary>Returns the path of the hosts.toml in the folder that containerd reads for a registry; null if it reads none.</summary>
    /// <param name="registry">The registry, as image names have it.</param>
    public string? FindFileOf(string registry) =>
        HostsInForce.Names(registry).Where(folder => Directory.Exists(_tree.PathOf(folder))).Select(_tree.FileOf).FirstOrDefault();

    /// <summary>Replaces the agent's port in our part of every file with one that nobody can listen on.</summary>
    /// <param name="agent">The agent's registry listener.</param>
    /// <param name="except">The files to leave as they are.</param>
    /// <returns>The files that were changed, and as <see cref="HostsAction.Left"/> those that could not be.</returns>
    public IReadOnlyList<HostsChange> Withdraw(Uri agent, params IReadOnlyList<string> except)
    {
        var withdrawal = new HostsWithdrawal(agent, _files);
        var changes = new List<HostsChange>();
        foreach (var folder in _root.FoldersIn(_hostPath).Order(StringComparer.Ordinal))
        {
            try
            {
                if (!except.Contains(_tree.FileOf(folder)) && withdrawal.Apply(_tree.Existing(folder)) is { } change)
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
    /// <param name="avoidsRestart">Whether an empty folder stays if <see cref="K0sWatch"/> would see its deletion.</param>
    /// <exception cref="InvalidDataException">The backups are those of another folder.</exception>
    public IReadOnlyList<HostsChange> Cleanup(
        IReadOnlyList<string>? read = null, Action<int, int>? progress = null, bool avoidsRestart = true)
    {
        RefuseOtherFolder();
        RemoveLeftovers();
        ProbeFolder.DeleteAll(_path);
        var links = ConfigPathLink.DeleteAll(_root, _hostPath, avoidsRestart);
        var dropped = _tree.FindDropped(read);

        // Found before the first file goes: ours in the default counts for others.
        HostsRemoval[] removals = [.. _tree.WrittenFolders().Select(folder => _tree.PlanRemoval(folder, dropped))];
        var changes = new List<HostsChange>();
        foreach (var (index, removal) in removals.Index())
        {
            if (_restorer.Restore(removal) is { } change)
            {
                changes.Add(change);
            }

            progress?.Invoke(index + 1, removals.Length);
        }

        changes.AddRange(_restorer.DeleteStrayFile());
        changes.AddRange(links);
        _made.Delete(avoidsRestart);
        if (changes.Any(change => change.Action == HostsAction.Left))
        {
            return changes;
        }

        var authorities = DeleteUnusedAuthorities();
        _files.Delete(_tree.FurtherList);
        _files.Delete(RecordOf(_state));
        return [.. changes, .. authorities];
    }

    /// <summary>Undoes what agents wrote. What <c>configure</c> wrote stays, and comes back where an agent has replaced it.</summary>
    /// <param name="settings">
    /// How containerd reads the files. Unless the agent is among its hosts, the node is to have none: every file that was written for
    /// an agent goes too.
    /// </param>
    /// <returns>The files that were changed, and as <see cref="HostsAction.Left"/> those that could not be.</returns>
    /// <exception cref="IOException">A file cannot be written.</exception>
    /// <exception cref="InvalidDataException">The backups are those of another folder.</exception>
    public IReadOnlyList<HostsChange> Release(HostsSettings settings)
    {
        var edits = Plan(settings with
        {
            Author = HostsAuthor.Serve,
            Registries = [],
            Hosts = [.. settings.Hosts.Where(host => host.IsAgent)],
            Servers = new Dictionary<string, HostEntry>(),
            IgnoredList = null,
        });
        if (!edits.KeepsFiles)
        {
            return Cleanup(settings.ReadFolders);
        }

        if (!edits.IsEmpty)
        {
            ProbeFolder.DeleteAll(_path);
        }

        var left = edits.Skipped.Select(reason => new HostsChange(_path, HostsAction.Left, reason));
        return [.. Apply(edits), .. _restorer.DeleteStrayFile(), .. DeleteUnusedAuthorities(), .. left];
    }

    /// <summary>Deletes our CA files that no hosts file names, or will name when it comes back.</summary>
    public IReadOnlyList<HostsChange> DeleteUnusedAuthorities()
    {
        // The files of a former directory may be out of sight.
        if (!Directory.Exists(_authorities.Folder) || HostsBackups.FindFormer(_state).Count > 0)
        {
            return [];
        }

        var folders = _tree.WrittenFolders();
        var texts = folders.Select(folder => _tree.FindMarked(folder)?.Text).OfType<string>();
        var configured = folders.SelectMany(folder => _tree.BackupOf(folder).Record?.Configured?.Mirrors ?? []);
        string[] uses = [.. texts, .. configured.SelectMany(mirror => mirror.Authorities)];
        return _authorities.Delete(name => !uses.Any(use => use.Contains(name, StringComparison.Ordinal)));
    }

    private void RefuseOtherFolder()
    {
        if (Recorded(_state) is { } other && other != _hostPath)
        {
            throw new InvalidDataException($"{_state} holds the backups of {other}, not of {_hostPath}; put that back first: peili-agent cleanup --hosts-dir {other}");
        }
    }

    private static string RecordOf(string statePath) => Path.Combine(statePath, "hosts", ".directory");

    private void RemoveLeftovers()
    {
        var backups = _tree.BackedUpFolders().Select(folder => Path.Combine(_backups, folder));
        string[] folders = [_path, .. _root.FoldersIn(_hostPath).Select(_tree.PathOf), _backups, .. backups, _authorities.Folder];
        foreach (var folder in folders.Where(Directory.Exists))
        {
            EditedFile.RemoveLeftovers(_files, folder);
        }
    }
}
