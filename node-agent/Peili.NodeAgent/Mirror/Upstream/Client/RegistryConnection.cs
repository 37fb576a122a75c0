using System.Net.Http.Headers;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>The connections to one host of a registry, and to its token service. They hold no credentials of a pull. Thread-safe.</summary>
internal sealed class RegistryConnection : IDisposable
{
    private const long Never = long.MinValue;

    private static readonly string s_userAgent = $"peili-agent/{AgentVersion.Current}";

    private readonly RegistryHost _settings;
    private readonly ReadClientSettings _readClient;
    private readonly TimeProvider _time;
    private readonly HttpMessageInvoker _http;
    private long _progressAt = Never;
    private volatile bool _sawUnknownCa;

    /// <exception cref="IOException">A file that hosts.toml names cannot be read.</exception>
    public RegistryConnection(RegistryHost settings, RegistryHandlerFactory createHandler, ReadClientSettings readClient, TimeProvider time)
    {
        _settings = settings;
        _readClient = readClient;
        _time = time;
        _http = new HttpMessageInvoker(createHandler(settings, this));
    }

    /// <summary>
    /// True to begin the User-Agent as containerd does. That is for requests whose failure can count as an outage, so that a filter
    /// for other clients causes none. An ordinary request names the agent first, so that a registry's log tells the two apart.
    /// </summary>
    public bool NamesContainerdFirst { get; init; }

    /// <summary>True if a certificate was rejected only because its CA is unknown here.</summary>
    public bool SawUnknownCa => _sawUnknownCa;

    /// <summary>The time since the last connect, handshake or response; null if the host was never reached.</summary>
    public TimeSpan? SinceProgress
    {
        get
        {
            var progressAt = Volatile.Read(ref _progressAt);
            return progressAt == Never ? null : _time.GetElapsedTime(progressAt);
        }
    }

    public void RecordProgress() => Volatile.Write(ref _progressAt, _time.GetTimestamp());

    public void RecordHandshake(CertificateTrust trust)
    {
        RecordProgress();
        if (trust == CertificateTrust.UnknownAuthority)
        {
            _sawUnknownCa = true;
        }
    }

    /// <summary>Returns true if a request to this URL may carry a password, or the credentials in the headers of hosts.toml.</summary>
    public bool MayCarrySecrets(Uri url) => RegistryTrust.IsVerified(url, _settings);

    /// <summary>Adds the headers of hosts.toml, and a login.</summary>
    /// <param name="request">The request.</param>
    /// <param name="isOwnHost">False after a redirect to another host, which gets none of the headers of hosts.toml.</param>
    /// <param name="authorization">The login; null for none.</param>
    public void AddHeaders(HttpRequestMessage request, bool isOwnHost, AuthenticationHeaderValue? authorization)
    {
        var mayCarrySecrets = MayCarrySecrets(request.RequestUri!);
        foreach (var (name, values) in _settings.Headers)
        {
            if (isOwnHost && (mayCarrySecrets || !RegistryHost.IsCredential(name)))
            {
                request.Headers.TryAddWithoutValidation(name, values);
            }
        }

        if (authorization is not null)
        {
            request.Headers.Authorization = authorization;
        }
    }

    /// <summary>Sends a request; redirects are the caller's.</summary>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var client = _readClient();
        foreach (var (name, value) in client.Headers.Where(header => !RegistryHost.IsCredential(header.Key)))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        if (!request.Headers.Contains("User-Agent"))
        {
            request.Headers.TryAddWithoutValidation("User-Agent", UserAgentOf(client));
        }

        var response = await _http.SendAsync(request, cancellationToken);
        RecordProgress();
        return response;
    }

    public void Dispose() => _http.Dispose();

    private string UserAgentOf(ClientSettings client)
    {
        if (client.Version is null)
        {
            return s_userAgent;
        }

        return NamesContainerdFirst ? $"containerd/{client.Version} {s_userAgent}" : $"{s_userAgent} containerd/{client.Version}";
    }
}
