using System.Net;

namespace Peili.Shared;

/// <summary>
/// The HTTP proxies that a Go program such as containerd takes from its environment. Assign it to <see cref="SocketsHttpHandler.Proxy"/> to send requests the way
/// containerd does. .NET's own reading of <c>NO_PROXY</c> differs: it has no networks and no ports.
/// </summary>
public sealed class ProxySettings : IWebProxy
{
    private static readonly string[] s_schemes = ["http", "https", "socks5", "socks5h"];

    private readonly ProxyBypass _bypass;

    private ProxySettings(string? http, string? https, string? bypass)
    {
        (Http, HttpCredentials) = Parse(http);
        (Https, HttpsCredentials) = Parse(https);
        _bypass = new ProxyBypass(bypass ?? string.Empty);
        Credentials = new ProxyCredentials(this);
    }

    /// <summary>No proxy for any request.</summary>
    public static ProxySettings None { get; } = new(null, null, null);

    /// <summary>The proxy for <c>http://</c> URLs, without its credentials; null for none.</summary>
    public Uri? Http { get; }

    /// <summary>The proxy for <c>https://</c> URLs, without its credentials; null for none.</summary>
    public Uri? Https { get; }

    /// <summary>Whether any request goes through a proxy.</summary>
    public bool IsEmpty => Http is null && Https is null;

    /// <inheritdoc/>
    public ICredentials? Credentials { get; set; }

    private NetworkCredential? HttpCredentials { get; }

    private NetworkCredential? HttpsCredentials { get; }

    /// <summary>Reads <c>HTTP_PROXY</c>, <c>HTTPS_PROXY</c> and <c>NO_PROXY</c>, or their lower-case names where those are unset or empty.</summary>
    public static ProxySettings FromEnvironment(IReadOnlyDictionary<string, string> environment) =>
        new(Find(environment, "HTTP_PROXY"), Find(environment, "HTTPS_PROXY"), Find(environment, "NO_PROXY"));

    /// <inheritdoc/>
    public Uri? GetProxy(Uri destination) =>
        _bypass.Matches(destination) ? null : destination.Scheme is "https" or "wss" ? Https : Http;

    /// <inheritdoc/>
    public bool IsBypassed(Uri host) => GetProxy(host) is null;

    private static string? Find(IReadOnlyDictionary<string, string> environment, string name) =>
        environment.GetValueOrDefault(name) is { Length: > 0 } upper ? upper : environment.GetValueOrDefault(name.ToLowerInvariant());

    /// <summary>A proxy without a scheme is an HTTP proxy. What is no URL even then is ignored, as Go does.</summary>
    private static (Uri? Address, NetworkCredential? Credentials) Parse(string? text)
    {
        // Go ends the credentials at the last @, and .NET at the first.
        if (text?.LastIndexOf('@') is > 0 and var end)
        {
            text = text[..end].Replace("@", "%40", StringComparison.Ordinal) + text[end..];
        }

        if (string.IsNullOrEmpty(text)
            || (!IsProxy(text, out var address) && !IsProxy($"http://{text}", out address)))
        {
            return (null, null);
        }

        var user = address.UserInfo.Split(':', 2);
        var credentials = address.UserInfo.Length == 0 ? null
            : new NetworkCredential(Uri.UnescapeDataString(user[0]), user.Length > 1 ? Uri.UnescapeDataString(user[1]) : string.Empty);

        // .NET has one scheme for both; it leaves names to the proxy in any case.
        var scheme = address.Scheme == "socks5h" ? "socks5" : address.Scheme;
        return (new UriBuilder(scheme, address.Host, address.Port < 0 ? 1080 : address.Port).Uri, credentials);
    }

    private static bool IsProxy(string text, out Uri address) =>
        Uri.TryCreate(text, UriKind.Absolute, out address!) && s_schemes.Contains(address.Scheme) && address.Host.Length > 0;

    /// <summary>The credentials of each proxy. Go has only Basic for HTTP, and .NET would prefer the other schemes.</summary>
    private sealed class ProxyCredentials(ProxySettings settings) : ICredentials
    {
        public NetworkCredential? GetCredential(Uri uri, string authType) =>
            authType.ToUpperInvariant() is "NEGOTIATE" or "NTLM" or "DIGEST" ? null : Find(uri);

        private NetworkCredential? Find(Uri uri) =>
            settings.Https is { } https && IsSame(uri, https) && settings.HttpsCredentials is { } credentials ? credentials
            : settings.Http is { } http && IsSame(uri, http) ? settings.HttpCredentials
            : null;

        private static bool IsSame(Uri one, Uri other) => one.Host == other.Host && one.Port == other.Port;
    }
}
