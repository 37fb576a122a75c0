using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>Kestrel on the loopback. A host would add only configuration files, logging and a second handler of Ctrl-C.</summary>
internal sealed class PushServer : IHttpApplication<HttpContext>, IAsyncDisposable
{
    private const int MaxConnections = 64;

    /// <summary>After Ctrl-C the process has five seconds, in which running loads withdraw their uploads.</summary>
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(1);

    private readonly PushEndpoint _endpoint;
    private readonly KestrelServer _kestrel;
    private ListenOptions? _listener;

    private PushServer(int port, PushEndpoint endpoint)
    {
        _endpoint = endpoint;
        var options = new KestrelServerOptions { AddServerHeader = false };
        options.Limits.MaxConcurrentConnections = MaxConnections;

        // The buffer limits the bodies. A client that copies from a slow registry may pause for long.
        options.Limits.MaxRequestBodySize = null;
        options.Limits.MinRequestBodyDataRate = new MinDataRate(bytesPerSecond: 240, gracePeriod: TimeSpan.FromMinutes(2));
        options.Listen(IPAddress.Loopback, port, listener => _listener = listener);
        var sockets = new SocketTransportFactory(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance);
        _kestrel = new KestrelServer(Options.Create(options), sockets, NullLoggerFactory.Instance);
    }

    /// <summary>Such as <c>127.0.0.1:5959</c>.</summary>
    public string Address => _listener!.IPEndPoint!.ToString();

    public int Port => _listener!.IPEndPoint!.Port;

    /// <param name="port">0 for a free one.</param>
    /// <param name="endpoint">Serves the requests.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="IOException">The port is taken or privileged.</exception>
    public static async Task<PushServer> StartAsync(int port, PushEndpoint endpoint, CancellationToken cancellationToken)
    {
        var server = new PushServer(port, endpoint);
        try
        {
            await server._kestrel.StartAsync(server, cancellationToken);
            return server;
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            await server.DisposeAsync();
            throw new IOException($"cannot listen on port {port}: {failure.GetBaseException().Message}. Choose another --port", failure);
        }
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public Task ProcessRequestAsync(HttpContext context) => _endpoint.HandleAsync(context);

    public void DisposeContext(HttpContext context, Exception? exception)
    {
        // Kestrel has sent status 500, and has no log here. A cancellation means that the client or this program has ended.
        if (exception is not (null or OperationCanceledException))
        {
            Console.Error.WriteLine($"kubectl peili: a request failed unexpectedly: {exception}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        using var deadline = new CancellationTokenSource(s_stopTimeout);
        await _kestrel.StopAsync(deadline.Token);
        _kestrel.Dispose();
    }
}
