using System.Net;
using k8s;
using k8s.Autorest;

namespace Peili.Kubernetes.Rest;

/// <summary>KubernetesClient's client, opened for requests whose answers are read into records of our own.</summary>
internal sealed class PackageClient(KubernetesClientConfiguration configuration, params DelegatingHandler[] handlers)
    : k8s.Kubernetes(configuration, handlers)
{
    private readonly string? _serverName = string.IsNullOrWhiteSpace(configuration.TlsServerName) ? null : configuration.TlsServerName;

    /// <summary>Authenticates and sends a request, and returns when the headers have arrived.</summary>
    /// <exception cref="HttpOperationException">The status is no success.</exception>
    public Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        SendRequestRaw("", request, cancellationToken);

    /// <summary>
    /// The same for a request that expects 101. The package's own WebSockets bypass its handler, and with it proxies and our trust.
    /// </summary>
    /// <exception cref="HttpOperationException">The server did not switch protocols.</exception>
    public async Task<HttpResponseMessage> UpgradeAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        await (Credentials?.ProcessHttpRequestAsync(request, cancellationToken) ?? Task.CompletedTask);
        request.Headers.Host = _serverName;
        var response = await HttpClient.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (response.StatusCode == HttpStatusCode.SwitchingProtocols)
        {
            return response;
        }

        using (response)
        {
            var body = response.IsSuccessStatusCode
                ? "it opened no WebSocket"
                : await response.Content.ReadAsStringAsync(cancellationToken);
            throw new HttpOperationException(body) { Response = new HttpResponseMessageWrapper(response, body) };
        }
    }
}
