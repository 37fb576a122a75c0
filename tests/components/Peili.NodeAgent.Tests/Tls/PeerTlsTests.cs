using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.AgentApi.Security;
using Peili.Hosting;
using Peili.LocalCluster.Security;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Hosting;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Security;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Tls;

/// <summary>Both ends of a peer's connection, each against a plain SslStream.</summary>
public sealed class PeerTlsTests : IAsyncDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private readonly TestDirectory _directory = new();
    private readonly CertificateAuthority _authority = new();
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ProvenConnections _connections;
    private readonly MutualTls _tls;
    private Socket? _client;
    private volatile bool _wasServed;
    private WebApplication? _server;

    public PeerTlsTests()
    {
        _listener.Start();
        var (certificate, key) = _authority.Issue();
        var files = new TlsFiles(_directory.Write("ca.crt", _authority.Pem), _directory.Write("tls.crt", certificate), _directory.Write("tls.key", key));
        var failures = new FailureTable(TimeProvider.System, NullLogger<FailureTable>.Instance);
        var credentials = new CredentialsSource(files, failures, TimeProvider.System, NullLogger<CredentialsSource>.Instance);
        var refusals = new Refusals(TimeProvider.System, NullLogger<Refusals>.Instance);
        _connections = new ProvenConnections(credentials, refusals, TimeProvider.System);
        _tls = new MutualTls(credentials, _connections, refusals, TimeProvider.System);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private IPEndPoint Address => (IPEndPoint)_listener.LocalEndpoint;

    public async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);
        _listener.Dispose();
        _authority.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connection_may_take_as_long_as_its_request_allows(bool isSecure)
    {
        using var full = await FullListener.StartAsync();
        using var client = new PeerClient(isSecure ? _tls : null);
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        RegistryPath.TryParse("/v2/team/app/manifests/v1", out var path, out _).ShouldBeTrue();

        using var answer = await client.SendAsync(
            HttpMethod.Head, new Peer("far", isSecure ? Address : full.Address), new ContentRequest(path, null), null, deadline.Token);

        answer.Outcome.ShouldBe(PeerOutcome.Cancelled);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_client_and_a_server_of_dotNET_exchange_every_byte(int seed)
    {
        var body = new byte[3_000_001];
        new Random(seed).NextBytes(body);
        using var client = new PeerClient(_tls);
        using var own = Own(PeerIdentity.Agent);
        RegistryPath.TryParse("/v2/team/app/blobs/sha256:" + new string('a', 64), out var path, out _).ShouldBeTrue();
        var asking = client.SendAsync(
            HttpMethod.Get, new Peer("peer", Address), new ContentRequest(path, null), null, Cancellation);
        await using var server = await AcceptAsync(own);
        await server.ReadExactlyAsync(new byte[4], Cancellation);
        await server.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\n\r\n"), Cancellation);
        using var answer = await asking;

        await Task.WhenAll(SendAsync(server, body, seed), ReceiveAsync(await answer.OpenBodyAsync(Cancellation), body, seed + 1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_server_and_a_client_of_dotNET_exchange_every_byte(int seed)
    {
        await using var client = await ServeAsync(connection => EchoAsync(connection.Transport), Own(PeerIdentity.Agent));
        var random = new Random(seed);
        for (var round = 0; round < 20; round++)
        {
            var sent = new byte[random.Next(1, 1 << random.Next(1, 20))];
            random.NextBytes(sent);
            var received = new byte[sent.Length];
            var writing = client.WriteAsync(sent, Cancellation);
            await client.ReadExactlyAsync(received, Cancellation);
            await writing;
            received.AsSpan().SequenceEqual(sent).ShouldBeTrue($"{sent.Length} bytes in round {round}");
        }
    }

    /// <summary>The overlay joins by such requests, and a handshake over 300 ms takes more than half a second.</summary>
    [Fact]
    public async Task A_bulk_request_outlasts_a_slow_handshake()
    {
        using var client = new PeerClient(_tls);
        using var own = Own(PeerIdentity.Agent);
        var asking = client.PostAsync(Address, "/bulk", new byte[1], 1, Cancellation);
        await Task.Delay(TimeSpan.FromMilliseconds(650), Cancellation);

        await using var server = await AcceptAsync(own);
        await server.ReadExactlyAsync(new byte[4], Cancellation);
        await server.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n!"u8.ToArray(), Cancellation);

        (await asking).ShouldBe("!"u8.ToArray());
    }

    /// <summary>A blob is written until the connection is aborted or its input fails.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_that_leaves_or_sends_no_TLS_any_more_ends_the_request_at_once(bool leaves)
    {
        var isAborted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var client = await ServeAsync(
            async connection =>
            {
                Task reading = connection.Transport.Input.ReadAsync(Cancellation).AsTask();
                while (!(leaves ? connection.ConnectionClosed.IsCancellationRequested : reading.IsFaulted))
                {
                    await connection.Transport.Output.WriteAsync(new byte[1 << 20], Cancellation);
                }

                await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                isAborted.SetResult();
            },
            Own(PeerIdentity.Agent));
        await client.ReadExactlyAsync(new byte[1 << 16], Cancellation);

        if (leaves)
        {
            await client.DisposeAsync();
        }
        else
        {
            await _client!.SendAsync(new byte[1 << 10], Cancellation);
            var rest = new byte[1 << 16];
            await Should.ThrowAsync<IOException>(async () =>
            {
                // An alert ends it, or the end of the connection in the middle of a record.
                while (await client.ReadAsync(rest, Cancellation) > 0)
                {
                }

                throw new IOException("It ended.");
            });
        }

        await isAborted.Task.WaitAsync(s_patience, Cancellation);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("spiffe://peili.dev/other")]
    public async Task A_client_that_is_not_believed_is_not_served(string? identity)
    {
        using var own = identity is null ? null : Own(identity);

        // In TLS 1.3 a client learns it with its first read.
        await Should.ThrowAsync<Exception>(async () =>
        {
            await using var client = await ServeAsync(NoteServed, own);
            await client.ReadExactlyAsync(new byte[1], Cancellation);
        });

        (_connections.Count, _wasServed).ShouldBe((0, false));
    }

    [Fact]
    public async Task A_server_that_is_not_believed_gets_no_request()
    {
        using var stranger = new CertificateAuthority();
        var issued = stranger.Issue();
        using var own = X509Certificate2.CreateFromPem(issued.Certificate, issued.Key);
        var accepted = AcceptAsync(own);

        using var client = new PeerClient(_tls);

        (await client.GetAsync(Address, "/secret", 1024, Cancellation)).ShouldBeNull();

        // SslStream judges the certificate after the handshake, so the server may only see the connection end.
        await Should.ThrowAsync<Exception>(async () =>
        {
            await using var server = await accepted;
            await server.ReadExactlyAsync(new byte[1], Cancellation);
        });
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\n\r\n")]
    [InlineData("\x16\x03\x01\xff\xff")]
    [InlineData("")]
    public async Task What_is_no_TLS_is_not_served(string words)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(await ListenAsync(NoteServed, s_patience), Cancellation);
        var stream = socket.GetStream();
        await stream.WriteAsync(words.Select(letter => (byte)letter).ToArray(), Cancellation);
        socket.Client.Shutdown(SocketShutdown.Send);

        await stream.CopyToAsync(Stream.Null, Cancellation).WaitAsync(s_patience, Cancellation);

        _wasServed.ShouldBeFalse();
    }

    [Fact]
    public async Task A_client_that_says_nothing_is_left()
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(await ListenAsync(NoteServed, TimeSpan.FromMilliseconds(50)), Cancellation);

        await socket.GetStream().CopyToAsync(Stream.Null, Cancellation).WaitAsync(s_patience, Cancellation);

        _wasServed.ShouldBeFalse();
    }

    private Task NoteServed(ConnectionContext connection)
    {
        _wasServed = true;
        return Task.CompletedTask;
    }

    private X509Certificate2 Own(string identity)
    {
        var issued = _authority.Issue(identity);
        return X509Certificate2.CreateFromPem(issued.Certificate, issued.Key);
    }

    private static async Task SendAsync(Stream stream, ReadOnlyMemory<byte> bytes, int seed)
    {
        for (var random = new Random(seed); !bytes.IsEmpty;)
        {
            var step = Math.Min(bytes.Length, random.Next(1, 1 << random.Next(1, 20)));
            await stream.WriteAsync(bytes[..step], Cancellation);
            bytes = bytes[step..];
        }
    }

    private static async Task ReceiveAsync(Stream stream, ReadOnlyMemory<byte> expected, int seed)
    {
        var buffer = new byte[1 << 20];
        for (var random = new Random(seed); !expected.IsEmpty;)
        {
            // Nobody asks for what does not come.
            var read = await stream.ReadAsync(buffer.AsMemory(0, Math.Min(expected.Length, random.Next(0, 1 << random.Next(1, 20)))), Cancellation);
            buffer.AsSpan(0, read).SequenceEqual(expected.Span[..read]).ShouldBeTrue();
            expected = expected[read..];
        }
    }

    private static async Task EchoAsync(IDuplexPipe transport)
    {
        while (await transport.Input.ReadAsync(Cancellation) is { } result && !(result.IsCompleted && result.Buffer.IsEmpty))
        {
            foreach (var part in result.Buffer)
            {
                await transport.Output.WriteAsync(part, Cancellation);
            }

            transport.Input.AdvanceTo(result.Buffer.End);
        }
    }

    /// <summary>Accepts one connection as an agent of 0.1.0 does.</summary>
    private async Task<SslStream> AcceptAsync(X509Certificate2 own)
    {
        var stream = new SslStream(new NetworkStream(await _listener.AcceptSocketAsync(Cancellation), ownsSocket: true));
        await stream.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                EnabledSslProtocols = SslProtocols.Tls13,
                ServerCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true),
                ClientCertificateRequired = true,
                AllowTlsResume = false,
                RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
            },
            Cancellation);
        return stream;
    }

    /// <summary>Starts a Kestrel with the peer listener's TLS.</summary>
    private async Task<IPEndPoint> ListenAsync(Func<ConnectionContext, Task> serve, TimeSpan handshakeTimeout)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().UseSockets(Listeners.Configure);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, endpoint =>
        {
            Listeners.UseMutualTls(endpoint, _tls, handshakeTimeout);
            endpoint.Run(serve);
        }));
        _server = builder.Build();
        await _server.StartAsync(Cancellation);
        return new IPEndPoint(IPAddress.Loopback, new Uri(_server.Urls.Single()).Port);
    }

    /// <summary>Connects as an agent of 0.1.0 does, to somebody who serves one connection by <paramref name="serve"/>.</summary>
    private async Task<SslStream> ServeAsync(Func<ConnectionContext, Task> serve, X509Certificate2? own)
    {
        var socket = _client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(await ListenAsync(serve, s_patience), Cancellation);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "peer",
                ClientCertificateContext = own is null ? null : SslStreamCertificateContext.Create(own, null, offline: true),
                RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
            },
            Cancellation);
        return stream;
    }
}
