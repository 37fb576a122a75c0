using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>Finds the hosts that containerd asks for a registry's images after the agent, from containerd's own files.</summary>
/// <param name="options">Says where they are.</param>
/// <param name="containerd">Says which release reads them; null for one that reads everything.</param>
internal sealed class UpstreamRoutes(AgentOptions options, ImageStoreWatcher? containerd = null)
{
    private static readonly ReleaseNumber s_newest = HostsBehavior.RepresentativeReleases[^1];

    private readonly Uri _agent = HostsTarget.AgentUrl(options.RegistryAddress);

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
        var plainPorts = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var inForce = Read(registry).Hosts;
        var isCertain = inForce.Any(host => IsAgent(host, registry));
        foreach (var host in inForce.Where(host => Serves(host, isForTag)).Select(host => UpstreamHost.Of(host, registry, isCertain)))
        {
            if (!Uri.TryCreate(host.Url, UriKind.Absolute, out var url) || (!IsAgent(url) && MayAnswer(url)))
            {
                hosts.Add(host);
            }
        }

        return hosts;

        bool MayAnswer(Uri url)
        {
            var port = $"{url.Host}:{url.Port}";
            if (url.Scheme == Uri.UriSchemeHttp)
            {
                plainPorts.Add(port);
            }

            return url.Scheme == Uri.UriSchemeHttp || !plainPorts.Contains(port);
        }
    }

    private static bool Serves(RegistryHost host, bool isForTag) => isForTag ? host.Resolves : host.Pulls;

    private bool IsAgent(RegistryHost host, string registry) =>
        Uri.TryCreate(host.Endpoint(registry), UriKind.Absolute, out var url) && IsAgent(url);

    /// <summary>A stopped agent leaves port 0 in its entries, which stays until the next agent has written the files.</summary>
    private bool IsAgent(Uri url) => (url.Host == _agent.Host && url.Port == _agent.Port) || url.Port == 0;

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
