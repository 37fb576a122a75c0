using System.Collections.Concurrent;
using System.Net.Http.Headers;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>The logins of one pull, so that the check of its manifest needs none. No other pull uses them. Thread-safe.</summary>
internal sealed class LoginSession
{
    private readonly ConcurrentDictionary<(string Host, string Origin), AuthenticationHeaderValue> _headers = new();

    /// <summary>Returns the <c>Authorization</c> header for a URL that a request to a host has reached; null if there is none.</summary>
    public AuthenticationHeaderValue? Find(UpstreamHost host, Uri url) => _headers.GetValueOrDefault(KeyOf(host, url));

    public void Set(UpstreamHost host, Uri url, AuthenticationHeaderValue header) => _headers[KeyOf(host, url)] = header;

    private static (string, string) KeyOf(UpstreamHost host, Uri url) => (host.Url, url.GetLeftPart(UriPartial.Authority));
}
