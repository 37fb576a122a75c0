using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.AgentApi.Security;
using Peili.LocalCluster.Security;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Security;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Tls;

/// <summary>Both ends of a peer's connection, each against .NET's own TLS, which agents of 0.1.0 speak.</summary>
public sealed class TlsStreamTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private readonly TestDirectory _directory = new();
    private readonly CertificateAuthority _authority = new();
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ProvenConnections _connections;
    private readonly MutualTls _tls;
    private Socket? _client;

    public TlsStreamTests()
    {
        _listener.Start();
        var (certificate, key) = _authority.Issue();
        var files = new TlsFiles(_directory.Write("ca.crt", _authority.Pem), _directory.Write("tls.crt", certificate), _directory.Write("tls.key", key));
        var credentials = new CredentialsSource(files, TimeProvider.System, NullLogger<CredentialsSource>.Instance);
        var refusals = new Refusals(TimeProvider.System, NullLogger<Refusals>.Instance);
        _connections = new ProvenConnections(credentials, refusals, TimeProvider.System);
        _tls = new MutualTls(credentials, _connections, refusals, TimeProvider.System);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private IPEndPoint Address => (IPEndPoint)_listener.LocalEndpoint;

    public void Dispose()
    {
        _listener.Dispose();
        _authority.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(null, "no connection within 500 ms")]
    [InlineData(900, "no connection within 900 ms")]
    public async Task A_peer_that_does_not_shake_hands_has_as_long_as_the_request_says(int? milliseconds, string reason)
    {
        using var client = new PeerClient(_tls);
        RegistryPath.TryParse("/v2/team/app/manifests/v1", out var path, out _).ShouldBeTrue();

        using var answer = await client.SendAsync(
            HttpMethod.Head, new Peer("busy", Address), new ContentRequest(path, null), null, Cancellation, handshake: milliseconds * TimeSpan.FromMilliseconds(1));

        (answer.Outcome, answer.Reason).ShouldBe((PeerOutcome.Failed, reason));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_client_and_a_server_of_dotNET_exchange_every_byte(int seed)
    {
        var accepted = AcceptAsync(Own(PeerIdentity.Agent));
        await using var client = await TlsClientStream.ConnectAsync(new DnsEndPoint("127.0.0.1", Address.Port), _tls, Cancellation);
        await using var server = await accepted;

        await ExchangeAsync(client, server, seed);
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

    /// <summary>Whoever writes a blob goes on until its request is aborted.</summary>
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
                while (!connection.ConnectionClosed.IsCancellationRequested)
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
            await using var client = await ServeAsync(_ => throw new InvalidOperationException("It was served."), own);
            await client.ReadExactlyAsync(new byte[1], Cancellation);
        });

        _connections.Count.ShouldBe(0);
    }

    [Fact]
    public async Task A_server_that_is_not_believed_gets_no_request()
    {
        using var stranger = new CertificateAuthority();
        var issued = stranger.Issue();
        using var own = X509Certificate2.CreateFromPem(issued.Certificate, issued.Key);
        var accepted = AcceptAsync(own);

        await Should.ThrowAsync<AuthenticationException>(() => TlsClientStream.ConnectAsync(new DnsEndPoint("127.0.0.1", Address.Port), _tls, Cancellation).AsTask());

        await Should.ThrowAsync<AuthenticationException>(() => accepted);
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\n\r\n")]
    [InlineData("\x16\x03\x01\xff\xff")]
    [InlineData("")]
    public async Task What_is_no_TLS_is_not_served(string words)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(Address, Cancellation);
        await using var connection = await AcceptConnectionAsync();
        await socket.GetStream().WriteAsync(words.Select(letter => (byte)letter).ToArray(), Cancellation);
        socket.Client.Shutdown(SocketShutdown.Send);

        await TlsServerStream.ServeAsync(connection, _tls, s_patience, _ => throw new InvalidOperationException("It was served.")).WaitAsync(s_patience, Cancellation);
    }

    [Fact]
    public async Task A_client_that_says_nothing_is_left()
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(Address, Cancellation);
        await using var connection = await AcceptConnectionAsync();

        await TlsServerStream.ServeAsync(connection, _tls, TimeSpan.FromMilliseconds(50), _ => throw new InvalidOperationException("It was served.")).WaitAsync(s_patience, Cancellation);
    }

    private X509Certificate2 Own(string identity)
    {
        var issued = _authority.Issue(identity);
        return X509Certificate2.CreateFromPem(issued.Certificate, issued.Key);
    }

    /// <summary>Both send at once, each in steps of its own.</summary>
    private static async Task ExchangeAsync(Stream one, Stream other, int seed)
    {
        var random = new Random(seed);
        var (first, second) = (new byte[3_000_001], new byte[2_000_003]);
        random.NextBytes(first);
        random.NextBytes(second);

        await Task.WhenAll(
            SendAsync(one, first, random.Next()), SendAsync(other, second, random.Next()), ReceiveAsync(one, second, random.Next()), ReceiveAsync(other, first, random.Next()));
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

    private async Task<DefaultConnectionContext> AcceptConnectionAsync()
    {
        var socket = await _listener.AcceptSocketAsync(Cancellation);
        var stream = new NetworkStream(socket, ownsSocket: true);
        var connection = new DefaultConnectionContext { Transport = new Pipes(PipeReader.Create(stream), PipeWriter.Create(stream)), RemoteEndPoint = socket.RemoteEndPoint };
        connection.Features.Set<IConnectionSocketFeature>(new SocketFeature(socket));
        return connection;
    }

    /// <summary>Connects as an agent of 0.1.0 does, to somebody who serves one connection by <paramref name="serve"/>.</summary>
    private async Task<SslStream> ServeAsync(Func<ConnectionContext, Task> serve, X509Certificate2? own)
    {
        var socket = _client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(Address, Cancellation);
        var connection = await AcceptConnectionAsync();
        _ = Task.Run(
            async () =>
            {
                await TlsServerStream.ServeAsync(connection, _tls, s_patience, context => serve(context));
                await connection.Transport.Input.CompleteAsync();
            },
            Cancellation);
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

    private sealed record SocketFeature(Socket Socket) : IConnectionSocketFeature;

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
