using System.Net;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// Where a registry may send the agent. The agent reaches services that pods do not, such as a cloud's metadata, and these speak plain HTTP or have no names:
/// so a registry names other hosts by HTTPS and by name only.
/// </summary>
internal static class RegistryTrust
{
    /// <summary>Whether a registry's redirect is followed, without any credentials.</summary>
    /// <param name="from">The URL that answered.</param>
    /// <param name="to">The URL it names.</param>
    public static bool MayRedirect(Uri from, Uri to) => IsSameOrigin(from, to) || IsNamed(to);

    /// <summary>Whether a token is fetched there, which the registry gets to see: from the registry itself, or from a host of its domain (auth.docker.io for registry-1.docker.io).</summary>
    /// <param name="registry">The URL that asks for a token.</param>
    /// <param name="realm">The URL it names.</param>
    public static bool MayIssueTokens(Uri registry, Uri realm) =>
        IsSameOrigin(registry, realm) || (IsNamed(realm) && IsNamed(registry) && SharesDomain(registry.IdnHost, realm.IdnHost));

    /// <summary>Returns true if the server of a URL has to prove its name. Only such a server gets a secret from the agent.</summary>
    public static bool IsVerified(Uri url, RegistryHost settings) => url.Scheme == Uri.UriSchemeHttps && settings.SkipVerify != true;

    /// <summary>Returns true if two URLs have the same scheme, host and port.</summary>
    public static bool IsSameOrigin(Uri one, Uri other) =>
        one.Scheme == other.Scheme && string.Equals(one.Authority, other.Authority, StringComparison.OrdinalIgnoreCase);

    private static bool IsNamed(Uri url) => url.Scheme == Uri.UriSchemeHttps && url.HostNameType == UriHostNameType.Dns && url.IdnHost.Contains('.', StringComparison.Ordinal) && !IPAddress.TryParse(url.IdnHost, out _);

    private static bool SharesDomain(string registry, string realm)
    {
        var domain = registry[(registry.IndexOf('.', StringComparison.Ordinal) + 1)..];
        return domain.Contains('.', StringComparison.Ordinal)
            && (realm.Equals(domain, StringComparison.OrdinalIgnoreCase) || realm.EndsWith($".{domain}", StringComparison.OrdinalIgnoreCase));
    }
}
