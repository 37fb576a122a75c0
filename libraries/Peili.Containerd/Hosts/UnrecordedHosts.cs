using Peili.Containerd.Configuration;

namespace Peili.Containerd.Hosts;

/// <summary>Our settings in a file without a <see cref="HostsRecord"/>, found by comparing its hosts with the owner's.</summary>
/// <param name="Settings">The settings that give this file.</param>
/// <param name="Leftover">What the file has besides the agent; null if nothing.</param>
internal sealed record UnrecordedHosts(ConfiguredHosts Settings, HostsLeftover? Leftover)
{
    /// <summary>A ban on the registry must name some other host. Nothing can listen on this one.</summary>
    private static readonly HostEntry s_nowhere = new("http://127.0.0.1:0");

    /// <summary>The same settings without the agent's entry.</summary>
    public ConfiguredHosts WithoutAgent =>
        Settings with { HasAgent = false, Mirrors = Settings.Mirrors.Count > 0 ? Settings.Mirrors : [s_nowhere] };

    public static UnrecordedHosts Read(HostsTree tree, ExistingHosts existing)
    {
        var registry = HostsFile.RegistryOf(existing.Folder);
        var hosts = HostsIn(tree, existing, existing.Current?.Bytes);
        var withoutUs = HostsWithoutUs(tree, registry);
        RegistryHost[] owners = [.. HostsIn(tree, existing, existing.Current is null ? null : existing.Unmarked()), .. withoutUs];
        RegistryHost[] added = [.. hosts.SkipLast(1).Where(host => owners.All(owner => owner.Url != host.Url))];
        RegistryHost[] mirrors = [.. added.Where(host => !IsAgent(host))];
        var server = hosts[^1];
        var bansUpstream = !server.Is(registry) && added.Any(host => host.Url == server.Url);
        var isOwnersServer = withoutUs.Any(owner => owner.Endpoint(registry) == server.Endpoint(registry)
            && owner.HasSettingsOf(server) && owner.Rewrites.Count == server.Rewrites.Count);
        var settings = new ConfiguredHosts
        {
            HasAgent = added.Any(IsAgent),
            Mirrors = [.. mirrors.Select(ToEntry)],
            Server = bansUpstream || isOwnersServer ? null : ToEntry(server),
            ReplaceExisting = !existing.IsMade && owners.Any(owner => !owner.Is(registry) && hosts.All(host => host.Url != owner.Url)),
            Upstream = !bansUpstream,
            PortAliases = true,
            Releases = HostsSettings.AllReleases,
        };
        string[] urls = [.. mirrors.Where(host => !host.Is(registry)).Select(host => host.Url)];
        var leftover = new HostsLeftover($"{tree.HostPath}/{existing.Folder}/{HostsFolder.FileName}", registry, urls, bansUpstream);
        return new UnrecordedHosts(settings, urls.Length > 0 || bansUpstream ? leftover : null);
    }

    /// <summary>The hosts that containerd would ask without us. A file of ours may have copied them from another folder.</summary>
    private static RegistryHost[] HostsWithoutUs(HostsTree tree, string registry)
    {
        string[] directories = HostsTree.IsOfSpegel(registry) ? [] : [tree.HostPath, .. tree.ReadFurther()];
        var readings = HostsSettings.AllReleases.Select(release => HostsInForce.Find(directories, registry, release, tree.WithoutUs));
        return [.. readings.SelectMany(reading => reading.Declared)];
    }

    /// <summary>The file may be written for one release, which finds the most in it. Newer releases know more keys.</summary>
    private static IReadOnlyList<RegistryHost> HostsIn(HostsTree tree, ExistingHosts existing, byte[]? toml)
    {
        var folder = new HostsFolder($"{tree.HostPath}/{existing.Folder}", toml, []);
        var readings = HostsSettings.AllReleases.Append(ReleaseNumber.Newest).Reverse()
            .Select(release => HostsInForce.Read(folder, release).Declared);
        return readings.Append([new RegistryHost(string.Empty)]).MaxBy(hosts => hosts.Count)!;
    }

    /// <summary>The agent may have had another port, and no secret. No release gave its dial timeout to another host.</summary>
    private static bool IsAgent(RegistryHost host) =>
        host.Headers.ContainsKey(RegistrySecretFile.HeaderName)
        || host.DialTimeout == HostEntry.AgentDialTimeout
        || HostsWithdrawal.IsClosed(host.Url);

    private static HostEntry ToEntry(RegistryHost host)
    {
        var client = host.Clients is [var first, ..] ? first : null;
        return new HostEntry(host.Url)
        {
            Capabilities = host.Capabilities,
            DialTimeout = host.DialTimeout,
            OverridePath = host.OverridePath,
            SkipVerify = host.SkipVerify == true,
            Authorities = host.Authorities,
            ClientCertificate = client?.Certificate,
            ClientKey = client?.Key,
            Rewrites = host.Rewrites,
            Headers = host.Headers.ToDictionary(header => header.Key, header => string.Join(", ", header.Value), StringComparer.Ordinal),
        };
    }
}
