using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using k8s;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Tests.Support;
using Peili.LocalCluster.Security;

namespace Peili.Kubernetes.Tests.Rest;

/// <summary>Gaps of KubernetesClient that the library closes. If the package alone passes one of these, the addition can go.</summary>
[Collection(AloneCollection.Name)]
public sealed class PackageGapTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_certificate_of_the_clusters_authority_for_another_name_is_rejected()
    {
        using var authority = new CertificateAuthority();
        await using var server = await TlsServer.StartAsync(authority);
        var configuration = new ClusterConfiguration { Host = server.Address.OriginalString, TlsServerName = "other.test" };
        using var client = new ApiClient(new ClusterConfiguration(configuration) { CertificateAuthorityData = authority.Pem });
        configuration.SslCaCerts = [X509Certificate2.CreateFromPem(authority.Pem)];
        using var package = new k8s.Kubernetes(configuration);

        (await package.CoreV1.ReadNamespacedConfigMapAsync("a", "n", cancellationToken: Cancellation)).ShouldNotBeNull();
        await Should.ThrowAsync<ApiException>(() => client.GetAsync(ConfigMap.ResourceKind, new("n", "a"), Cancellation));
    }

    [Theory]
    [InlineData("users: [{name: u, user: {token: t}}]\n---\nusers: []")]
    [InlineData("users: [{name: u, user: {token: t, as: jane, as-user-extra: {scopes: [x]}}}]")]
    [InlineData("users: [{name: u, user: {tokenFile: token}}]")]
    [InlineData("users: [{name: u, user: {}}]")]
    [InlineData("users: [null, {name: u, user: {token: t}}]")]
    public void Kubeconfigs_that_kubectl_accepts_are_accepted(string users)
    {
        var file = Path.GetTempFileName();
        try
        {
            const string Context =
                "clusters: [{name: c, cluster: {server: 'https://c'}}]\ncontexts: [{name: x, context: {cluster: c, user: u}}]";
            File.WriteAllText(file, $"{Context}\n{users}");

            Should.Throw<Exception>(() => KubernetesClientConfiguration.BuildConfigFromConfigFile(file, "x"));
            ClusterConfiguration.Build(KubeConfig.Load(file), "x").Host.ShouldBe("https://c");
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("NO_PROXY", "localhost,.svc, 10.96.0.0/12", true)]
    [InlineData("no_proxy", "10.96.0.1:443", true)]
    [InlineData("NO_PROXY", "10.0.0.0/24", false)]
    public async Task The_proxy_is_bypassed_as_in_Go_programs(string variable, string value, bool isBypassed)
    {
        string[] names = ["HTTPS_PROXY", "NO_PROXY", "no_proxy"];
        var before = names.ToDictionary(name => name, Environment.GetEnvironmentVariable);
        Array.ForEach(names, name => Environment.SetEnvironmentVariable(name, name == variable ? value : null));
        Environment.SetEnvironmentVariable("HTTPS_PROXY", "http://proxy.test:3128");
        try
        {
            // The handler's connections are recorded and never made.
            using var recorder = new ConnectionRecorder();
            using var client = new ApiClient(new ClusterConfiguration { Host = "https://10.96.0.1" }, null, recorder);

            await Should.ThrowAsync<ApiException>(() => client.DeleteAsync(ConfigMap.ResourceKind, new("n", "a"), Cancellation));

            recorder.Target!.Host.ShouldBe(isBypassed ? "10.96.0.1" : "proxy.test");
        }
        finally
        {
            Array.ForEach(names, name => Environment.SetEnvironmentVariable(name, before[name]));
        }
    }

    private sealed class ConnectionRecorder : DelegatingHandler
    {
        public DnsEndPoint? Target { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            ((SocketsHttpHandler)InnerHandler!).ConnectCallback = (context, _) =>
            {
                Target = context.DnsEndPoint;
                throw new SocketException((int)SocketError.ConnectionRefused);
            };
            return base.SendAsync(request, cancellationToken);
        }
    }
}
