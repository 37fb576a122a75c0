namespace Peili.Containerd.Hosts;

/// <summary>Takes our hosts out of single files, and gives each back to its owner.</summary>
internal sealed class HostsRestorer(HostsTree tree, FileOperations files)
{
    /// <summary>A hosts file is written within this time after its backup.</summary>
    private static readonly TimeSpan s_writeDelay = TimeSpan.FromSeconds(2);

    /// <summary>Returns null if there was only a backup to forget.</summary>
    public HostsChange? Restore(HostsRemoval removal) => removal.Copy is { } copy ? Keep(removal.Folder, copy) : Cleanup(removal.Folder);

    /// <summary>Agents up to 0.6.0 wrote <c>_backup/hosts.toml</c>, which Spegel's removal moves up into certs.d.</summary>
    public IReadOnlyList<HostsChange> DeleteStrayFile()
    {
        if (tree.FindMarked(".") is not { IsMade: true } stray)
        {
            return [];
        }

        files.Delete(stray.File);
        return [new HostsChange(Path.GetFullPath(stray.File), HostsAction.Removed)];
    }

    /// <summary>Restores a file of ours that a crash has left empty, or with only zeros. Returns null for any other.</summary>
    public HostsChange? RestoreEmptied(string folder)
    {
        try
        {
            var existing = tree.Existing(folder);
            if (existing.Current is not { } current || current.Bytes.AsSpan().ContainsAnyExcept((byte)0) || !existing.Backup.Exists)
            {
                return null;
            }

            if (current.Bytes.Length == 0 && WasEditedAfterStop(existing))
            {
                return null;
            }

            return EditedFile.Restore(files, existing.File, existing.Backup) with { Remark = "it had lost its content" };
        }
        catch (Exception exception) when (exception is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return new HostsChange(tree.FileOf(folder), HostsAction.Left, exception.Message);
        }
    }

    /// <summary>A write of ours that is lost leaves its own time on the file.</summary>
    private static bool WasEditedAfterStop(ExistingHosts existing) =>
        File.GetLastWriteTimeUtc(EditedFile.TargetOf(existing.File)) - existing.Backup.WithdrawnAt > s_writeDelay;

    private HostsChange Keep(string folder, HostsCopy copy)
    {
        var existing = tree.Existing(folder);
        AtomicFile.Write(files, EditedFile.TargetOf(existing.File), copy.Content, copy.Mode);
        existing.Backup.Delete();
        var remark = $"the rest is copied from {copy.Source}, which containerd does not read any more";
        return new HostsChange(existing.File, HostsAction.TakenOut, remark);
    }

    private HostsChange? Cleanup(string folder)
    {
        var existing = tree.Existing(folder);
        if (existing.Current is { } current && !existing.IsOurs)
        {
            if (existing.IsMade)
            {
                var removed = EditedFile.Remove(files, existing.File, existing.HadFolder);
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

        EditedFile.DeleteEmptyFolder(files, existing.File, existing.Backup);
        var change = existing.Current is null ? null : EditedFile.Restore(files, existing.File, existing.Backup);
        existing.Backup.Delete();
        return change;
    }

    private HostsChange? TakeOut(ExistingHosts existing, FileContent current)
    {
        var text = current.Text(existing.File);
        var (without, remark) = existing.Strip(text);
        if (without != text)
        {
            AtomicFile.Write(files, EditedFile.TargetOf(existing.File), HostsFile.Encoding.GetBytes(without), existing.OwnMode(current));
        }

        existing.Backup.Delete();
        return without == text ? null : new HostsChange(existing.File, HostsAction.TakenOut, remark);
    }
}
