using System.Text;
using Peili.Containerd.Configuration;

namespace Peili.Containerd.Hosts;

/// <summary>
/// The <c>server</c> of a hosts.toml without a host table. containerd before 1.7.32 ignores the whole file.
/// Our host table brings the file into force.
/// Since agents of 0.1.0 did that, registries without TLS depend on it. The server becomes the last host, after those that containerd 1 asked before.
/// </summary>
internal static class IgnoredServer
{
    /// <summary>The hosts that a release must ask when the file has a host table.</summary>
    /// <param name="found">The hosts that it asks without us.</param>
    /// <param name="release">The release.</param>
    /// <param name="registry">The registry.</param>
    /// <param name="isUsable">Whether a file has what containerd looks for in it: the second text, of <see cref="CertificateFiles"/>.</param>
    /// <param name="missing">Receives certificate files that cannot be used and are left out, because they would fail every pull.</param>
    public static IReadOnlyList<RegistryHost> Include(HostsInForce found, ReleaseNumber release, string registry, Func<string, string, bool> isUsable, List<string> missing)
    {
        // The server of the default is a mirror of all registries. No cluster depends on it: the agent's own image was pulled without it.
        if (registry == HostsDirectory.Default || found.Ignored is null || !release.RequiresHostTable
            || Find(found.Folder!, release) is not { } named)
        {
            return found.Declared;
        }

        var own = found.Hosts[^1];
        var server = HostsUnion.WithoutMissing(named, named.Files, isUsable, missing);
        return server.Endpoint(registry) == own.Endpoint(registry)
            ? [HostsUnion.Unite(own, server, isUsable, missing)]
            : [own with { Url = RegistryHost.DefaultUrl(registry) }, server];
    }

    private static RegistryHost? Find(HostsFolder folder, ReleaseNumber release)
    {
        try
        {
            return HostsReader.Read([.. folder.Toml!, .. Encoding.UTF8.GetBytes("\n[host]\n")], folder.Path, release) is [var server] ? server : null;
        }
        catch (HostsRefusedException)
        {
            // containerd ignores the file for another reason.
            return null;
        }
    }
}
