using System.Security.Cryptography;
using System.Text;

namespace Peili.Containerd.Hosts;

/// <summary>Switches a state path to another hosts directory. The backups of each earlier directory are kept.</summary>
public static class HostsBackups
{
    /// <summary>
    /// Sets the backups of another directory aside, and brings back those of <paramref name="directory"/>. Each step is one
    /// rename, so a crash loses nothing.
    /// </summary>
    /// <returns>The other directory and the state path that now has its backups; null if there was no other directory.</returns>
    public static (string Directory, string StatePath)? SwitchTo(string directory, string statePath)
    {
        directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        (string, string)? earlier = null;
        if (HostsDirectory.Recorded(statePath) is { } other && other != directory)
        {
            Move(statePath, StatePathOf(other, statePath));
            earlier = (other, StatePathOf(other, statePath));
        }

        if (HostsDirectory.Recorded(statePath) is null && HostsDirectory.Recorded(StatePathOf(directory, statePath)) is not null)
        {
            Move(StatePathOf(directory, statePath), statePath);
        }

        return earlier;
    }

    /// <summary>The directories that were switched away from, and still have files of ours.</summary>
    /// <param name="statePath">The state path, as the host names it.</param>
    /// <param name="root">The host; null for this process' own.</param>
    public static IReadOnlyList<FormerHostsDirectory> FindFormer(string statePath, HostRoot? root = null)
    {
        root ??= HostRoot.Own;
        var earlier = Path.Combine(Path.GetFullPath(statePath), "earlier");
        var former = new List<FormerHostsDirectory>();
        foreach (var state in root.FoldersIn(earlier).Order(StringComparer.Ordinal).Select(name => Path.Combine(earlier, name)))
        {
            if (HostsDirectory.Recorded(root.At(state)) is { } directory)
            {
                former.Add(new FormerHostsDirectory(root, directory, state));
            }
        }

        return former;
    }

    private static string StatePathOf(string directory, string statePath) =>
        Path.Combine(statePath, "earlier", Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(directory)))[..16]);

    private static void Move(string source, string target)
    {
        // What exists there is left from a cleanup, or is superseded by these backups.
        var backups = Path.Combine(target, "hosts");
        if (Directory.Exists(backups))
        {
            Directory.Delete(backups, recursive: true);
        }

        Directory.CreateDirectory(target);
        Directory.Move(Path.Combine(source, "hosts"), backups);
    }
}
