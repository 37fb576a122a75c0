using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Peili.LocalCluster;
using Peili.LocalCluster.Network;

namespace Peili.Pulls.Tests.Outages.Registries;

/// <summary>
/// Any number of <see cref="FakeRegistry"/> on a cluster's upstream machine, with two name servers and a proxy.
/// It injects the faults below HTTP. Each registry has names of its own, so a fault affects no other registry.
/// </summary>
public sealed class FakeInternet : IAsyncDisposable
{
    private const int ProxyPort = 3128;
    private const string DeadLink = "lladdr 02:00:00:00:00:01 dev eth0";

    private static readonly IPAddress s_clusterDns = IPAddress.Parse("10.88.0.253");
    private static readonly IPAddress s_refusing = IPAddress.Parse("10.88.0.252");
    private static readonly IPAddress s_blackHole = IPAddress.Parse("10.88.0.251");
    private static readonly IPAddress s_deadIPv6 = IPAddress.Parse("2001:db8:88::dead");

    private readonly ConcurrentDictionary<string, FakeRegistry> _registries = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<NameServer> _nameServers = [];
    private readonly List<Socket> _listeners = [];
    private readonly Machine _machine;
    private readonly Certificates _certificates;
    private readonly string _nodeResolver;
    private WebApplication? _server;
    private int _lastRegistry;

    private FakeInternet(Cluster cluster)
    {
        _machine = cluster.Upstream.Machine;
        _certificates = new Certificates(cluster.Directory);
        _nodeResolver = Path.Combine(cluster.Directory, "node-resolv.conf");
        PodResolver = Path.Combine(cluster.Directory, "pod-resolv.conf");
        File.WriteAllText(_nodeResolver, $"nameserver {_machine.Address}\n");
        File.WriteAllText(PodResolver, $"nameserver {s_clusterDns}\n");
    }

    /// <summary>A resolv.conf that names the cluster's name server.</summary>
    public string PodResolver { get; }

    /// <inheritdoc cref="Certificates.PublicCaFile"/>
    public string PublicCaFile => _certificates.PublicCaFile;

    /// <inheritdoc cref="Certificates.OwnCaFile"/>
    public string OwnCaFile => _certificates.OwnCaFile;

    /// <inheritdoc cref="Certificates.ClientCertificateFile"/>
    public string ClientCertificateFile => _certificates.ClientCertificateFile;

    /// <summary>The variables that make a program trust the public CA.</summary>
    public IReadOnlyDictionary<string, string> TrustEnvironment =>
        new Dictionary<string, string> { ["SSL_CERT_FILE"] = PublicCaFile, ["SSL_CERT_DIR"] = "/nonexistent" };

    /// <summary>The same, and the proxy for <see cref="Route.ContainerdProxy"/>.</summary>
    public IReadOnlyDictionary<string, string> ContainerdEnvironment => new Dictionary<string, string>(TrustEnvironment)
    {
        ["HTTPS_PROXY"] = $"http://{_machine.Address}:{ProxyPort}",
        ["NO_PROXY"] = $".{FakeRegistry.Domain},.{FakeRegistry.ForeignDomain}",
    };

    public static async Task<FakeInternet> StartAsync(Cluster cluster, CancellationToken cancellationToken)
    {
        var internet = new FakeInternet(cluster);
        await internet.ListenAsync(cancellationToken);
        return internet;
    }

    /// <summary>Gives a node its name server, an IPv6 address, and two neighbours that drop every packet.</summary>
    public Task ConnectAsync(Machine node, CancellationToken cancellationToken) => RunAsync(
        node,
        $"""
         resolver=$(readlink -m /etc/resolv.conf)
         case $resolver in /run/*) install -D /dev/null "$resolver" ;; esac
         mount --bind {_nodeResolver} "$resolver"
         ip address add 2001:db8:88::{node.Address.GetAddressBytes()[3]}/64 dev eth0 nodad
         ip neighbour add {s_deadIPv6} {DeadLink}
         ip neighbour add {s_blackHole} {DeadLink}
         """,
        cancellationToken);

    /// <summary>Adds an empty, healthy registry with a new name.</summary>
    public FakeRegistry Add(Behavior behavior)
    {
        var registry = new FakeRegistry($"r{Interlocked.Increment(ref _lastRegistry):00000}", behavior);
        foreach (var host in registry.Hosts)
        {
            _registries[host] = registry;
        }

        return registry;
    }

