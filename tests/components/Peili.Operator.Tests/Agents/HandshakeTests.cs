using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Peili.AgentApi;
using Peili.Operator.Mirror.Installation;

namespace Peili.Operator.Tests.Agents;

public sealed class HandshakeTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_operator_downloads_no_issuer_that_a_certificate_names()
    {
        using var issuers = new TcpListener(IPAddress.Loopback, 0);
        issuers.Start();
        using var agent = new TcpListener(IPAddress.Loopback, 0);
        agent.Start();
        using var certificate = IssueByUnknownAuthority($"http://{issuers.LocalEndpoint}/ca.crt");
        var credentials = new OperatorCredentials(TimeProvider.System);
        credentials.Follow(Trust.Create(DateTimeOffset.UtcNow));
        using var client = new AgentClient(credentials.ForAgents, TimeProvider.System, TimeSpan.FromMinutes(1));
        var serving = ServeAsync(agent, certificate);

        var endpoint = new AgentEndpoint("a", (IPEndPoint)agent.LocalEndpoint);
        await Should.ThrowAsync<AgentUnreachableException>(() => client.StatusAsync(endpoint, Cancellation));

        // The server's end of a rejected handshake may fail too.
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        issuers.Pending().ShouldBeFalse();
    }

    private static async Task ServeAsync(TcpListener listener, X509Certificate2 certificate)
    {
        var context = SslStreamCertificateContext.Create(certificate, [], offline: true);
        await using var tls = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(Cancellation), ownsSocket: true));
        await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = context }, Cancellation);
    }

    private static X509Certificate2 IssueByUnknownAuthority(string issuerUrl)
    {
        using var issuerKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=agent", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(ocspUris: null, caIssuersUris: [issuerUrl]));
        var now = DateTimeOffset.UtcNow;
        var signer = X509SignatureGenerator.CreateForECDsa(issuerKey);
        using var issued = request.Create(new X500DistinguishedName("CN=unknown"), signer, now.AddDays(-1), now.AddDays(1), [1]);
        return issued.CopyWithPrivateKey(key);
    }
}
