using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.Containerd.Hosts;
using Peili.LocalCluster.Network;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.Shared;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Upstream;

/// <summary>The agent's connections lead to the server that the node's own files name now.</summary>
public sealed class RegistryTransportTests : IDisposable
{
    private readonly TestDirectory _etc = new();
    private readonly FakeTimeProvider _time = new();

    public RegistryTransportTests()
    {
        _etc.Write("hosts", "");
        _etc.Write("resolv.conf", "nameserver 127.0.0.1\nsearch corp.test\n");
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _etc.Dispose();

    [Fact]
    public async Task A_pooled_connection_is_used_until_the_name_has_other_addresses()
    {
        var port = FreePort.Find().Port;
        await using var former = await StartServerAsync("127.0.0.1", port);
        await using var current = await StartServerAsync("127.0.0.2", port);
        using var resolver = new NodeResolver(Open("hosts"), Open("resolv.conf"), _time);
        using var connection = new RegistryConnection(
            new RegistryHost(""), RegistryHandlers.Through(proxy: null, resolver, _time), () => ClientSettings.Unknown, _time);

        var first = await AskAsync("127.0.0.1 reg.test");
        first.ShouldStartWith("127.0.0.1 ");
        (await AskAsync("127.0.0.2 reg.test\n127.0.0.1 reg.test")).ShouldBe(first, "the same connection");

        // Nothing listens at the first address.
        (await AskAsync("127.0.0.3 reg.test\n127.0.0.2 reg.test")).ShouldStartWith("127.0.0.2 ");

        async Task<string> AskAsync(string hosts)
        {
            _etc.Write("hosts", hosts);
            _time.Advance(TimeSpan.FromSeconds(1));
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://reg.test:{port}/");
            using var response = await connection.SendAsync(request, Cancellation);
            return await response.Content.ReadAsStringAsync(Cancellation);
        }
    }

    [Fact]
    public async Task A_name_outside_the_hosts_file_is_asked_of_the_nodes_server_with_its_search_domain()
    {
        using var server = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)server.Client.LocalEndPoint!).Port;
        using var resolver = new NodeResolver(Open("hosts"), Open("resolv.conf"), _time) { ServerPort = port };
        var lookup = resolver.ResolveAsync("reg", Cancellation);

        for (var family = 0; family < 2; family++)
        {
            var query = await server.ReceiveAsync(Cancellation);
            var end = Array.IndexOf(query.Buffer, (byte)0, 12) + 5;
            Encoding.ASCII.GetString(query.Buffer[12..(end - 5)]).ShouldBe("\u0003reg\u0004corp\u0004test");
            var isForIPv4 = query.Buffer[end - 3] == 1;
            byte[] header = [.. query.Buffer[..2], 0x81, 0x80, 0, 1, 0, (byte)(isForIPv4 ? 1 : 0), 0, 0, 0, 0];
            byte[] record = isForIPv4 ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 10, 0, 0, 7] : [];
            await server.SendAsync((byte[])[.. header, .. query.Buffer[12..end], .. record], query.RemoteEndPoint, Cancellation);
        }

        (await lookup).ShouldBe([IPAddress.Parse("10.0.0.7")]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_issuing_CA_is_trusted_without_its_root_but_not_a_certificate_that_only_names_it(bool isForged)
    {
        using var root = Issue("CN=root", issuer: null, isAuthority: true);
        using var issuing = Issue("CN=issuing", root, isAuthority: true);
        using var forger = Issue("CN=issuing", issuer: null, isAuthority: true);
        using var server = Issue("CN=reg.test", isForged ? forger : issuing, isAuthority: false);
        var settings = new RegistryHost("") { Authorities = [_etc.Write("ca.crt", issuing.ExportCertificatePem())] };
        using var presented = new X509Chain { ChainPolicy = TrustAnchors.CreatePolicy() };
        presented.Build(server).ShouldBeFalse();

        var trust = new CertificateVerifier(settings, _time).Verify(server, presented, SslPolicyErrors.RemoteCertificateChainErrors);

        trust.ShouldBe(isForged ? CertificateTrust.UnknownAuthority : CertificateTrust.Trusted);
    }

    private ResolverFile Open(string name) => new(
        _etc.PathOf(name), () => MountState.Live, _ => throw new InvalidOperationException("not needed"), _time, NullLogger.Instance);

    private static X509Certificate2 Issue(string name, X509Certificate2? issuer, bool isAuthority)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, critical: true));
        if (issuer is null)
        {
            return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        }

        using var issued = request.Create(issuer, new DateTimeOffset(issuer.NotBefore), new DateTimeOffset(issuer.NotAfter), [1]);
        return issued.CopyWithPrivateKey(key);
    }

    /// <summary>Starts a server that responds with its address, and with the port of the client.</summary>
    private static async Task<WebApplication> StartServerAsync(string address, int port)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Parse(address), port));
        var server = builder.Build();
        server.Run(http => http.Response.WriteAsync($"{address} {http.Connection.RemotePort}", http.RequestAborted));
        await server.StartAsync(Cancellation);
        return server;
    }
}
