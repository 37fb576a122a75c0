using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.AgentApi.Security;
using Peili.Hosting;
using Peili.LocalCluster.Security;
using Peili.NodeAgent.Commands;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Peers.Security;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Contract;

/// <summary>Agents with certificates and cluster keys, and who else comes by.</summary>
[Tier(Tier.E2E)]
public sealed class MutualTlsTests : IDisposable
{
    private static readonly TimeSpan s_bound = TimeSpan.FromSeconds(60);

    private readonly TestDirectory _directory = new();
    private readonly CertificateAuthority _authority = new();
    private readonly Nodes _nodes;

    public MutualTlsTests(Nodes nodes)
    {
        _nodes = nodes;
        var (certificate, key) = _authority.Issue();
        _directory.Write("ca.crt", _authority.Pem);
        _directory.Write("tls.crt", certificate);
        _directory.Write("tls.key", key);
        _directory.Write("keys", NewKey());
    }

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task Agents_meet_and_pull_under_TLS_and_keys()
    {
        await using var first = await TestAgent.StartInOverlayAsync(await _nodes.HoldingAsync(), "first", [], Secure);
        await using var second = await TestAgent.StartInOverlayAsync(await _nodes.EmptyAsync(), "second", [first.Peer], Secure);

        await Eventually.IsTrueAsync(async () => (await second.ReadStatusAsync()).Overlay.Members is [{ State: "alive" }], "the first is met");
        (await second.ReadStatusAsync()).Overlay.Sealed.ShouldBeTrue();
        await Eventually.IsTrueAsync(
            async () => (await second.LocateAsync($"{_nodes.Layer}")).Holders is [{ Node: "first", Announced: true, Holds: true }], "the layer is announced");
        (await second.PullAsync($"/v2/team/app/blobs/{_nodes.Layer}?ns=registry.test")).ShouldBe(_nodes.Image.Blobs[_nodes.Layer]);
    }

