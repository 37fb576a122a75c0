using System.Text;
using Peili.AgentApi.Reports.Bootstrap;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>
/// Removes the bootstrap address from certs.d. containerd would keep asking it for every image of those registries, and so would offer
/// pull credentials to whoever inherits the address. There is no backup, so releasing the node does not bring it back.
/// </summary>
internal static class BootstrapEntries
{
    private const int MaxFileLength = 1024 * 1024;

    /// <summary>Returns the files that had an entry, each with the reason if it is still there.</summary>
    public static IReadOnlyList<(string File, string? Failure)> Remove(string hostsDirectory)
    {
        var results = new List<(string, string?)>();
        foreach (var folder in Directory.Exists(hostsDirectory) ? Directory.GetDirectories(hostsDirectory) : [])
        {
            var file = Path.Combine(folder, "hosts.toml");
            if (Read(file) is not { } text || Without(text) is var rest && rest == text)
            {
                continue;
            }

            try
            {
                Replace(file, rest);
                results.Add((file, null));
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                results.Add((file, exception.Message));
            }
        }

        return results;
    }

    /// <summary>Returns the text without the lines of the entry.</summary>
    public static string Without(string text) =>
        string.Join('\n', text.Split('\n').Where(line => !line.AsSpan().TrimEnd().EndsWith(BootstrapMarks.Entry)));

    /// <summary>Latin-1 keeps every byte as it is.</summary>
    private static string? Read(string file)
    {
        try
        {
            return TargetOf(file) is { Exists: true, Length: > 0 and <= MaxFileLength }
                ? Encoding.Latin1.GetString(File.ReadAllBytes(file))
                : null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // HostsDirectory reports the files that cannot be read.
            return null;
        }
    }

    private static void Replace(string file, string rest)
    {
        var hasTables = rest.Split('\n').Any(line => line.AsSpan().TrimStart().StartsWith('['));
        if (hasTables || !rest.StartsWith(BootstrapMarks.NewFile, StringComparison.Ordinal))
        {
            var target = TargetOf(file);
            AtomicFile.Write(target.FullName, Encoding.Latin1.GetBytes(rest), target.UnixFileMode);
            return;
        }

        // An empty folder would hide _default.
        File.Delete(file);
        var folder = Path.GetDirectoryName(file)!;
        if (rest.StartsWith(BootstrapMarks.NewFolder, StringComparison.Ordinal) && !Directory.EnumerateFileSystemEntries(folder).Any())
        {
            Directory.Delete(folder);
        }
    }

    private static FileInfo TargetOf(string file) =>
        new FileInfo(file) is { LinkTarget: null } plain ? plain : new(File.ResolveLinkTarget(file, returnFinalTarget: true)!.FullName);
}
