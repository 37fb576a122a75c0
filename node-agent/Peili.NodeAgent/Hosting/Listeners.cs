using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Peers.Security;
using Peili.NodeAgent.Status.Metrics;

namespace Peili.NodeAgent.Hosting;

/// <summary>The agent's listening sockets and their limits.</summary>
internal static class Listeners
{
    private const int MaxConnections = 4096;
    private const int MaxBootstrapConnections = 256;
    private const int MaxRequestLine = 8 * 1024;
    private const int MaxRequestHeaders = 16 * 1024;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>As long as containerd itself waits. With less, a busy node would lose its mirror sooner than it has to.</summary>
    private static readonly TimeSpan ContainerdHandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A transfer waits until the socket has taken its block. The kernel's buffer lets it run ahead of its client.</summary>
    private const int MaxResponseBuffer = MemoryBudget.MinBlock;

    /// <summary>
    /// A transfer goes on inside the socket's own completion, not on another thread after it: more throughput, and a third less memory. What it does
    /// there that may block is one read of a file, and the pool has threads enough for that.
    /// </summary>
    public static void Configure(SocketTransportOptions sockets)
    {
        sockets.UnsafePreferInlineScheduling = true;
        sockets.MaxWriteBufferSize = MaxResponseBuffer;
    }

    public static void Configure(KestrelServerOptions kestrel, AgentOptions options)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxConcurrentConnections = MaxConnections;
        kestrel.Limits.MaxRequestLineSize = MaxRequestLine;
        kestrel.Limits.MaxRequestHeadersTotalSize = MaxRequestHeaders;
        kestrel.Limits.MaxRequestBodySize = 0;
        kestrel.Limits.MaxResponseBufferSize = MaxResponseBuffer;

        // A client that stops reading is the transfer's business, which knows how long is too long.
        kestrel.Limits.MinResponseDataRate = null;

        var registryTls = kestrel.ApplicationServices.GetRequiredService<RegistryPortTls>().ServerOptions;
        Listen(kestrel, options.RegistryAddress, Listener.Registry, registryTls is null
            ? null
            : endpoint => UseTls(endpoint, _ => registryTls, ContainerdHandshakeTimeout));
        var tls = kestrel.ApplicationServices.GetService<MutualTls>();
        Listen(
            kestrel, options.PeerAddress, Listener.Peer, tls is null ? null : endpoint => UseMutualTls(endpoint, tls, HandshakeTimeout));
        Listen(kestrel, options.OperationsAddress, Listener.Operations);
        if (options.MetricsAddress is { } address)
        {
            var credentials = kestrel.ApplicationServices.GetService<MetricsCredentials>();
            Listen(kestrel, address, Listener.Metrics, options.MetricsFiles.Certificate is null
                ? null
                : endpoint => endpoint.UseHttps(new TlsHandshakeCallbackOptions { HandshakeTimeout = HandshakeTimeout, OnConnection = _ => new(credentials!.ForServer()) }));
        }

        if (options.Bootstrap is { } bootstrap)
        {
            Listen(kestrel, bootstrap.Address, Listener.Bootstrap, limit: new ConnectionLimit(MaxBootstrapConnections));
        }
    }

    /// <summary>The listener a request came in by.</summary>
    public static Listener Of(HttpContext http) =>
        http.Features.Get<IConnectionItemsFeature>()?.Items[typeof(Listener)] is Listener listener
            ? listener
            : throw new InvalidOperationException("A request came in by no listener of the agent.");

    /// <summary>Serves an endpoint under mutual TLS. A connection ends if its handshake fails or times out.</summary>
    public static void UseMutualTls(ListenOptions endpoint, MutualTls tls, TimeSpan handshakeTimeout)
    {
        UseTls(endpoint, tls.ForServer, handshakeTimeout);
        endpoint.Use(next => connection =>
        {
            tls.Remember(connection);
            return next(connection);
        });
    }

    private static void UseTls(
        ListenOptions endpoint, Func<ConnectionContext, SslServerAuthenticationOptions> optionsFor, TimeSpan handshakeTimeout)
    {
        endpoint.Use(next => connection =>
        {
            SocketOutput.Use(connection);
            return next(connection);
        });
        endpoint.UseHttps(new TlsHandshakeCallbackOptions
        {
            HandshakeTimeout = handshakeTimeout,
            OnConnection = handshake => new(optionsFor(handshake.Connection)),
        });
    }

    private static void Listen(
        KestrelServerOptions kestrel, IPEndPoint address, Listener listener, Action<ListenOptions>? useTls = null,
        ConnectionLimit? limit = null) =>
        kestrel.Listen(address, endpoint =>
        {
            endpoint.Protocols = HttpProtocols.Http1;
            if (limit is not null)
            {
                endpoint.Use(next => connection => limit.RunAsync(connection, next));
            }

            var members = listener == Listener.Peer ? kestrel.ApplicationServices.GetService<MemberAddresses>() : null;
            var handshakes = useTls is null ? null : new Handshakes(members is null ? null : members.Contains);
            if (useTls is not null && listener == Listener.Registry)
            {
                OptionalTls.Use(endpoint, UseLimitedTls, ContainerdHandshakeTimeout);
            }
            else if (useTls is not null)
            {
                UseLimitedTls(endpoint);
            }

            endpoint.Use(next => connection =>
            {
                handshakes?.End(connection);
                connection.Items[typeof(Listener)] = listener;
                return next(connection);
            });

            void UseLimitedTls(ListenOptions secured)
            {
                secured.Use(next => connection => ShakeHandsAsync(handshakes!, connection, next));
                useTls(secured);
            }
        });

    private static async Task ShakeHandsAsync(Handshakes handshakes, ConnectionContext connection, ConnectionDelegate next)
    {
        if (!handshakes.TryBegin(connection))
        {
            connection.Abort();
            return;
        }

        try
        {
            await next(connection);
        }
        finally
        {
            handshakes.End(connection);
        }
    }
}
