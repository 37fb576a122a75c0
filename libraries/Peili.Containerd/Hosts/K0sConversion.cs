namespace Peili.Containerd.Hosts;

/// <summary>Rewrites Peili's drop-ins for another version of k0s.</summary>
/// <param name="root">The host.</param>
/// <param name="statePath">Where the backup of <see cref="K0sDropIn"/> is kept.</param>
public sealed class K0sConversion(HostRoot root, string statePath)
{
    /// <summary>Writes a file. It makes no backup, because <c>cleanup</c> must not bring back a format that k0s refuses.</summary>
    /// <exception cref="IOException">The file cannot be written, and is as it was.</exception>
    public static HostsChange Apply(HostsEdit edit)
    {
        var file = edit.File;
        if (edit.IsOurs)
        {
            // So that `cleanup` still recognizes the file of `configure`.
            file.Backup.SaveWritten(file.Current!.Bytes, file.Wanted.Bytes, file.Notes);
        }

        AtomicFile.Write(EditedFile.TargetOf(file.Path), file.Wanted.Bytes, file.Wanted.Mode);
        return new HostsChange(file.Path, HostsAction.Written);
    }

    /// <summary>Returns the edits for a version of containerd's configuration. Nothing is changed.</summary>
    /// <exception cref="InvalidDataException">k0s would refuse drop-ins of the owner; the message names them all.</exception>
    public IReadOnlyList<HostsEdit> Plan(int version)
    {
        var files = K0sDropInFile.ReadAll(root);
        var refusals = files.Where(file => !file.IsOurs).Select(file => file.Refusal).OfType<string>().ToList();
        if (version == K0sDropInFile.NewVersion && refusals.Count > 0)
        {
            throw new InvalidDataException(
                $"k0s 1.36 does not start with these drop-ins, and Peili converts only its own:\n  {string.Join("\n  ", refusals)}\n"
                + "Nothing was written. Rewrite them in version 3, or remove them. Then run this command again.");
        }

        return [.. files.Where(file => file.IsOurs).Select(file => PlanEdit(file, version)).OfType<HostsEdit>()];
    }

    private HostsEdit? PlanEdit(K0sDropInFile file, int version)
    {
        var path = root.At(file.Location);
        if (file.ConvertTo(version) is not { } text || FileContent.Read(path) is not { } current)
        {
            return null;
        }

        var wanted = current with { Bytes = HostsFile.Encoding.GetBytes(text) };
        var backup = new K0sDropIn(root, statePath).Backup;
        return new HostsEdit(new FileEdit(path, current, null, wanted, backup, []), current.Text(path), text);
    }
}
