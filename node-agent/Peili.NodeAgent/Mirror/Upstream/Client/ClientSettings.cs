using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>What containerd adds to its requests, besides what hosts.toml says.</summary>
/// <param name="Version">Its version; null if that is unknown.</param>
/// <param name="Headers">The headers in its configuration.</param>
/// <param name="AccountHosts">The hosts for which its configuration has an account; null if that cannot be read.</param>
internal sealed record ClientSettings(
    string? Version, IReadOnlyList<KeyValuePair<string, string>> Headers, IReadOnlyList<string>? AccountHosts)
{
    public static ClientSettings Unknown { get; } = new(null, [], null);

    /// <summary>True if a header is a credential. The agent does not send those, so containerd has to ask.</summary>
    public bool HasCredentialHeaders => Headers.Any(header => RegistryHost.IsCredential(header.Key));

    /// <summary>Returns whether containerd logs in at a host with an account of its own; null if that is unknown.</summary>
    public bool? HasAccount(Uri host) => AccountHosts?.Any(name =>
        name.Equals(host.Authority, StringComparison.OrdinalIgnoreCase)
        || name.Equals($"{host.Host}:{host.Port}", StringComparison.OrdinalIgnoreCase));
}
