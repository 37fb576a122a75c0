using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using k8s.Exceptions;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Tests.Support;
using Peili.LocalCluster.Security;
using Peili.TestSupport.Files;

namespace Peili.Kubernetes.Tests.Configuration;

/// <summary>Client certificates, from the kubeconfig and from a credential plugin.</summary>
public sealed class ClientCertificateTests : IDisposable
{
    private const string FromFiles = "{client-certificate: user.crt, client-key: user.key}";
    private const string FromPlugin = "{exec: {apiVersion: client.authentication.k8s.io/v1, command: cat, args: ['ANSWER']}}";

    private static readonly DateTimeOffset s_now = DateTimeOffset.UtcNow;

    private readonly TestDirectory _directory = new();
    private readonly CertificateAuthority _authority = new();

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(FromFiles)]
    [InlineData(FromPlugin)]
    [InlineData("{client-certificate: user.crt, client-key: user.key, exec: {apiVersion: client.authentication.k8s.io/v1, command: no}}")]
    public async Task The_intermediate_is_sent_with_the_certificate(string user)
    {
        using var root = X509Certificate2.CreateFromPem(_authority.Pem, _authority.KeyPem);
        using var teamKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=team", teamKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var team = request.Create(root, s_now.AddDays(-1), s_now.AddDays(1), [1]);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var person = Issue(new PublicKey(key), team.SubjectName, teamKey);

        var shown = await LogInAsync(user, $"{person.ExportCertificatePem()}\n{team.ExportCertificatePem()}", key.ExportECPrivateKeyPem());

        shown.ShouldBe(person.Thumbprint);
    }

    [Theory]
    [InlineData(FromFiles)]
    [InlineData(FromPlugin)]
    public async Task An_Ed25519_key_is_named_with_the_way_round(string user)
    {
        using var issuerKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var publicKey = new PublicKey(new Oid("1.3.101.112"), parameters: null, new AsnEncodedData(new byte[32]));
        using var person = Issue(publicKey, new X500DistinguishedName("CN=peili test"), issuerKey);

        var refusal = await Should.ThrowAsync<KubeConfigException>(() => LogInAsync(user, person.ExportCertificatePem(), "unread"));

        refusal.Message.ShouldContain("cannot use an Ed25519 key. Log in with an RSA or ECDSA key");
    }

    private static X509Certificate2 Issue(PublicKey key, X500DistinguishedName issuer, ECDsa issuerKey) =>
        new CertificateRequest(new X500DistinguishedName("CN=person"), key, HashAlgorithmName.SHA256)
            .Create(issuer, X509SignatureGenerator.CreateForECDsa(issuerKey), s_now.AddDays(-1), s_now.AddDays(1), [2]);

    /// <summary>Returns the thumbprint of the certificate that the server has accepted.</summary>
    private async Task<string?> LogInAsync(string user, string chain, string key)
    {
        await using var server = await TlsServer.StartAsync(_authority);
        var answer = new JsonObject
        {
            ["apiVersion"] = "client.authentication.k8s.io/v1",
            ["kind"] = "ExecCredential",
            ["status"] = new JsonObject { ["clientCertificateData"] = chain, ["clientKeyData"] = key },
        };
        _directory.Write("ca.crt", _authority.Pem);
        _directory.Write("user.crt", chain);
        _directory.Write("user.key", key);
        var answerFile = _directory.Write("answer", answer.ToJsonString());
        var file = _directory.Write("config", $$"""
            contexts: [{name: x, context: {cluster: c, user: u} }]
            clusters: [{name: c, cluster: {server: '{{server.Address}}', certificate-authority: ca.crt} }]
            users: [{name: u, user: {{user.Replace("ANSWER", answerFile, StringComparison.Ordinal)}} }]
            """);

        using var client = new ApiClient(ClusterConfiguration.Build(KubeConfig.Load(file), "x"));
        return (await client.GetAsync(ConfigMap.ResourceKind, new("n", "a"), TestContext.Current.CancellationToken))!.Metadata.Uid;
    }
}
