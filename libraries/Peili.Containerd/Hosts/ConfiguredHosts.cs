using Peili.Containerd.Configuration;

namespace Peili.Containerd.Hosts;

/// <summary>
/// The settings of one hosts.toml, from which it can be written again. A copy of its text would lose what the owner edits meanwhile.
/// </summary>
internal sealed record ConfiguredHosts
{
    /// <summary>Whether the agent comes first. Its address and secret are those of the agent that writes the file again.</summary>
    public required bool HasAgent { get; init; }

    public required IReadOnlyList<HostEntry> Mirrors { get; init; }

    /// <summary>The registry itself; null if it has no settings of ours.</summary>
    public required HostEntry? Server { get; init; }

    public required bool ReplaceExisting { get; init; }

    public required bool Upstream { get; init; }

    /// <summary>Whether a folder <c>HOST:443</c> is a <see cref="PortAlias"/>.</summary>
    public required bool PortAliases { get; init; }

    public required IReadOnlyList<ReleaseNumber> Releases { get; init; }

    public static ConfiguredHosts Of(HostsSettings settings, string registry)
    {
        var hosts = settings.HostsOf(registry);
        return new ConfiguredHosts
        {
            HasAgent = hosts.Any(host => host.IsAgent),
            Mirrors = [.. hosts.Where(host => !host.IsAgent).Select(host => host with { Registries = [], AuthorityText = null })],
            Server = settings.Servers.GetValueOrDefault(registry),
            ReplaceExisting = settings.ReplaceExisting,
            Upstream = settings.Upstream,
            PortAliases = settings.PortAliases && settings.Registries.Contains(HostsDirectory.Default),
            Releases = settings.Releases,
        };
    }

    /// <summary>The settings for the registry's file, with the agent and the further directories of today.</summary>
    public HostsSettings ToSettings(string registry, HostsSettings today) => today with
    {
        Author = HostsAuthor.Configure,
        Registries = [registry, HostsDirectory.Default],
        Hosts = [.. today.Hosts.Where(host => HasAgent && host.IsAgent), .. Mirrors],
        Servers = Server is null ? [] : new Dictionary<string, HostEntry> { [registry] = Server },
        ReplaceExisting = ReplaceExisting,
        Upstream = Upstream,
        PortAliases = PortAliases,
        Releases = Releases,
    };
}
