namespace Peili.Containerd.Hosts;

/// <summary>A hosts.toml in which the platform names the agent. It stays as it is, so that the entry outlasts the agent.</summary>
/// <param name="Path">The file, as the host names it.</param>
/// <param name="Hosts">The platform's hosts, in containerd's order.</param>
internal sealed record PlatformFile(string Path, IReadOnlyList<RegistryHost> Hosts)
{
    /// <summary>Returns the platform's file that counts for a folder's registry; null if the folder is ours to write.</summary>
    public static PlatformFile? Find(HostsTree tree, ExistingHosts existing, HostsSettings settings)
    {
        if (settings.PlatformAgent is not { } agent)
        {
            return null;
        }

        var usesDefault = existing is { IsMade: true, HadFolder: false };
        var source = usesDefault ? tree.Existing(HostsDirectory.Default) : existing;
        if (source.IsMade)
        {
            return null;
        }

        // Only the marks count. A backup may still list the agent's address as ours, from before the platform replaced the file.
        var text = HostsFile.Without(source.Text!);
        var folder = new HostsFolder($"{tree.HostPath}/{source.Folder}", HostsFile.Encoding.GetBytes(text), []);
        var inForce = HostsInForce.Read(folder, settings.Releases[^1]);
        return inForce.IndexOf(agent) < 0 ? null : new PlatformFile($"{folder.Path}/{HostsFolder.FileName}", inForce.Hosts);
    }

    /// <summary>Describes each setting for a registry that this file does not honor.</summary>
    public IEnumerable<string> FindUnmetSettings(HostsSettings settings, string registry)
    {
        var ours = settings.HostsOf(registry).Select(host => host.ToHost()).ToList();
        var mirrors = settings.HostsOf(registry).Where(host => !host.IsAgent).Select(host => host.ToHost());
        foreach (var mirror in mirrors.Where(mirror => !Has(Hosts, mirror)))
        {
            yield return $"{Path} lacks the mirror {mirror.Url}";
        }

        if (settings.Servers.GetValueOrDefault(registry)?.ToHost() is { } server && !Hosts[^1].Covers(server, registry))
        {
            yield return $"{Path} lacks the settings of {registry}";
        }

        if (!settings.Upstream && Hosts.Any(host => host.Is(registry)))
        {
            yield return $"{Path} falls back to the registry";
        }

        var others = Hosts.Where(host => !host.Is(registry) && !Has(ours, host));
        foreach (var other in settings.ReplaceExisting ? others : [])
        {
            yield return $"{Path} keeps the mirror {other.Url}";
        }

        bool Has(IEnumerable<RegistryHost> hosts, RegistryHost wanted) =>
            hosts.Any(host => host.Endpoint(registry) == wanted.Endpoint(registry));
    }
}