    public async ValueTask DisposeAsync()
    {
        await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);
        await Task.WhenAll(_nameServers.Select(server => server.DisposeAsync().AsTask()));
        _listeners.ForEach(listener => listener.Dispose());
        _certificates.Dispose();
    }

    private static async Task RunAsync(Machine machine, string script, CancellationToken cancellationToken) =>
        (await machine.RunAsync("sh", ["-ec", script], cancellationToken)).OutputOrThrow(script);

    private async Task ListenAsync(CancellationToken cancellationToken)
    {
        await RunAsync(_machine, $"ip address add {s_clusterDns}/24 dev eth0; ip address add {s_refusing}/24 dev eth0", cancellationToken);
        _nameServers.Add(new NameServer(_machine.BindUdp(new IPEndPoint(_machine.Address, 53)), name => Resolve(name)));
        _nameServers.Add(new NameServer(
            _machine.BindUdp(new IPEndPoint(s_clusterDns, 53)),
            name => _registries.GetValueOrDefault(name)?.Behavior.Route == Route.NoClusterDns ? null : Resolve(name)));

        var tls = new TlsHandshakeCallbackOptions { OnConnection = HandshakeAsync, HandshakeTimeout = TimeSpan.FromMinutes(2) };
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            kestrel.ConfigureEndpointDefaults(listener => listener.Protocols = HttpProtocols.Http1);
            kestrel.ListenHandle(Listen(80));
            kestrel.ListenHandle(Listen(443), listener => listener.UseHttps(tls));
            kestrel.ListenHandle(Listen(ProxyPort), listener =>
            {
                listener.Use(next => connection => TunnelAsync(connection, next));
                listener.UseHttps(tls);
            });
        });
        _server = builder.Build();
        _server.Run(context => _registries[context.Request.Host.Host].AnswerAsync(context));
        await _server.StartAsync(cancellationToken);
    }

    private ulong Listen(int port)
    {
        _listeners.Add(_machine.Listen(new IPEndPoint(_machine.Address, port)));
        return (ulong)_listeners[^1].Handle;
    }

    private (int Code, IPAddress[] Addresses) Resolve(string name)
    {
        if (!_registries.TryGetValue(name, out var registry) || registry.Behavior.Route == Route.ContainerdProxy)
        {
            return (NameServer.NameError, []);
        }

        IPAddress[] ipv6 = registry.Behavior.Route == Route.DeadIPv6 ? [s_deadIPv6] : [];
        return registry.FaultOf(name)?.Failure switch
        {
            Failure.UnknownName => (NameServer.NameError, []),
            Failure.NameServerFailure => (NameServer.ServerFailure, []),
            Failure.ConnectionRefused => (NameServer.NoError, [s_refusing]),
            Failure.BlackHole => (NameServer.NoError, [s_blackHole, .. ipv6]),
            _ => (NameServer.NoError, [_machine.Address, .. ipv6]),
        };
    }

    /// <summary>Answers CONNECT as a proxy does. The tunnel ends in this server.</summary>
    private async Task TunnelAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var input = connection.Transport.Input;
        string head;
        while (true)
        {
            var read = await input.ReadAsync(connection.ConnectionClosed);
            head = Encoding.ASCII.GetString(read.Buffer.ToArray());
            var isComplete = head.EndsWith("\r\n\r\n", StringComparison.Ordinal);
            input.AdvanceTo(isComplete ? read.Buffer.End : read.Buffer.Start, read.Buffer.End);
            if (isComplete)
            {
                break;
            }

            if (read.IsCompleted)
            {
                return;
            }
        }

        var host = head.Split(' ', ':')[1];
        var failure = _registries.TryGetValue(host, out var registry) ? registry.FaultOf(host)?.Failure : Failure.UnknownName;
        if (failure == Failure.BlackHole)
        {
            await FakeRegistry.HangAsync(connection.ConnectionClosed);
            return;
        }

        var status = failure switch
        {
            Failure.UnknownName or Failure.NameServerFailure => "503 Service Unavailable",
            Failure.ConnectionRefused => "502 Bad Gateway",
            _ => null,
        };
        await connection.Transport.Output.WriteAsync(
            Encoding.ASCII.GetBytes($"HTTP/1.1 {status ?? "200 Connection established"}\r\n\r\n"), connection.ConnectionClosed);
        if (status is null)
        {
            await next(connection);
        }
    }

    private async ValueTask<SslServerAuthenticationOptions> HandshakeAsync(TlsHandshakeCallbackContext context)
    {
        var host = context.ClientHelloInfo.ServerName;
        var registry = _registries[host];
        var failure = registry.FaultOf(host)?.Failure;
        if (failure == Failure.HandshakeHangs)
        {
            await FakeRegistry.HangAsync(context.Connection.ConnectionClosed);
        }
        else if (failure == Failure.HandshakeReset)
        {
            context.Connection.Abort();
        }

        // Kestrel closes the connection after an exception.
        return failure is Failure.HandshakeHangs or Failure.HandshakeReset or Failure.HandshakeClosed
            ? throw new IOException($"injected: {failure}")
            : new()
            {
                ServerCertificateContext = _certificates.For(host, registry.Behavior.Transport, failure),
                ClientCertificateRequired = registry.Behavior.NeedsClientCertificate,
                RemoteCertificateValidationCallback = (_, client, _, _) => client is not null || !registry.Behavior.NeedsClientCertificate,
            };
    }
}
