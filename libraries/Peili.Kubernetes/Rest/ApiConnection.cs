using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using k8s.Authentication;
using k8s.Exceptions;
using k8s.Models;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubernetes.Rest;

/// <summary>
/// Sends requests as the configuration says. A refused credential is renewed once, and an answer is read here, within the bounds of time and length. KubernetesClient's own
/// connection is not used: docs/design/operator.md says why.
/// </summary>
internal sealed class ApiConnection : IDisposable
{
    private readonly ClusterConfiguration _configuration;
    private readonly ApiClientOptions _options;
    private readonly Uri _server;
    private readonly ServiceClientCredentials? _credentials;
    private readonly HttpMessageHandler? _given;
    private readonly Lock _lock = new();
    private (HttpMessageInvoker Connections, X509Certificate2? Certificate) _current;

    /// <param name="configuration">Where to and as whom.</param>
    /// <param name="options">Bounds.</param>
    /// <param name="handler">What answers in the network's stead; null for the network.</param>
    /// <exception cref="KubeConfigException">The certificate authority cannot be read.</exception>
    public ApiConnection(ClusterConfiguration configuration, ApiClientOptions options, HttpMessageHandler? handler)
    {
        (_configuration, _options, _given) = (configuration, options, handler);
        _server = new Uri(configuration.Host.TrimEnd('/') + "/");
        _credentials = k8s.Kubernetes.CreateCredentials(configuration);
        _current = (Connect(null), null);
    }

    /// <summary>Sends a request and returns its answer as soon as its headers are there. The caller disposes it.</summary>
    /// <exception cref="ApiException">The server refused, or there was no answer.</exception>
    public async Task<HttpResponseMessage> SendAsync(ApiRequest request, CallDeadline deadline)
    {
        var credential = await AuthenticateAsync(null, deadline);
        var answer = await SendAsync(request, credential, deadline.Token);
        if (answer.StatusCode == HttpStatusCode.Unauthorized && credential is not null)
        {
            var another = await AuthenticateAsync(credential, deadline);
            if (!ReferenceEquals(another, credential))
            {
                answer.Dispose();
                answer = await SendAsync(request, another, deadline.Token);
            }
        }

        if (answer.IsSuccessStatusCode)
        {
            return answer;
        }

        using (answer)
        {
            throw await RefusalAsync(answer, deadline.Token);
        }
    }

    /// <summary>Reads an answer, whole, within the bound.</summary>
    /// <exception cref="ApiException">It is too long, or ended early.</exception>
    public async Task<ReadOnlyMemory<byte>> ReadAsync(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        var bound = _options.MaxAnswerBytes;
        if (answer.Content.Headers.ContentLength > bound)
        {
            throw TooLong();
        }

        try
        {
            using var body = new MemoryStream((int)(answer.Content.Headers.ContentLength ?? 0));
            await using var stream = await answer.Content.ReadAsStreamAsync(cancellationToken);
            var buffer = new byte[16 * 1024];
            for (int length; (length = await stream.ReadAsync(buffer, cancellationToken)) > 0;)
            {
                body.Write(buffer, 0, length);
                if (body.Length > bound)
                {
                    throw TooLong();
                }
            }

            return body.GetBuffer().AsMemory(0, (int)body.Length);
        }
        catch (Exception exception) when (exception is IOException or HttpRequestException)
        {
            throw new ApiException($"the API server's answer ended early: {exception.Message}", exception);
        }

        ApiException TooLong() => new($"the API server's answer is longer than {bound} bytes");
    }

    public void Dispose() => _current.Connections.Dispose();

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
        using var message = request.ToMessage(_server);
        message.Headers.TryAddWithoutValidation("User-Agent", _options.UserAgent);

        // The handler asks for, and checks, the certificate of this name; SslOptions.TargetHost it ignores.
        message.Headers.Host = _configuration.TlsServerName;
        if (credential is not null)
        {
            message.Headers.Authorization = credential.Authorization;
        }
        else if (_credentials is not null)
        {
            await _credentials.ProcessHttpRequestAsync(message, cancellationToken);
        }

        Impersonate(message);
        HttpStatusCode? code = null;
        try
        {
            var answer = await ConnectionsFor(credential?.Certificate).SendAsync(message, cancellationToken);
            code = answer.StatusCode;
            return answer;
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException)
        {
            // The handler lets the socket's own exception through where a connection breaks the moment it is made.
            var reason = exception.InnerException is AuthenticationException or IOException or KubeConfigException ? exception.InnerException.Message : exception.Message;
            throw new ApiException($"no answer from {_server}: {reason}", exception);
        }
        finally
        {
            _options.Answered?.Invoke(message.Method, code);
        }
    }

    private void Impersonate(HttpRequestMessage message)
    {
        if (_configuration.Impersonation is not { } impersonation)
        {
            return;
        }

        message.Headers.TryAddWithoutValidation("Impersonate-User", impersonation.User);
        if (impersonation.Uid is { } uid)
        {
            message.Headers.TryAddWithoutValidation("Impersonate-Uid", uid);
        }

        foreach (var group in impersonation.Groups)
        {
            message.Headers.TryAddWithoutValidation("Impersonate-Group", group);
        }

        foreach (var (name, values) in impersonation.Extra)
        {
            message.Headers.TryAddWithoutValidation($"Impersonate-Extra-{Uri.EscapeDataString(name)}", values);
        }
    }

    // A connection is its certificate's: another certificate takes other connections. The former ones are left alone: somebody may be about to send on one, and
    // they are closed when nobody needs them.
    private HttpMessageInvoker ConnectionsFor(X509Certificate2? certificate)
    {
        lock (_lock)
        {
            if (!ReferenceEquals(_current.Certificate, certificate))
            {
                _current = (Connect(certificate), certificate);
            }

            return _current.Connections;
        }
    }

    private HttpMessageInvoker Connect(X509Certificate2? certificate)
    {
        if (_given is not null)
        {
            return new HttpMessageInvoker(_given, disposeHandler: false);
        }

        var handler = _configuration.CreateHandler(certificate);
        handler.UseCookies = false;
        handler.AllowAutoRedirect = false;
        handler.AutomaticDecompression = DecompressionMethods.GZip;
        handler.ActivityHeadersPropagator = null;
        handler.ConnectTimeout = _options.ConnectTimeout;
        handler.EnableMultipleHttp2Connections = true;

        // A connection that the network forgot about must not look like one on which nothing happens.
        handler.KeepAlivePingDelay = _options.MaxSilence * 2 / 3;
        handler.KeepAlivePingTimeout = _options.MaxSilence / 3;
        handler.KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests;
        return new HttpMessageInvoker(handler);
    }

    private async Task<ApiException> RefusalAsync(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        var body = await ReadAsync(answer, cancellationToken);
        var retryAfter = answer.Headers.RetryAfter?.Delta;
        try
        {
            // Servers give no reason with their own failures, and many webhooks none with a refusal.
            if (JsonSerializer.Deserialize(body.Span, ModelJson.Default.V1Status) is { } status && (status.Reason ?? status.Message) is not null)
            {
                return new ApiException(status, answer.StatusCode, retryAfter);
            }
        }
        catch (JsonException)
        {
            // A proxy, or a path that the server does not know, answers in plain text.
        }

        var text = System.Text.Encoding.UTF8.GetString(body.Span[..Math.Min(body.Length, 200)]).Trim();
        var said = new V1Status { Code = (int)answer.StatusCode, Message = $"the API server answered {(int)answer.StatusCode}: {text}" };
        return new ApiException(said, answer.StatusCode, retryAfter);
    }
}
