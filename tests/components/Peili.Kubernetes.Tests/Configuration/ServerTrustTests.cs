using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Tests.Support;

namespace Peili.Kubernetes.Tests.Configuration;

/// <summary>A company's root has signed the cluster's CA. As for kubectl, each certificate of the bundle is a trust anchor.</summary>
public sealed class ServerTrustTests : IDisposable
{
    private readonly List<X509Certificate2> _issued = [];
    private readonly X509Certificate2 _root;
    private readonly X509Certificate2 _cluster;

    public ServerTrustTests()
    {
        _root = Authority("company", issuer: null);
        _cluster = Authority("cluster", _root);
    }

    public void Dispose() => _issued.ForEach(certificate => certificate.Dispose());

    [Fact]
    public async Task Intermediate_is_trusted_whether_or_not_the_server_sends_it()
    {
        (await ConnectsAsync(_cluster, Server(_cluster))).ShouldBeTrue();
        (await ConnectsAsync(_cluster, Server(_cluster), _cluster, _root)).ShouldBeTrue();
    }

    [Fact]
    public async Task Any_certificate_of_a_long_chain_can_be_the_anchor()
    {
        var issuing = Authority("issuing", _cluster);
        var server = Server(issuing);
        foreach (var anchor in new[] { _root, _cluster, issuing, server })
        {
            (await ConnectsAsync(anchor, server, issuing, _cluster)).ShouldBeTrue(anchor.Subject);
        }
    }

    [Fact]
    public async Task Server_may_send_a_renewed_certificate_of_the_same_authority()
    {
        using var key = _cluster.GetECDsaPrivateKey()!;
        var renewed = Issue("cluster", key, _root, days: 2, [.. _cluster.Extensions]);

        (await ConnectsAsync(_cluster, Server(renewed), renewed)).ShouldBeTrue();
    }

    [Theory]
    [InlineData("other")]
    [InlineData("cluster")]
    public async Task Another_authority_under_the_same_root_is_refused(string name)
    {
        var other = Authority(name, _root);

        (await ConnectsAsync(_cluster, Server(other))).ShouldBeFalse();
        (await ConnectsAsync(_cluster, Server(other), other, _cluster, _root)).ShouldBeFalse();
        (await ConnectsAsync(_cluster, Server(_root), _cluster, _root)).ShouldBeFalse();
    }

    [Fact]
    public async Task Expired_certificates_are_refused()
    {
        var expired = Authority("expired", _root, days: -1);

        (await ConnectsAsync(_cluster, Server(_cluster, days: -1))).ShouldBeFalse();
        (await ConnectsAsync(expired, Server(expired))).ShouldBeFalse();
    }

    [Fact]
    public async Task Issuer_that_is_no_authority_is_refused()
    {
        var node = Server(_cluster, name: "node");

        (await ConnectsAsync(_cluster, Server(node), node)).ShouldBeFalse();
        (await ConnectsAsync(node, Server(node))).ShouldBeFalse();
    }

    [Fact]
    public async Task Client_certificate_is_refused_as_that_of_a_server() =>
        (await ConnectsAsync(_cluster, Server(_cluster, usage: "1.3.6.1.5.5.7.3.2"))).ShouldBeFalse();

    private static async Task<bool> ConnectsAsync(X509Certificate2 trusted, X509Certificate2 certificate, params X509Certificate2[] issuers)
    {
        await using var server = await TlsServer.StartAsync(SslStreamCertificateContext.Create(certificate, [.. issuers], offline: true));
        using var client = new ApiClient(
            new ClusterConfiguration { Host = server.Address.OriginalString, CertificateAuthorityData = trusted.ExportCertificatePem() });
        try
        {
            return await client.GetAsync(ConfigMap.ResourceKind, new("n", "a"), TestContext.Current.CancellationToken) is not null;
        }
        catch (ApiException exception) when (exception.Message.Contains("certificate", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private X509Certificate2 Authority(string name, X509Certificate2? issuer, int days = 1)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return Issue(name, key, issuer, days, [X509BasicConstraintsExtension.CreateForCertificateAuthority()]);
    }

    private X509Certificate2 Server(X509Certificate2 issuer, int days = 1, string name = "api", string usage = "1.3.6.1.5.5.7.3.1")
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        return Issue(name, key, issuer, days, [names.Build(), new X509EnhancedKeyUsageExtension([new Oid(usage)], critical: false)]);
    }

    private X509Certificate2 Issue(string name, ECDsa key, X509Certificate2? issuer, int days, List<X509Extension> extensions)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        extensions.ForEach(request.CertificateExtensions.Add);
        using var issuerKey = issuer?.GetECDsaPrivateKey();
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.Create(
            issuer?.SubjectName ?? request.SubjectName,
            X509SignatureGenerator.CreateForECDsa(issuerKey ?? key),
            now.AddDays(-2),
            now.AddDays(days),
            RandomNumberGenerator.GetBytes(8));
        _issued.Add(certificate.CopyWithPrivateKey(key));
        return _issued[^1];
    }
}
