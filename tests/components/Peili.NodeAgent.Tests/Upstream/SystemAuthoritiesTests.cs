using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Peili.Containerd;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Security;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Upstream;

/// <summary>The real program and a registry with TLS, which says what a tag means.</summary>
public sealed class SystemAuthoritiesTests(Nodes nodes)
{
    [Theory]
    [InlineData("SSL_CERT_FILE", true, 200)]
    [InlineData("SSL_CERT_DIR", true, 200)]
    [InlineData("SSL_CERT_FILE", false, 404)]
    [InlineData("SSL_CERT_DIR", false, 404)]
    public async Task A_registry_is_trusted_as_the_system_says(string variable, bool isTrusted, int expected)
    {
        using var authority = new CertificateAuthority();
        using var other = new CertificateAuthority();
        await using var registry = await StartRegistryAsync(authority, nodes.Image.Target);
        using var files = new TestDirectory();
        Directory.CreateDirectory(files.PathOf("trusted"));
        Directory.CreateDirectory(files.PathOf("certs.d/registry.test"));
        files.Write("trusted/ca.pem", isTrusted ? authority.Pem : other.Pem);
        files.Write("trusted/README", "no certificate");
        var url = registry.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single();
        files.Write("certs.d/registry.test/hosts.toml", $"server = \"{url}\"\n\n[host]\n");
        HostsTarget.SetReleased(files.PathOf("state"), released: true);
        var (address, peer) = (FreePort.Find(), FreePort.Find());
        await using var agent = AgentExecutable.Start(
            [
                "serve", "--insecure", "--containerd-socket", (await nodes.HoldingAsync()).Socket, "--state-path", files.PathOf("state"), "--hosts-dir", files.PathOf("certs.d"),
                "--registry-address", $"{address}", "--peer-address", $"{peer}", "--advertise-address", $"{peer}", "--ops-address", $"{FreePort.Find()}", "--registry-auth", "none",
            ],
            [KeyValuePair.Create(variable, files.PathOf(variable == "SSL_CERT_DIR" ? "trusted" : "trusted/ca.pem"))]);
        (await agent.Output.ReadLineAsync(TestContext.Current.CancellationToken)).ShouldBe("ready");

        async Task<int> AskAsync(string reference) => (await RawClient.GetAsync(address, $"/v2/registry.test/team/app/manifests/{reference}")).Status;
        await Eventually.IsTrueAsync(async () => await AskAsync($"{nodes.Image.Target}") == 200, "it knows its images");

        // On a busy machine the first probe can be so late that the registry counts as silent.
        await Eventually.IsTrueAsync(async () => await AskAsync("1") == expected, $"the tag gets {expected}");
    }

    /// <summary>As on RHEL, whose bundle is behind two absolute links.</summary>
    [Fact]
    public void A_pod_finds_the_bundle_of_its_node_and_parses_only_the_issuer()
    {
        using var authority = new CertificateAuthority();
        using var node = new TestDirectory();
        Directory.CreateDirectory(node.PathOf("etc/pki/tls/certs"));
        Directory.CreateDirectory(node.PathOf("etc/ssl"));
        var bundle = node.Write("etc/pki/extracted.pem", $"# comment\r\n{authority.Pem.ReplaceLineEndings("\r\n")}");
        File.CreateSymbolicLink(node.PathOf("etc/ssl/certs"), "/etc/pki/tls/certs");
        File.CreateSymbolicLink(node.PathOf("etc/pki/tls/certs/ca-bundle.crt"), "/etc/pki/extracted.pem");
        using var server = X509Certificate2.CreateFromPem(authority.Issue(identity: null, address: IPAddress.Loopback).Certificate);

        var files = SystemAuthorities.FindFiles(new HostRoot(node.Path), bundleFile: null, directories: null);

        files.ShouldBe([bundle]);
        using var issuer = SystemAuthorities.FindIssuers([server], files.Concat(SystemAuthorities.FindFiles(HostRoot.Own, null, null)))
            .ShouldHaveSingleItem();
        issuer.Subject.ShouldBe(server.Issuer);
    }

    /// <summary>As on SUSE, whose bundle is outside the mounted folder.</summary>
    [Fact]
    public void A_pod_finds_the_single_files_of_a_node_without_a_bundle()
    {
        using var node = new TestDirectory();
        Directory.CreateDirectory(node.PathOf("etc/ssl/certs"));
        var company = node.Write("etc/ssl/certs/Company.pem", "");

        SystemAuthorities.FindFiles(new HostRoot(node.Path), bundleFile: null, directories: null).ShouldContain(company);
    }

    private static async Task<WebApplication> StartRegistryAsync(CertificateAuthority authority, Digest tagged)
    {
        var (certificate, key) = authority.Issue(identity: null, address: IPAddress.Loopback);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration().ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0, listener => listener.UseHttps(X509Certificate2.CreateFromPem(certificate, key))));
        var registry = builder.Build();
        registry.Run(context =>
        {
            context.Response.Headers["Docker-Content-Digest"] = $"{tagged}";
            return Task.CompletedTask;
        });
        await registry.StartAsync(TestContext.Current.CancellationToken);
        return registry;
    }
}
