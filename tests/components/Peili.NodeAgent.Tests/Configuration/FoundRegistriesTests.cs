using System.Net;
using System.Runtime.CompilerServices;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Configuration;

/// <summary>registries.yaml files of real nodes (<c>Registries</c>; names are changed): behind the agent, containerd asks the hosts that k3s makes of them.</summary>
public sealed class FoundRegistriesTests : IDisposable
{
    private const string Agent = "http://127.0.0.1:29950/v2";

    private static readonly ReleaseNumber[] s_releases = [new(1, 7, 0), new(2, 1, 0)];

    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("01-four-same-endpoint", "docker.io cache.corp.test/v2 registry-1.docker.io/v2, ghcr.io cache.corp.test/v2 ghcr.io/v2, quay.io cache.corp.test/v2 quay.io/v2, registry.k8s.io cache.corp.test/v2 registry.k8s.io/v2")]
    [InlineData("03-document-start-ca", "docker.io hub.corp.test/v2 registry-1.docker.io/v2, hub.corp.test hub.corp.test/v2, quay.corp.test quay.corp.test/v2, quay.io quay.corp.test/v2 quay.io/v2")]
    [InlineData("05-loopback-endpoint", "boot.corp.test http://127.0.0.1:9080/v2 boot.corp.test/v2")]
    [InlineData("07-top-level-host", "")]
    [InlineData("09-proxy-path-ca", "docker.io harbor.corp.test/v2/proxy_cache registry-1.docker.io/v2, harbor.corp.test harbor.corp.test/v2")]
    [InlineData("11-wildcard-and-template", "cache.corp.test cache.corp.test/v2, docker.io cache.corp.test/v2 registry-1.docker.io/v2")]
    [InlineData("13-four-spaces", "docker.io http://reg.corp.test/v2 registry-1.docker.io/v2, quay.io http://reg.corp.test/v2 quay.io/v2")]
    [InlineData("15-null-config-extra-endpoint", "172.16.238.4:5000 http://172.16.238.4:5000/v2 172.16.238.4:5000/v2, reg.corp.test reg.corp.test/docker reg.corp.test/v2")]
    [InlineData("17-skip-verify-one-up", "registry.localhost http://registry.localhost:80/v2 registry.localhost/v2")]
    [InlineData("19-empty-texts", "reg.corp.test reg.corp.test/v2")]
    [InlineData("21-localhost-for-two", "docker.io http://localhost:5000/v2 registry-1.docker.io/v2")]
    [InlineData("23-empty-sections-below-mirrors", "registry.localhost:5000 http://registry.localhost:5000/v2 registry.localhost:5000/v2")]
    [InlineData("25-ip-port-skip", "192.168.1.250:5000 http://192.168.1.250:5000/v2 192.168.1.250:5000/v2")]
    [InlineData("27-trailing-slash-and-default", "docker.io reg.corp.test/v2 registry-1.docker.io/v2, k8s.gcr.io reg.corp.test/v2 k8s.gcr.io/v2, reg.corp.test reg.corp.test/v2")]
    [InlineData("29-configs-by-registry", "docker.io nexus.corp.test:9000/v2 registry-1.docker.io/v2, quay.io nexus.corp.test:9001/v2 quay.io/v2")]
    [InlineData("31-upper-case-host", "registry.CORP.test registry.CORP.test/v2")]
    [InlineData("33-other-schema", "")]
    [InlineData("35-wildcard-null", "")]
    [InlineData("37-auth-only", "reg.corp.test reg.corp.test/v2")]
    public void Containerd_asks_the_agent_and_then_what_k3s_names(string file, string expected)
    {
        var registries = RegistriesFile.Read(Path.Combine(Folder(), $"{file}.yaml"));
        var certs = _directory.PathOf("certs.d");
        var hosts = new HostsDirectory(certs, _directory.PathOf("state"));

        var agent = HostsTarget.Agent(new IPEndPoint(IPAddress.Loopback, 29950), secret: null, certificate: null);
        hosts.Configure(HostsTarget.Settings(
            new HostsWishes { Registries = registries }, [], agent, new HostsReading(HostsSettings.AllReleases, [], [])));

        foreach (var release in s_releases)
        {
            var asked = Directory.GetDirectories(certs).Select(folder => Path.GetFileName(folder)).Where(folder => folder != HostsDirectory.Default).Order(StringComparer.Ordinal)
                .Select(registry => $"{registry} {string.Join(' ', Ask(certs, registry, release))}");
            string.Join(", ", asked).Replace("https://", string.Empty, StringComparison.Ordinal).ShouldBe(expected, $"containerd {release}");
            Ask(certs, "far.test", release).ShouldBe(["https://far.test/v2"]);
        }

        hosts.Cleanup();
        Directory.Exists(certs).ShouldBeFalse();
    }

    /// <summary>The hosts behind the agent.</summary>
    private static IEnumerable<string> Ask(string certs, string registry, ReleaseNumber release)
    {
        var hosts = HostsInForce.Find([certs], registry, release, path => HostsFolder.Read(HostRoot.Own, path)).Hosts.Select(host => host.Endpoint(registry)).ToArray();
        hosts[0].ShouldBe(Agent);
        return hosts.Skip(1);
    }

    private static string Folder([CallerFilePath] string source = "") => Path.Combine(Path.GetDirectoryName(source)!, "Registries");
}
