using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using k8s.Autorest;
using k8s.Exceptions;
using k8s.Models;
using Peili.Kubernetes.Configuration;
using Peili.Shared;

namespace Peili.Kubernetes.Rest;

/// <summary>Sends requests through KubernetesClient. Adds proxies, impersonation, and one renewal of a rejected credential.</summary>
internal sealed class ApiConnection : IDisposable
{
    private readonly ClusterConfiguration _configuration;
    private readonly ApiClientOptions _options;
    private readonly DelegatingHandler[] _handlers;
    private readonly Lock _lock = new();
    private (PackageClient Client, SslStreamCertificateContext? Certificate) _current;

    /// <exception cref="KubeConfigException">The certificate authority cannot be read.</exception>
    public ApiConnection(ClusterConfiguration configuration, ApiClientOptions options, DelegatingHandler[] handlers)
    {
        (_configuration, _options, _handlers) = (configuration, options, handlers);
        _current = (Connect(null), null);
    }

    /// <summary>Sends a request and returns when the headers have arrived. The caller disposes the response.</summary>
    /// <exception cref="ApiException">The server rejected it or did not respond.</exception>
    public async Task<HttpResponseMessage> SendAsync(ApiRequest request, CallDeadline deadline)
    {
        try
        {
            return await SendAuthenticatedAsync(request, deadline);
        }
        catch (ApiException exception) when (exception.StatusCode == HttpStatusCode.Forbidden && _options.ConfirmsRefusals)
        {
            if (await IsReadyAsync(deadline))
            {
                throw;
            }

            var status = new V1Status { Message = $"the API server is not ready, and does not accept {request.Method} {request.Path} yet" };
            throw new ApiException(status, HttpStatusCode.ServiceUnavailable, innerException: exception);
        }
    }

    public void Dispose() => _current.Client.Dispose();

    /// <summary>The default roles let every user read /readyz. So a server that forbids it has not loaded its roles yet.</summary>
    private async Task<bool> IsReadyAsync(CallDeadline deadline)
    {
        try
        {
            using var response = await SendAuthenticatedAsync(new ApiRequest(HttpMethod.Get, "readyz"), deadline);
            return true;
        }
        catch (ApiException exception)
        {
            return !exception.IsTransient && exception.StatusCode != HttpStatusCode.Forbidden;
        }
    }

    private async Task<HttpResponseMessage> SendAuthenticatedAsync(ApiRequest request, CallDeadline deadline)
    {
        var credential = await AuthenticateAsync(null, deadline);
        try
        {
            return await SendAsync(request, credential, deadline.Token);
        }
        catch (ApiException exception) when (exception.StatusCode == HttpStatusCode.Unauthorized && credential is not null)
        {
            var renewed = await AuthenticateAsync(credential, deadline);
            if (ReferenceEquals(renewed, credential))
            {
                throw;
            }

            return await SendAsync(request, renewed, deadline.Token);
        }
    }

    /// <summary>Refreshes the token provider outside the deadline. The package then gets the cached credential.</summary>
    private async ValueTask<Credential?> AuthenticateAsync(Credential? rejected, CallDeadline deadline)
    {
        if (_configuration.TokenProvider is not ICredentialSource source)
        {
            return null;
        }

        deadline.Pause();
        var credential = await source.GetAsync(rejected, deadline.Token);
        deadline.Resume();
        return credential;
    }

    private async Task<HttpResponseMessage> SendAsync(ApiRequest request, Credential? credential, CancellationToken cancellationToken)
    {
        var client = ClientFor(credential?.Certificate);
        using var message = request.ToMessage(client.BaseUri);
        _configuration.Impersonation?.AddTo(message.Headers);
        try
        {
            return request.WebSocketProtocol is null
                ? await client.SendAsync(message, cancellationToken)
                : await client.UpgradeAsync(message, cancellationToken);
        }
        catch (HttpOperationException exception)
        {
            throw ApiException.From(exception);
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException)
        {
            // The handler passes on the socket's exception if a connection breaks right after it is made.
            var cause = exception.InnerException is AuthenticationException or IOException
                ? RequestFailures.CauseOf(exception)
                : exception;
            throw new ApiException($"no answer from {client.BaseUri}: {cause.Message}", exception);
        }
    }

    // A renewed certificate needs new connections. The old ones may still be in use, and close when they are idle.
    private PackageClient ClientFor(SslStreamCertificateContext? certificate)
    {
        lock (_lock)
        {
            if (!ReferenceEquals(_current.Certificate, certificate))
            {
                _current = (Connect(certificate), certificate);
            }

            return _current.Client;
        }
    }

    private PackageClient Connect(SslStreamCertificateContext? certificate) => new(
        new ClusterConfiguration(_configuration)
        {
            UserAgent = $"{_options.UserAgent} {_configuration.UserAgent}",
            FirstMessageHandlerSetup = handler => Configure(handler, certificate),
        },
        [new ResponseGuard(_options), .. _handlers]);

    private void Configure(SocketsHttpHandler handler, SslStreamCertificateContext? certificate)
    {
        handler.SslOptions.RemoteCertificateValidationCallback = ServerTrust.CallbackOf(_configuration);
        handler.SslOptions.ClientCertificateContext = certificate ?? _configuration.ClientCertificate;

        // .NET's own reading of NO_PROXY supports neither networks nor ports.
        string[] variables = ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy"];
        handler.Proxy = _configuration.ProxyUrl is { } proxy
            ? new WebProxy(proxy) { Credentials = CredentialsOf(proxy) }
            : ProxySettings.FromEnvironment(variables.ToDictionary(name => name, name => Environment.GetEnvironmentVariable(name) ?? ""));
        handler.UseCookies = false;
        handler.AllowAutoRedirect = false;
        handler.AutomaticDecompression = DecompressionMethods.GZip;
        handler.ActivityHeadersPropagator = null;
        handler.ConnectTimeout = _options.ConnectTimeout;
        handler.KeepAlivePingDelay = _options.MaxSilence * 2 / 3;
        handler.KeepAlivePingTimeout = _options.MaxSilence / 3;
    }

    private static NetworkCredential? CredentialsOf(Uri proxy) => proxy.UserInfo.Split(':', 2) is [{ Length: > 0 } user, .. var password]
        ? new NetworkCredential(Uri.UnescapeDataString(user), Uri.UnescapeDataString(string.Concat(password)))
        : null;
}
