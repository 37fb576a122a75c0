using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Security;

namespace Peili.Bench.Healthy;

/// <summary>
/// A registry like Docker Hub: HTTPS, a token for every pull, and a token service that needs a connection of its own.
/// It serves from memory, because it shares the processors with the nodes.
/// </summary>
internal sealed class TokenRegistry : IAsyncDisposable
{
    /// <summary>The prefix of repositories that need <see cref="Credentials"/>.</summary>
    public const string PrivateRepositories = "private/";

    private const int RegistryPort = 443;
    private const int TokenPort = 8443;
    private const string OwnerToken = "owner";
    private const string AnonymousToken = "anonymous";

    private readonly ConcurrentDictionary<string, (BlobDescriptor Descriptor, byte[] Bytes)> _content = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, IConnectionLifetimeNotificationFeature> _connections = new(StringComparer.Ordinal);
    private readonly string _host;
    private readonly X509Certificate2 _certificate;
    private readonly Socket[] _listeners;
    private readonly WebApplication _server;
    private long _sentBytes;

    /// <summary>Binds the ports on a machine, with a certificate for the machine's name.</summary>
    public TokenRegistry(Machine machine, CertificateAuthority authority)
    {
        _host = machine.Name;
        var (certificate, key) = authority.Issue(identity: null, host: _host);
        _certificate = X509Certificate2.CreateFromPem(certificate, key);
        _listeners = [machine.Listen(new(machine.Address, RegistryPort)), machine.Listen(new(machine.Address, TokenPort))];
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(Listen);
        _server = builder.Build();
        _server.Run(AnswerAsync);
    }

    public static NetworkCredential Credentials { get; } = new("user", "secret");

    /// <summary>The delay of each request. A new connection waits twice as long, for the handshakes of TCP and TLS.</summary>
    public TimeSpan RoundTrip { get; set; }

    /// <summary>While this is true, every request gets 503.</summary>
    public bool IsDown { get; set; }

    /// <summary>The bytes of all manifests and blobs that it has begun to send.</summary>
    public long SentBytes => Interlocked.Read(ref _sentBytes);

    public Task StartAsync(CancellationToken cancellationToken) => _server.StartAsync(cancellationToken);

    public async Task<PushedImage> PushAsync(BuiltImage image, string repository, string tag, CancellationToken cancellationToken)
    {
        foreach (var blob in image.AllBlobs())
        {
            var bytes = await File.ReadAllBytesAsync(image.PathOf(blob), cancellationToken);
            _content[$"/v2/{repository}/blobs/{blob.Digest}"] = (blob, bytes);
            _content[$"/v2/{repository}/manifests/{blob.Digest}"] = (blob, bytes);
        }

        _content[$"/v2/{repository}/manifests/{tag}"] = _content[$"/v2/{repository}/manifests/{image.Root.Digest}"];
        return new PushedImage(image, _host, repository, tag);
    }

    /// <summary>Closes all connections gracefully, as a registry does after some idle minutes.</summary>
    public void CloseConnections()
    {
        foreach (var connection in _connections.Values)
        {
            connection.RequestClose();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Array.ForEach(_listeners, listener => listener.Dispose());
        _certificate.Dispose();
    }

    private static async Task IssueTokenAsync(HttpContext context)
    {
        var login = await ReadLoginAsync(context.Request);
        if (login is not null && login != $"{Credentials.UserName}:{Credentials.Password}")
        {
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return;
        }

        var token = login is null ? AnonymousToken : OwnerToken;
        var body = $$"""{"token":"{{token}}","access_token":"{{token}}","expires_in":300}""";
        context.Response.ContentType = "application/json";
        context.Response.ContentLength = body.Length;
        await context.Response.WriteAsync(body, context.RequestAborted);
    }

    /// <summary>Returns user:password from an OAuth form or from basic authentication; null for an anonymous request.</summary>
    private static async Task<string?> ReadLoginAsync(HttpRequest request)
    {
        if (request.HasFormContentType)
        {
            var form = await request.ReadFormAsync(request.HttpContext.RequestAborted);
            return $"{form["username"]}:{form["password"]}";
        }

        return request.Headers.Authorization.ToString().Split(' ') is ["Basic", var encoded]
            ? Encoding.UTF8.GetString(Convert.FromBase64String(encoded))
            : null;
    }

    private void Listen(KestrelServerOptions kestrel)
    {
        foreach (var socket in _listeners)
        {
            kestrel.ListenHandle((ulong)socket.Handle, listener =>
            {
                listener.Protocols = HttpProtocols.Http1;
                listener.Use(next => connection => AcceptAsync(connection, next));
                listener.UseHttps(_certificate);
            });
        }
    }

    private async Task AcceptAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        // Kestrel disables Nagle's algorithm only behind the listeners that it binds itself.
        connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket.NoDelay = true;
        await Task.Delay(2 * RoundTrip, CancellationToken.None);
        _connections[connection.ConnectionId] = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();
        try
        {
            await next(connection);
        }
        finally
        {
            _connections.TryRemove(connection.ConnectionId, out _);
        }
    }

    private async Task AnswerAsync(HttpContext context)
    {
        await Task.Delay(RoundTrip, context.RequestAborted);
        if (IsDown)
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return;
        }

        await (context.Connection.LocalPort == TokenPort ? IssueTokenAsync(context) : ServeAsync(context));
    }

    private async Task ServeAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        var path = request.Path.Value ?? "";
        if (FindChallenge(path, request.Headers.Authorization.ToString()) is { } challenge)
        {
            response.StatusCode = StatusCodes.Status401Unauthorized;
            response.Headers.WWWAuthenticate = challenge;
            return;
        }

        if (!_content.TryGetValue(path, out var content))
        {
            response.StatusCode = path == "/v2/" ? StatusCodes.Status200OK : StatusCodes.Status404NotFound;
            return;
        }

        response.ContentType = content.Descriptor.MediaType;
        response.ContentLength = content.Bytes.Length;
        response.Headers["Docker-Content-Digest"] = content.Descriptor.Digest;
        if (!HttpMethods.IsHead(request.Method))
        {
            Interlocked.Add(ref _sentBytes, content.Bytes.Length);
            await response.Body.WriteAsync(content.Bytes, context.RequestAborted);
        }
    }

    /// <summary>Returns the WWW-Authenticate header of a refusal; null if the request is authorized.</summary>
    private string? FindChallenge(string path, string authorization)
    {
        var repository = path.Split('/') is ["", "v2", .. var name, _, _] ? string.Join('/', name) : "";
        var scope = repository.Length > 0 ? $",scope=\"repository:{repository}:pull\"" : "";
        var challenge = $"Bearer realm=\"https://{_host}:{TokenPort}/token\",service=\"{_host}\"{scope}";
        var isPrivate = repository.StartsWith(PrivateRepositories, StringComparison.Ordinal);
        return authorization switch
        {
            $"Bearer {OwnerToken}" => null,
            $"Bearer {AnonymousToken}" => isPrivate ? $"{challenge},error=\"insufficient_scope\"" : null,
            _ => challenge,
        };
    }
}
