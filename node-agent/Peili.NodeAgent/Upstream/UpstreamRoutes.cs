using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Configuration;

namespace Peili.NodeAgent.Upstream;

/// <summary>Finds the hosts that containerd asks for a registry's images after the agent, from containerd's own files.</summary>
/// <param name="options">Says where they are.</param>
/// <param name="containerd">Says which release reads them; null for one that reads everything.</param>
internal sealed class UpstreamRoutes(AgentOptions options, ImageStoreWatcher? containerd = null)
{
    private static readonly ReleaseNumber s_newest = HostsBehavior.RepresentativeReleases[^1];

    private readonly string _agent = HostsTarget.AgentUrl(options.RegistryAddress).Authority;

    /// <summary>Whether containerd's files have something to say of this registry alone.</summary>
    public bool HasOwn(string registry) =>
        options.HostsDirectory is { } hosts && HostsInForce.Names(registry).Any(name => name != HostsDirectory.Default && Directory.Exists(Path.Combine(hosts, name)));

    /// <summary>
    /// The hosts, in the order in which containerd asks them; none when it asks nobody but the agent. Where a file has <c>http://registry:5000</c> and no server,
    /// containerd comes back to that port by https, which it does not speak: that one is left out.
    /// </summary>
    /// <param name="registry">The registry, as image names have it.</param>
    /// <param name="isForTag">False for a digest, for which containerd also asks the hosts that resolve no tags.</param>
    public IReadOnlyList<UpstreamHost> Of(string registry, bool isForTag = true)
    {
        var hosts = new List<UpstreamHost>();
        var schemes = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var host in Read(registry).Hosts.Where(host => Serves(host, isForTag)).Select(host => UpstreamHost.Of(host, registry)))
        {
            if (!Uri.TryCreate(host.Url, UriKind.Absolute, out var url)
                || (url.Authority != _agent && (schemes.TryAdd($"{url.Host}:{url.Port}", url.Scheme) || schemes[$"{url.Host}:{url.Port}"] == url.Scheme)))
            {
                hosts.Add(host);
            }
        }

        return hosts;
    }

    /// <summary>The host that containerd can be sent on to; null if hosts.toml has none for that, or none with the same settings.</summary>
    public UpstreamHost? FindReferred(string registry, bool isForTag)
    {
        var hosts = Read(registry).Hosts;
        if (hosts.FirstOrDefault(host => host.Url == $"http://{_agent}{Referrals.Path}") is not { } referral
            || RegistryHost.FindReferred(hosts, _agent) is not { } next || !referral.HasSettingsOf(next))
        {
            return null;
        }

        // A mirror that only serves digests comes first for them, and containerd finds it by itself.
        if (hosts.TakeWhile(host => host != next).Any(host => Serves(host, isForTag) && !IsAgent(host, registry)))
        {
            return null;
        }

        // Only the containerd of k3s and RKE2 applies a rewrite, so the URL of such a host is not certain.
        return next.Rewrites.Count == 0 ? UpstreamHost.Of(next, registry).AsSecured() : null;
    }

    private static bool Serves(RegistryHost host, bool isForTag) => isForTag ? host.Resolves : host.Pulls;

    private bool IsAgent(RegistryHost host, string registry) =>
        Uri.TryCreate(host.Endpoint(registry), UriKind.Absolute, out var url) && url.Authority == _agent;

    private HostsInForce Read(string registry)
    {
        var release = ReleaseNumber.TryParse(containerd?.State.Version?.Version, out var known) ? known : s_newest;
        try
        {
            return HostsInForce.Find(options.HostsDirectory is { } directory ? [directory] : [], registry, release, path => HostsFolder.Read(HostRoot.Own, path));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            // The hosts keeper says what is wrong with the file.
            return HostsInForce.Find([], registry, release, _ => null);
        }
    }
}
