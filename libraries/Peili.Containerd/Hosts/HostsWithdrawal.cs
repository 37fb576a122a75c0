using System.Text;
using System.Text.RegularExpressions;

namespace Peili.Containerd.Hosts;

/// <summary>
/// Replaces the agent's port in a hosts.toml with port 0, on which no process can listen. All other hosts keep their order and settings,
/// and a <c>server</c> that names the agent still excludes the registry. The length stays, so the edit also succeeds on a full disk.
/// </summary>
/// <param name="agent">The agent's registry listener.</param>
/// <param name="files">The disk.</param>
internal sealed partial class HostsWithdrawal(Uri agent, FileOperations files)
{
    /// <summary>The agent's URL without its scheme, because an entry may have either.</summary>
    private readonly string _url = $"://{agent.Authority}";

    private string ClosedUrl => $"://{agent.Host}:{new string('0', $"{agent.Port}".Length)}";

    /// <summary>Returns true for a URL with port 0.</summary>
    public static bool IsClosed(string url) => ClosedPort().IsMatch($"{url}/");

    /// <summary>Returns true if an edit changes nothing but withdrawn ports. It then needs neither a backup nor room on the disk.</summary>
    public static bool OnlyRestoresPort(FileEdit edit)
    {
        if (edit.Current is not { } current || current.Bytes.Length != edit.Wanted.Bytes.Length)
        {
            return false;
        }

        var wanted = Encoding.Latin1.GetString(edit.Wanted.Bytes);
        var restored = ClosedPort().Replace(Encoding.Latin1.GetString(current.Bytes), port => wanted.Substring(port.Index, port.Length));
        return restored == wanted;
    }

    /// <summary>Edits one file. Returns null if our part of it does not name the agent.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public HostsChange? Apply(ExistingHosts existing)
    {
        if (existing.Current is not { } current)
        {
            return null;
        }

        // Latin-1 keeps every byte as it is.
        var before = Encoding.Latin1.GetString(current.Bytes);
        var after = HostsFile.EditSections(before, Close);
        if (after == before)
        {
            return null;
        }

        var content = Encoding.Latin1.GetBytes(after);
        var backupFailure = TryRecord(existing, content);
        var target = EditedFile.TargetOf(existing.File);
        try
        {
            AtomicFile.Write(files, target, content, current.Mode);
        }
        catch (IOException) when (content.Length == current.Bytes.Length)
        {
            // A full disk has no room for a second file.
            files.Overwrite(target, content);
        }

        return new HostsChange(existing.File, HostsAction.Written, backupFailure);
    }

    [GeneratedRegex(":0+[\"/]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ClosedPort();

    /// <summary>Files of 0.2.0 to 0.4.0 also name the agent with a path, and headers for containerd 2 escape an IPv6 address.</summary>
    private string Close(string section)
    {
        foreach (var (url, closed) in new[] { (_url, ClosedUrl), (HostsText.EscapeBrackets(_url), HostsText.EscapeBrackets(ClosedUrl)) })
        {
            section = section.Replace($"{url}\"", $"{closed}\"", StringComparison.Ordinal);
            section = section.Replace($"{url}/", $"{closed}/", StringComparison.Ordinal);
        }

        return section;
    }

    /// <summary>Records the new content in the backup, and returns the reason if that fails. The marks then identify our part.</summary>
    private string? TryRecord(ExistingHosts existing, byte[] content)
    {
        try
        {
            if (existing.IsOurs)
            {
                var notes = existing.Backup.Notes.Union([$"http{ClosedUrl}", $"https{ClosedUrl}"]);
                existing.Backup.SaveWritten(existing.Current!.Bytes, content, notes);
            }

            return null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return $"its backup was not updated: {exception.Message}";
        }
    }
}
