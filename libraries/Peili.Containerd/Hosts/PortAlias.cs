namespace Peili.Containerd.Hosts;

/// <summary>
/// The folder <c>HOST:443</c> for a registry whose settings are in <c>HOST</c>. nerdctl reads <c>HOST:443</c>, then <c>_default</c>, then
/// <c>HOST</c>, so our <c>_default</c> would hide those settings. containerd reads the alias too, for images that name the port.
/// </summary>
internal static class PortAlias
{
    private const string Suffix = ":443";

    private static readonly RegistryHost s_plain = new(string.Empty);

    /// <summary>The alias of a registry; null if the name has a port or is the default.</summary>
    public static string? Of(string registry) =>
        registry == HostsDirectory.Default || HasPort(registry) ? null : registry + Suffix;

    /// <summary>The registry of an alias; null for any other name.</summary>
    public static string? RegistryOf(string alias) => alias.EndsWith(Suffix, StringComparison.Ordinal) ? alias[..^Suffix.Length] : null;

    /// <summary>
    /// Whether the alias may have a host. The password of an image that names port 443 must not travel in plain text, or to an
    /// unverified mirror.
    /// </summary>
    public static bool MayHave(RegistryHost host, string registry) =>
        host.Endpoint(registry).StartsWith("https://", StringComparison.Ordinal) && (host.SkipVerify != true || host.Is(registry));

    /// <summary>The hosts of the alias. They end with the registry, which containerd asks for that name without the alias.</summary>
    /// <param name="hosts">The hosts of the registry's own folder.</param>
    /// <param name="registry">The registry.</param>
    public static IReadOnlyList<RegistryHost> Select(IReadOnlyList<RegistryHost> hosts, string registry)
    {
        RegistryHost[] allowed = [.. hosts.Where(host => MayHave(host, registry)).Select(host => host with { IsImplied = false })];
        if (allowed is [.., var last] && last.Is(registry))
        {
            // Without a URL, each client keeps the address under which it has its credentials.
            var server = HasDefaultAddress(last, registry) ? last with { Url = string.Empty, OverridePath = false } : last;
            return [.. allowed.SkipLast(1).DistinctBy(host => host.Url), server];
        }

        return [.. allowed.DistinctBy(host => host.Url), s_plain];
    }

    /// <summary>Whether these hosts differ from the registry without any settings, which <c>_default</c> already has.</summary>
    public static bool IsNeeded(IReadOnlyList<RegistryHost> hosts, string registry) =>
        hosts.Any(host => !HasDefaultAddress(host, registry) || !host.HasSettingsOf(s_plain));

    private static bool HasDefaultAddress(RegistryHost host, string registry) => host.Endpoint(registry) == s_plain.Endpoint(registry);

    private static bool HasPort(string registry) => registry.LastIndexOf(':') > registry.LastIndexOf(']');
}
