using System.Text.RegularExpressions;
using Peili.NodeAgent.Common.Protocol;
using HostsDirectory = Peili.Containerd.Hosts.HostsDirectory;
using RegistryHost = Peili.Containerd.Hosts.RegistryHost;

namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>A host that containerd asks for a registry's images after the agent.</summary>
/// <param name="Url">Base URL of its pull API; no trailing slash.</param>
/// <param name="IsRegistry">Whether it is the registry itself, which is not told whose images are meant.</param>
internal sealed record UpstreamHost(string Url, bool IsRegistry)
{
    /// <summary>What hosts.toml says of it.</summary>
    public RegistryHost Settings { get; private init; } = new(string.Empty);

    /// <summary>The headers that containerd keeps when it is redirected to this host: all but credentials.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> ForwardedHeaders =>
        Settings.Headers.Where(header => !RegistryHost.IsCredential(header.Key)).ToDictionary(StringComparer.Ordinal);

    /// <summary>True if hosts.toml has credentials in this host's headers.</summary>
    public bool HasCredentials => Settings.Headers.Keys.Any(RegistryHost.IsCredential);

    /// <summary>
    /// True if this host's answer is about a request's own credentials and repository. Headers and client certificates may be the node's
    /// credentials, and the URL after a rewrite is uncertain.
    /// </summary>
    public bool CanProveAccess => Settings is { Headers.Count: 0, Clients.Count: 0, Rewrites.Count: 0 };

    /// <summary>True if the hosts file that the agent has read is the one that containerd reads.</summary>
    public bool IsCertain { get; private init; }

    /// <summary>A host of a hosts.toml.</summary>
    public static UpstreamHost Of(RegistryHost host, string registry, bool isCertain)
    {
        // Without a hosts.toml for it, containerd tries unverified HTTPS first at a registry on loopback.
        var isLocal = host.Url.Length == 0 && HostsDirectory.IsLoopback(registry) && !registry.EndsWith(":80", StringComparison.Ordinal);
        return new UpstreamHost(host.Endpoint(registry), host.Is(registry))
        {
            Settings = isLocal ? host with { SkipVerify = true } : host,
            IsCertain = isCertain,
        };
    }

    /// <summary>This host as containerd tries it first: by HTTPS if it has TLS settings, even if its URL begins with http.</summary>
    public UpstreamHost AsSecured() =>
        Settings.IsSecured && Uri.TryCreate(Url, UriKind.Absolute, out var url) && url.Scheme == Uri.UriSchemeHttp && url.Port != 80
            ? this with { Url = $"https{Url["http".Length..]}" }
            : this;

    /// <summary>URL of a manifest or blob, as containerd asks this host for it.</summary>
    /// <param name="path">Repository, kind, and tag or digest; null for the base of the API.</param>
    /// <param name="registry">The registry as image names have it.</param>
    public string UrlOf(RegistryPath? path, string registry) => path is null ? $"{Url}/"
        : Url + (path with { Repository = RepositoryOf(path) }).ToString()["/v2".Length..]
            + (IsRegistry ? string.Empty : $"?ns={Uri.EscapeDataString(registry)}");

    /// <summary>The repository at this host: k3s and RKE2 apply the first <c>rewrite</c> that changes the name.</summary>
    public string RepositoryOf(RegistryPath path) => Settings.Rewrites
        .Select(rewrite => Rewrite(path.Repository, rewrite.Key, rewrite.Value))
        .FirstOrDefault(name => name != path.Repository, path.Repository);

    private static string Rewrite(string repository, string pattern, string replacement)
    {
        try
        {
            var named = pattern.Replace("(?P<", "(?<", StringComparison.Ordinal);

            // Like Go's engine, this one takes linear time, and refuses lookarounds.
            return Regex.Replace(repository, named, replacement, RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);
        }
        catch (Exception exception) when (exception is ArgumentException or NotSupportedException)
        {
            // k3s skips an invalid pattern too.
            return repository;
        }
    }
}
