namespace Peili.Containerd.Hosts;

/// <summary>Writes a file of somebody else's after a backup, and puts it back.</summary>
internal static class EditedFile
{
    /// <summary>Backup first, then the file. At every moment the file is the old or the new one, and the backup is right for both.</summary>
    public static HostsChange Apply(FileOperations files, FileEdit edit)
    {
        var isOurs = edit.Current is not null && edit.Backup.IsOurs(edit.Current.Bytes);
        var isBackupLost = isOurs && edit.Original is { } original && edit.Backup.Original?.Bytes.SequenceEqual(original.Bytes) != true;
        if (!isOurs || isBackupLost)
        {
            edit.Backup.Save(edit.Original, hadFolder: Directory.Exists(Path.GetDirectoryName(edit.Path)) && edit.HadFolder);
        }

        var notes = edit.Record is null ? edit.Notes : [.. edit.Notes, FileBackup.RecordedNote];
        edit.Backup.SaveWritten(isOurs ? edit.Current!.Bytes : edit.Wanted.Bytes, edit.Wanted.Bytes, notes);

        // Agents leave the files of `configure` alone, so no crash may leave that author on a text of theirs.
        if (edit.Record is { Author: not HostsAuthor.Configure })
        {
            edit.Backup.SaveRecord(edit.Record);
        }

        AtomicFile.Write(files, TargetOf(edit.Path), edit.Wanted.Bytes, edit.Wanted.Mode);
        if (edit.Record is { Author: HostsAuthor.Configure })
        {
            edit.Backup.SaveRecord(edit.Record);
        }

        return new HostsChange(edit.Path, HostsAction.Written);
    }

    /// <summary>Puts back what was there before us, of a file that nobody edited since.</summary>
    public static HostsChange Restore(FileOperations files, string file, FileBackup backup)
    {
        if (backup.Original is { } found)
        {
            AtomicFile.Write(files, TargetOf(file), found.Bytes, found.Mode);
            return new HostsChange(file, HostsAction.Restored);
        }

        return Remove(files, file, backup.HadFolder);
    }

    /// <summary>Deletes a file that we made, and its folder unless that was there before us or has something else in it by now.</summary>
    public static HostsChange Remove(FileOperations files, string file, bool hadFolder)
    {
        var folder = Path.GetDirectoryName(file)!;
        if (!hadFolder && Directory.EnumerateFileSystemEntries(folder).All(entry => entry == file))
        {
            AtomicFile.DeleteDirectory(files, folder);
        }
        else
        {
            files.Delete(TargetOf(file));
        }

        return new HostsChange(file, HostsAction.Removed);
    }

    /// <summary>Deletes the folder that we made for a file that somebody deleted: it would hide the default.</summary>
    public static void DeleteEmptyFolder(FileOperations files, string file, FileBackup backup)
    {
        var folder = Path.GetDirectoryName(file)!;
        if (backup.Exists && !backup.HadFolder && Directory.Exists(folder) && !Directory.EnumerateFileSystemEntries(folder).Any())
        {
            AtomicFile.DeleteDirectory(files, folder);
        }
    }

    /// <summary>Removes what a crash left in a folder.</summary>
    public static void RemoveLeftovers(FileOperations files, string folder)
    {
        foreach (var leftover in Directory.GetDirectories(folder, AtomicFile.TemporaryPrefix + "*"))
        {
            files.DeleteDirectory(leftover);
        }

        foreach (var leftover in Directory.GetFiles(folder, AtomicFile.TemporaryPrefix + "*"))
        {
            files.Delete(leftover);
        }
    }

    /// <summary>Refuses a hosts.toml that cannot be written because a link on the way leads nowhere. containerd takes it for absent.</summary>
    /// <param name="root">The host.</param>
    /// <param name="path">The certs.d, as the host names it.</param>
    /// <param name="folder">The registry's folder in it.</param>
    /// <exception cref="InvalidDataException">It is so; the message names the link.</exception>
    public static void RefuseDangling(HostRoot root, string path, string folder)
    {
        var own = $"{path}/{folder}";
        if (!Directory.Exists(root.At(own)) && new FileInfo(Path.Combine(root.At(path), folder)).LinkTarget is { } nowhere)
        {
            throw new InvalidDataException($"{own} is a link to {nowhere}, which does not exist");
        }

        var file = $"{own}/{HostsFolder.FileName}";
        if (!FileContent.Exists(root.At(file)) && new FileInfo(Path.Combine(root.At(own), HostsFolder.FileName)).LinkTarget is { } target && !Directory.Exists(Path.GetDirectoryName(TargetOf(root.At(file)))))
        {
            throw new InvalidDataException($"{file} is a link to {target}, whose folder does not exist");
        }
    }

    /// <summary>A link stays one: the file it leads to is written.</summary>
    public static string TargetOf(string file) =>
        new FileInfo(file).LinkTarget is not null ? File.ResolveLinkTarget(file, returnFinalTarget: true)!.FullName : file;
}