    [Fact]
    public async Task The_overlay_is_for_agents_and_not_for_the_operator()
    {
        await using var agent = await TestAgent.StartInOverlayAsync(await _nodes.EmptyAsync(), "one", [], Secure);

        (await PostAsync(agent, PeerIdentity.Agent)).ShouldBe(HttpStatusCode.BadRequest);
        (await PostAsync(agent, PeerIdentity.Operator)).ShouldBe(HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task Who_is_refused_is_counted_by_the_reason()
    {
        await using var agent = await TestAgent.StartInOverlayAsync(await _nodes.EmptyAsync(), "one", [], Secure);

        await Should.ThrowAsync<HttpRequestException>(() => PostAsync(agent, identity: null));
        await Should.ThrowAsync<HttpRequestException>(() => PostAsync(agent, "spiffe://peili.dev/other"));

        await Eventually.IsTrueAsync(
            async () => (await agent.ReadStatusAsync()).Overlay.Refused is var refused
                && refused.GetValueOrDefault("noCertificate") > 0 && refused.GetValueOrDefault("unknownIdentity") > 0,
            "both are counted");
    }

    [Theory]
    [InlineData(TestKeys.WithOtherHint, "unknownKey")]
    [InlineData(TestKeys.WithSameHint, "forged")]
    public async Task Datagrams_under_a_wrong_key_are_counted_and_status_names_the_key_file(string wrongKey, string reason)
    {
        _directory.Write("keys", TestKeys.Cluster);
        var wrongKeyFile = _directory.Write("other", wrongKey);
        await using var agent = await TestAgent.StartInOverlayAsync(await _nodes.EmptyAsync(), "one", [], Secure);
        await using var stranger = await TestAgent.StartInOverlayAsync(
            await _nodes.EmptyAsync(), "two", [agent.Peer], options => Secure(options) with { ClusterKeyFile = wrongKeyFile });

        await Eventually.IsTrueAsync(
            async () => (await agent.ReadStatusAsync()).Overlay.Dropped.GetValueOrDefault(reason) > 0, "its datagrams are counted");

        var advice = StatusAdvice.For(await agent.ReadStatusAsync());
        advice.ShouldContain(line => line.StartsWith("use the same --cluster-key-file", StringComparison.Ordinal));
    }

    /// <summary>A port scanner, a health checker, a broken load balancer: each of these took memory for five seconds.</summary>
    [Fact]
    public async Task Peers_get_through_while_thousands_connect_and_say_nothing()
    {
        await using var agent = await TestAgent.StartInOverlayAsync(await _nodes.EmptyAsync(), "one", [], Secure);
        var silent = new List<Socket>();
        try
        {
            for (var count = 0; count < 3 * Handshakes.Most; count++)
            {
                var socket = new Socket(agent.Peer.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                silent.Add(socket);
                await socket.ConnectAsync(agent.Peer, TestContext.Current.CancellationToken);
            }

            (await PostAsync(agent, PeerIdentity.Agent)).ShouldBe(HttpStatusCode.BadRequest);
        }
        finally
        {
            silent.ForEach(socket => socket.Dispose());
        }
    }

    [Fact]
    public async Task A_rotation_ends_the_connections_of_those_it_shuts_out_and_no_others()
    {
        await using var agent = await TestAgent.StartInOverlayAsync(await _nodes.EmptyAsync(), "one", [], Secure);
        using var successor = new CertificateAuthority();
        await using var shutOut = await ConnectAsync(agent, _authority);
        _directory.Write("ca.crt", _authority.Pem + successor.Pem);
        await Eventually.IsTrueAsync(() => agent.Log.AtLeast(LogLevel.Information).Count(line => line.Contains("Loaded a new certificate", StringComparison.Ordinal)) == 1, "both count");
        await using var stays = await ConnectAsync(agent, successor);
        (await AskAsync(shutOut)).ShouldBe("HTTP/1.1 404");

        _directory.Write("ca.crt", successor.Pem);

        await Should.ThrowAsync<IOException>(async () => await shutOut.ReadExactlyAsync(new byte[1], TestContext.Current.CancellationToken).AsTask().WaitAsync(s_bound));
        (await AskAsync(stays)).ShouldBe("HTTP/1.1 404");
    }

    [Fact]
    public async Task One_member_has_so_many_connections_at_most()
    {
        var (connections, credentials) = CreateConnections(new FakeTimeProvider());
        var own = Enumerable.Range(0, ProvenConnections.MostOfOneAddress + 1).Select(_ => From("10.0.0.1")).ToArray();
        var other = From("10.0.0.2");
        foreach (var connection in (ConnectionContext[])[.. own, other])
        {
            connections.Add(connection, new PeerCertificate(credentials, credentials.Certificate.RawData, []));
        }

        await Eventually.IsTrueAsync(() => own[^1].ConnectionClosed.IsCancellationRequested, "it was one too many");
        own.SkipLast(1).Append(other).ShouldAllBe(connection => !connection.ConnectionClosed.IsCancellationRequested);
    }

    [Fact]
    public async Task No_connection_lives_longer_than_an_hour()
    {
        var time = new FakeTimeProvider();
        var (connections, credentials) = CreateConnections(time);
        await using var connection = From("10.0.0.1");
        connections.Add(connection, new PeerCertificate(credentials, credentials.Certificate.RawData, []));

        time.Advance(TimeSpan.FromMinutes(59));
        connections.Review();
        connection.ConnectionClosed.IsCancellationRequested.ShouldBeFalse();
        time.Advance(TimeSpan.FromMinutes(1));
        connections.Review();

        await Eventually.IsTrueAsync(() => connection.ConnectionClosed.IsCancellationRequested && connections.Count == 0, "it ends, and is forgotten");
    }

    private (ProvenConnections Connections, PeerCredentials Credentials) CreateConnections(TimeProvider time)
    {
        var failures = new FailureTable(time, NullLogger<FailureTable>.Instance);
        var credentials = new CredentialsSource(Secure(TestOptions.Default).Tls!, failures, time, NullLogger<CredentialsSource>.Instance);
        return (new ProvenConnections(credentials, new Refusals(time, NullLogger<Refusals>.Instance), time), credentials.Current);
    }

    private static DefaultConnectionContext From(string address) => new() { RemoteEndPoint = new IPEndPoint(IPAddress.Parse(address), 40_000) };

    private static async Task<SslStream> ConnectAsync(TestAgent agent, CertificateAuthority authority)
    {
        var issued = authority.Issue(PeerIdentity.Agent);
        using var own = X509Certificate2.CreateFromPem(issued.Certificate, issued.Key);
        var socket = new Socket(agent.Peer.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(agent.Peer, TestContext.Current.CancellationToken);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        var options = new SslClientAuthenticationOptions
        {
            ClientCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true),
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
            TargetHost = "peer",
        };
        await stream.AuthenticateAsClientAsync(options, TestContext.Current.CancellationToken);
        return stream;
    }

    /// <summary>The first words of the answer to a request for what is not there.</summary>
    private static async Task<string> AskAsync(SslStream stream)
    {
        await stream.WriteAsync("HEAD /nothing HTTP/1.1\r\nHost: peer\r\n\r\n"u8.ToArray(), TestContext.Current.CancellationToken);
        var answer = new StringBuilder();
        var one = new byte[1];
        while (!answer.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal) && await stream.ReadAsync(one, TestContext.Current.CancellationToken) == 1)
        {
            answer.Append((char)one[0]);
        }

        return answer.ToString()[.."HTTP/1.1 404".Length];
    }

    private static string NewKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    private AgentOptions Secure(AgentOptions options) => options with
    {
        Tls = new TlsFiles(_directory.PathOf("ca.crt"), _directory.PathOf("tls.crt"), _directory.PathOf("tls.key")),
        ClusterKeyFile = _directory.PathOf("keys"),
    };

    /// <summary>Posts garbage under a certificate of the identity; under none where that is null.</summary>
    private async Task<HttpStatusCode> PostAsync(TestAgent agent, string? identity)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null;
        var issued = identity is null ? default : _authority.Issue(identity);
        using var own = identity is null ? null : X509Certificate2.CreateFromPem(issued.Certificate, issued.Key);
        if (own is not null)
        {
            handler.SslOptions.ClientCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true);
        }

        using var client = new HttpClient(handler);
        using var answer = await client.PostAsync(
            new Uri($"https://{agent.Peer}{BulkEndpoint.Path}"), new ByteArrayContent("junk"u8.ToArray()), TestContext.Current.CancellationToken);
        return answer.StatusCode;
    }
}
