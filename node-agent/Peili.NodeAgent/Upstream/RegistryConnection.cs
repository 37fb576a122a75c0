using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Peili.AgentApi.Security;
using Peili.Containerd.Cri;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Upstream;

/// <summary>Connections to one host of a registry, with what hosts.toml says of it. Certificates are verified: the answer counts.</summary>
internal sealed class RegistryConnection : IDisposable
{
    private static readonly string[] s_tokenNames = ["token", "access_token"];
    private const int MaxToken = 64 * 1024;

    private readonly RegistryHost _settings;
    private readonly X509Certificate2Collection _authorities = [];
    private readonly HttpMessageInvoker _http;

    /// <param name="settings">The host in hosts.toml.</param>
    /// <param name="proxy">containerd's proxies; null for none.</param>
    /// <exception cref="IOException">A file that hosts.toml names cannot be read.</exception>
    public RegistryConnection(RegistryHost settings, IWebProxy? proxy)
    {
        _settings = settings;
        foreach (var file in settings.Authorities)
        {
            _authorities.ImportFromPemFile(file);
        }

        var handler = new SocketsHttpHandler
        {
            Proxy = proxy,
            UseProxy = proxy is not null,
            ConnectCallback = DualStack.ConnectAsync,
            AllowAutoRedirect = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
            MaxResponseHeadersLength = 32,
        };
        handler.SslOptions.RemoteCertificateValidationCallback = IsTrusted;
        handler.SslOptions.ClientCertificates =
        [
            .. settings.Clients.Select(client =>
                KeyPair.FromPem(File.ReadAllText(client.Certificate), File.ReadAllText(client.Key ?? client.Certificate))),
        ];
        _http = new HttpMessageInvoker(handler);
    }

    /// <summary>True if a certificate was rejected only because its CA is unknown here.</summary>
    public bool SawUnknownCa { get; private set; }

    /// <summary>Adds the headers of hosts.toml, and a token.</summary>
    /// <param name="request">The request.</param>
    /// <param name="isOwnHost">False after a redirect to another host, which gets none of these headers.</param>
    /// <param name="token">The token; null for none.</param>
    public void AddHeaders(HttpRequestMessage request, bool isOwnHost, string? token)
    {
        foreach (var (name, values) in _settings.Headers.Where(_ => isOwnHost))
        {
            request.Headers.TryAddWithoutValidation(name, values);
        }

        if (token is not null)
        {
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        }
    }

    /// <summary>Sends a request; redirects are the caller's.</summary>
    public Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) => _http.SendAsync(request, cancellationToken);

    /// <summary>Requests a token for a client without credentials.</summary>
    public async Task<HttpResponseMessage> RequestTokenAsync(BearerChallenge challenge, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, challenge.TokenUrl);
        return await _http.SendAsync(request, cancellationToken);
    }

    /// <summary>Requests a token as containerd does: by a password, or by an identity token, which only a POST can carry.</summary>
    public async Task<HttpResponseMessage> RequestTokenAsync(
        BearerChallenge challenge, PullCredentials credentials, CancellationToken cancellationToken)
    {
        if (!credentials.HasSecret)
        {
            return await RequestTokenAsync(challenge, cancellationToken);
        }

        using var request = new HttpRequestMessage(HttpMethod.Get, challenge.TokenUrl);
        if (credentials.UserName.Length > 0)
        {
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", credentials.ToBasic());
            return await _http.SendAsync(request, cancellationToken);
        }

        request.Method = HttpMethod.Post;
        request.RequestUri = challenge.Realm;
        request.Content = new FormUrlEncodedContent(new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["grant_type"] = "refresh_token",
            ["refresh_token"] = credentials.Secret,
            ["client_id"] = "containerd-client",
            ["service"] = challenge.Service,
            ["scope"] = challenge.Scope,
        });
        return await _http.SendAsync(request, cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>Reads the token of a response; null if it has none.</summary>
    public static async Task<string?> ReadTokenAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var body = new byte[MaxToken];
        await using var stream = await response.Content.ReadAsStreamAsync(cancellationToken);
        var length = await stream.ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false, cancellationToken);
        try
        {
            using var document = JsonDocument.Parse(body.AsMemory(0, length));
            return s_tokenNames
                .Select(name => document.RootElement.ValueKind == JsonValueKind.Object && document.RootElement.TryGetProperty(name, out var token) && token.ValueKind == JsonValueKind.String ? token.GetString() : null)
                .FirstOrDefault(token => !string.IsNullOrEmpty(token));
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Trusts the system's authorities and those of hosts.toml, as containerd does.</summary>
    private bool IsTrusted(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None || _settings.SkipVerify == true)
        {
            return true;
        }

        if (errors != SslPolicyErrors.RemoteCertificateChainErrors || certificate is not X509Certificate2 server || chain is null)
        {
            return false;
        }

        using var own = new X509Chain();
        own.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        own.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        own.ChainPolicy.CustomTrustStore.AddRange(_authorities);
        own.ChainPolicy.ExtraStore.AddRange(chain.ChainElements.Select(element => element.Certificate).ToArray());
        var system = SystemAuthorities.Read();
        try
        {
            own.ChainPolicy.CustomTrustStore.AddRange(system);
            var isTrusted = own.Build(server);
            SawUnknownCa |= !isTrusted && !own.ChainStatus.Any(status => status.Status.HasFlag(X509ChainStatusFlags.NotTimeValid));
            return isTrusted;
        }
        finally
        {
            // Some megabytes that the garbage collector does not know of.
            foreach (var authority in system)
            {
                authority.Dispose();
            }
        }
    }
}
