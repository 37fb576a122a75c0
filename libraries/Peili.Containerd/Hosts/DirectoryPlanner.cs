namespace Peili.Containerd.Hosts;

/// <summary>
/// Plans a whole certs.d, once. A file has the agent's settings if they cover its registry, otherwise those of <c>configure</c>,
/// otherwise only the owner's. <see cref="HostsPlanner"/> makes the text.
/// </summary>
/// <param name="tree">The certs.d.</param>
/// <param name="settings">What is to stand there.</param>
/// <param name="dropped">The directories that we copied from, and that containerd no longer reads.</param>
internal sealed class DirectoryPlanner(HostsTree tree, HostsSettings settings, IReadOnlyList<string> dropped)
{
    private readonly List<HostsEdit> _edits = [];
    private readonly List<(ExistingHosts File, HostsRecord Record)> _records = [];
    private readonly List<HostsRemoval> _removals = [];
    private readonly List<string> _warnings = [];
    private readonly List<string> _skipped = [];
    private readonly List<string> _unmetSettings = [];
    private bool _keepsFiles;

    private bool IsServing => settings.Author == HostsAuthor.Serve;

    private bool HasAgent => settings.Hosts.Any(host => host.IsAgent);

    /// <summary>False for an agent that inspects or leaves the node.</summary>
    private bool IsMirroring => settings.Registries.Count > 0;

    private bool CoversAll => settings.Registries.Contains(HostsDirectory.Default);

    public HostsEdits Plan()
    {
        var wanted = FindWantedFolders();
        foreach (var folder in wanted)
        {
            TryPlan(folder, PlanWanted);
        }

        if (IsServing)
        {
            // A shared file is planned once, under the name that has its backup.
            var others = tree.WrittenFolders(except: wanted).OrderByDescending(folder => tree.BackupOf(folder).Exists);
            foreach (var folder in others.ExceptBy(wanted.Select(tree.TargetOf), tree.TargetOf))
            {
                TryPlan(folder, PlanUnwanted);
            }
        }
        else if (CoversAll)
        {
            var aliases = tree.RegistryFolders(tree.HostPath).Except(wanted).Where(IsNeedless);
            _removals.AddRange(aliases.Select(folder => new HostsRemoval(folder, null)));
        }

        return new HostsEdits([], _edits, _warnings)
        {
            Skipped = _skipped,
            UnmetSettings = [.. _unmetSettings.Distinct(StringComparer.Ordinal)],
            Records = _records,
            Removals = _removals,
            KeepsFiles = _keepsFiles,
            FurtherFolders = settings.FurtherFolders,
            DefaultText = CoversAll ? FindDefaultText() : null,
        };
    }

    private string? FindDefaultText()
    {
        var file = tree.FileOf(HostsDirectory.Default);
        return _edits.Find(edit => edit.Path == file)?.After ?? tree.FindMarked(HostsDirectory.Default)?.Text;
    }

    private string[] FindWantedFolders()
    {
        var registries = settings.Registries.Concat(settings.Hosts.SelectMany(host => host.Registries)).Concat(settings.Servers.Keys);
        if (CoversAll)
        {
            var here = tree.RegistryFolders(tree.HostPath).Where(folder => !IsNeedless(folder));
            string[] found = [.. here.Concat(settings.FurtherFolders.SelectMany(tree.RegistryFolders)).Select(HostsFile.RegistryOf)];
            registries = registries.Concat(found).Concat(found.Select(TryFindAlias).OfType<string>());
        }

        // _default comes last: a registry's own file, as long as it does not name the agent, would hide it.
        var served = registries.Where(registry => settings.HostsOf(registry).Count > 0 || settings.Servers.ContainsKey(registry));
        return [.. served.Select(tree.FolderOf).Distinct(StringComparer.Ordinal).OrderBy(folder => folder == HostsDirectory.Default)];
    }

    /// <summary>Whether a folder exists only for earlier settings of this author, so that <c>_default</c> can take its place.</summary>
    private bool IsNeedless(string folder)
    {
        var isAlias = settings.PortAliases && PortAlias.RegistryOf(folder) is not null;
        try
        {
            if (!(IsServing || isAlias) || tree.Existing(folder) is not { IsMade: true, HadFolder: false } existing
                || Directory.EnumerateFileSystemEntries(tree.PathOf(folder)).Any(entry => Path.GetFileName(entry) != HostsFolder.FileName))
            {
                return false;
            }

            return IsServing
                ? FindRecord(existing)?.Configured is null
                : !settings.FurtherFolders.SelectMany(tree.RegistryFolders).Contains(HostsDirectory.Default);
        }
        catch (Exception exception) when (IsFileFault(exception))
        {
            // The folder's own plan reports it.
            return false;
        }
    }

    private string? TryFindAlias(string registry)
    {
        try
        {
            var isOfPlatform = PlatformFile.Find(tree, tree.Existing(tree.FolderOf(registry)), settings) is not null;
            return isOfPlatform ? null : tree.Planner(settings, _warnings).FindAlias(registry);
        }
        catch (Exception exception) when (IsFileFault(exception))
        {
            _warnings.Add($"nerdctl does not use the settings of {registry}: {exception.Message}");
            return null;
        }
    }

