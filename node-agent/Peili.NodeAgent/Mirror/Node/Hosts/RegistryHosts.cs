using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>What containerd reads for a registry that has a folder, or for all others.</summary>
/// <param name="Registry">The registry, or <c>_default</c>.</param>
/// <param name="File">The host's path of the hosts.toml that counts, which may not exist.</param>
/// <param name="InForce">The hosts that containerd asks.</param>
internal sealed record RegistryHosts(string Registry, string File, HostsInForce InForce)
{
    private const int MaxFolders = 10_000;

    /// <summary>Reads every registry that has a folder, in alphabetical order.</summary>
    /// <param name="host">The host.</param>
    /// <param name="directories">The folders that <c>config_path</c> names.</param>
    /// <param name="release">The containerd release.</param>
    /// <param name="unreadable">Gets the error of each registry that is left out. Without it, that error is thrown.</param>
    public static IReadOnlyList<RegistryHosts> ReadAll(
        HostRoot host, IReadOnlyList<string> directories, ReleaseNumber release, Action<Exception>? unreadable = null)
    {
        var registries = directories.SelectMany(host.FoldersIn)
            .Where(folder => !folder.StartsWith('.') && folder != HostsDirectory.SpegelBackup)
            .Select(HostsDirectory.RegistryOf).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).Take(MaxFolders);
        var found = new List<RegistryHosts>();
        foreach (var registry in registries)
        {
            try
            {
                found.Add(Read(registry, HostsInForce.Find(directories, registry, release, path => HostsFolder.Read(host, path))));
            }
            catch (Exception exception) when (unreadable is not null && IsUnreadable(exception))
            {
                unreadable(exception);
            }
        }

        return found;
    }

    /// <summary>Returns true for the error of a file that is there, unlike one that has vanished while it was read.</summary>
    public static bool IsUnreadable(Exception exception) => exception
        is (IOException or UnauthorizedAccessException or InvalidDataException)
        and not (FileNotFoundException or DirectoryNotFoundException);

    /// <summary>Reads a registry's own folder, which overrides <c>_default</c>; null if it has none.</summary>
    public static RegistryHosts? ReadOwn(HostRoot host, string directory, string registry)
    {
        var folder = HostsInForce.Names(registry).Where(name => name != HostsDirectory.Default)
            .Select(name => HostsFolder.Read(host, Path.Combine(directory, name))).FirstOrDefault(found => found is not null);
        return folder is null ? null : Read(registry, HostsInForce.Read(folder, ReleaseNumber.Newest));
    }

    /// <summary>Whether one of its hosts is the agent.</summary>
    public bool Names(Uri agent) => InForce.IndexOf(agent) >= 0;

    /// <summary>Whether containerd asks the agent, and no other host.</summary>
    public bool NamesOnly(Uri agent) => InForce.Hosts.Count > 0 && InForce.Hosts.All(host => host.IsAt(agent));

    private static RegistryHosts Read(string registry, HostsInForce found) => new(registry, $"{found.Folder?.Path}/{HostsFolder.FileName}", found);
}
