namespace Peili.Containerd.Hosts;

/// <summary>Decides which hosts a registry's file has, and in which order containerd tries them. The one place for that: <see cref="HostsWriter"/> writes whatever comes out.</summary>
internal static class HostsOrder
{
    /// <summary>Puts our hosts in front of those that are in force.</summary>
    /// <param name="registry">The registry; <see cref="HostsDirectory.Default"/> for every one without a folder of its own.</param>
    /// <param name="ours">Our hosts. One that is in force already keeps its place and settings.</param>
    /// <param name="found">The hosts that containerd asks without us. The last is the one that <c>server</c> names.</param>
    /// <param name="upstream">Whether the registry itself may be asked.</param>
    /// <returns>The hosts in order. Each but the last becomes a table, so that their URLs must differ. The last is the one that <c>server</c> is to name, which may have the URL of a table.</returns>
    public static IReadOnlyList<RegistryHost> Arrange(
        string registry, IReadOnlyList<RegistryHost> ours, IReadOnlyList<RegistryHost> found, bool upstream)
    {
        var server = found[^1];
        RegistryHost[] kept = [.. found.SkipLast(1).Where(host => upstream || !host.Is(registry))];
        RegistryHost[] added = [.. ours.Where(host => kept.All(other => other.Url != host.Url))];
        return [.. added, .. kept, upstream || !server.Is(registry)
            ? server
            : InsteadOfUpstream(ours.Concat(kept).FirstOrDefault() ?? server)];
    }

    /// <summary>containerd asks the registry itself last unless <c>server</c> names another host. Asked a second time, the agent answers at once, because the secret is missing.</summary>
    private static RegistryHost InsteadOfUpstream(RegistryHost host) => host with
    {
        Capabilities = [],
        Headers = host.Headers.Where(header => header.Key != RegistrySecretFile.HeaderName).ToDictionary(StringComparer.Ordinal),
    };
}