    /// <summary>One file that cannot be edited is reported, and does not keep the others from being written.</summary>
    private void TryPlan(string folder, Action<ExistingHosts> plan)
    {
        try
        {
            plan(tree.Existing(folder));
        }
        catch (Exception exception) when (IsFileFault(exception))
        {
            // A file that cannot be read at the moment may be one of `configure`.
            _keepsFiles |= exception is not InvalidDataException;
            _skipped.Add($"{exception.Message.TrimEnd('.')}; its registry is pulled as before");
        }
    }

    private void PlanWanted(ExistingHosts existing)
    {
        var registry = HostsFile.RegistryOf(existing.Folder);
        if (PlatformFile.Find(tree, existing, settings) is { } platform)
        {
            _unmetSettings.AddRange(platform.FindUnmetSettings(settings, registry));
            PlanLeftToPlatform(existing);
            return;
        }

        var configured = IsServing ? FindRecord(existing)?.Configured : ConfiguredHosts.Of(settings, registry);
        PlanWrite(existing, settings, new HostsRecord(settings.Author, configured));
    }

    private void PlanLeftToPlatform(ExistingHosts existing)
    {
        if (existing.Text is { } text && HostsFile.HasSection(text))
        {
            _removals.Add(tree.PlanRemoval(existing.Folder, dropped));
        }
    }

    private void PlanUnwanted(ExistingHosts existing)
    {
        if (!existing.IsMade && PlatformFile.Find(tree, existing, settings) is not null)
        {
            PlanLeftToPlatform(existing);
            return;
        }

        var registry = HostsFile.RegistryOf(existing.Folder);
        var record = FindRecord(existing);
        if (record?.Configured is { } configured && (HasAgent || !configured.HasAgent))
        {
            _keepsFiles = true;

            // An agent that mirrors keeps the file up to date. Any other only undoes its own changes, such as a withdrawn port.
            var mayEdit = IsMirroring || record.Author != HostsAuthor.Configure || configured.HasAgent;
            if (mayEdit && !HostsTree.IsOfSpegel(existing.Folder))
            {
                PlanWrite(existing, configured.ToSettings(registry, settings), record with { Author = HostsAuthor.Configure });
            }
            else
            {
                PlanRecord(existing, record);
            }
        }
        else if (record?.Author == HostsAuthor.Unknown && MayBeNeeded(existing)
            && UnrecordedHosts.Read(tree, existing) is { Leftover: { } leftover } found)
        {
            _keepsFiles = true;
            _warnings.Add($"{leftover.Message}. {leftover.Remedy}");
            PlanWrite(existing, found.WithoutAgent.ToSettings(registry, settings), record);
        }
        else
        {
            _removals.Add(tree.PlanRemoval(existing.Folder, dropped));
        }
    }

    /// <summary>A file of an unknown author goes when the node stops mirroring, and where today's settings cover its registry.</summary>
    private bool MayBeNeeded(ExistingHosts existing)
    {
        var isAliasOfCovered = existing.IsMade && settings.Registries.Contains(PortAlias.RegistryOf(existing.Folder));
        var isCovered = isAliasOfCovered || (CoversAll && HostsTree.IsRegistry(existing.Folder));
        return IsMirroring && !isCovered && !HostsTree.IsOfSpegel(existing.Folder);
    }

    private void PlanWrite(ExistingHosts existing, HostsSettings wanted, HostsRecord record)
    {
        EditedFile.RefuseDangling(tree.Root, tree.HostPath, existing.Folder);
        if (tree.Planner(wanted, _warnings).Plan(existing, $"{tree.HostPath}/{existing.Folder}") is { } edit)
        {
            _edits.Add(new HostsEdit(edit.File with { Record = record }, edit.Before, edit.After));
        }
        else
        {
            PlanRecord(existing, record);
        }
    }

    private void PlanRecord(ExistingHosts existing, HostsRecord record)
    {
        if (existing.Backup.Exists && !existing.Backup.HasRecord(record))
        {
            _records.Add((existing, record));
        }
    }

    /// <summary>Who wrote our part of a file; null if it has none, as after the owner has replaced or deleted the file.</summary>
    private HostsRecord? FindRecord(ExistingHosts existing)
    {
        if (existing.Text is not { } text || (!existing.IsOurs && existing.Strip(text).Text == text))
        {
            return null;
        }

        var record = existing.Backup.Record;
        if (record is not null && existing.Backup.IsRecordCurrent)
        {
            return record;
        }

        // Only `configure --no-agent` leaves the agent out.
        var found = UnrecordedHosts.Read(tree, existing).Settings;
        return found is { HasAgent: true } or { Mirrors: [], Server: null }
            ? new HostsRecord(HostsAuthor.Unknown, record?.Configured)
            : new HostsRecord(HostsAuthor.Configure, found);
    }

    private static bool IsFileFault(Exception exception) => exception is InvalidDataException or IOException or UnauthorizedAccessException;
}
