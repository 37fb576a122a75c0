using System.Net;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Upstream;

/// <summary>Who is asked whether a registry answers: whom containerd asks after the agent.</summary>
public sealed class UpstreamRoutesTests
{
    private const string Agent = "[host.\"http://127.0.0.1:29950\"]\n";

    [Theory]
    [InlineData("docker.io", "", "https://registry-1.docker.io/v2")]
    [InlineData("quay.io", "", "https://quay.io/v2")]
    [InlineData("localhost:5000", "", "http://localhost:5000/v2")]
    [InlineData("docker.io", Agent, "https://registry-1.docker.io/v2")]
    [InlineData("docker.io", "server = \"https://cache.test\"\n" + Agent, "https://cache.test/v2")]
    [InlineData("docker.io", Agent + "[host.\"http://cache.test/hub\"]\n[host.\"b.test/v2\"]\n", "http://cache.test/hub/v2 https://b.test/v2 https://registry-1.docker.io/v2")]
    [InlineData("docker.io", Agent + "[host.\"http://cache.test/hub\"]\noverride_path = true\n", "http://cache.test/hub https://registry-1.docker.io/v2")]
    [InlineData("docker.io", Agent + "[host.\"http://blobs.test\"]\ncapabilities = [\"pull\"]\n", "https://registry-1.docker.io/v2")]
    [InlineData("docker.io", "server = \"http://127.0.0.1:29950\"\n" + Agent, "")]
    [InlineData("reg.test:5000", Agent + "[host.\"http://reg.test:5000\"]\n[host.\"http://reg.test:5000/cache\"]\n", "http://reg.test:5000/v2 http://reg.test:5000/cache/v2")]
    [InlineData("reg.test", Agent + "[host.\"http://reg.test\"]\n", "http://reg.test/v2 https://reg.test/v2")]
    public void They_are_those_of_hosts_toml(string registry, string toml, string expected)
    {
        using var hosts = new TestDirectory();
        Directory.CreateDirectory(hosts.PathOf("_default"));
        hosts.Write("_default/hosts.toml", toml);
        var options = TestOptions.Default with { HostsDirectory = hosts.Path, RegistryAddress = IPEndPoint.Parse("127.0.0.1:29950") };

        string.Join(' ', new UpstreamRoutes(options).Of(registry).Select(host => host.Url)).ShouldBe(expected);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(Agent, true)]
    [InlineData("[host.\"http://127.0.0.1:29950/upstream\"]\n" + Agent, true)]
    public void A_host_is_certain_only_if_its_file_names_the_agent(string toml, bool isCertain)
    {
        using var hosts = new TestDirectory();
        Directory.CreateDirectory(hosts.PathOf("reg.test"));
        hosts.Write("reg.test/hosts.toml", toml);
        var options = TestOptions.Default with { HostsDirectory = hosts.Path, RegistryAddress = IPEndPoint.Parse("127.0.0.1:29950") };

        new UpstreamRoutes(options).Of("reg.test").ShouldHaveSingleItem().IsCertain.ShouldBe(isCertain);
    }

    [Fact]
    public void A_registry_on_localhost_is_tried_by_HTTPS_first() =>
        new UpstreamRoutes(TestOptions.Default).Of("localhost:5443").ShouldHaveSingleItem().AsSecured()
            .Url.ShouldBe("https://localhost:5443/v2");

    [Fact]
    public void A_registrys_own_folder_counts_alone()
    {
        using var hosts = new TestDirectory();
        Directory.CreateDirectory(hosts.PathOf("_default"));
        Directory.CreateDirectory(hosts.PathOf("registry.test_5000_"));
        hosts.Write("_default/hosts.toml", "server = \"https://everywhere.test\"\n");
        hosts.Write("registry.test_5000_/hosts.toml", "server = \"https://cache.test\"\n");
        var routes = new UpstreamRoutes(TestOptions.Default with { HostsDirectory = hosts.Path });

        routes.Of("registry.test:5000").ShouldHaveSingleItem().Url.ShouldBe("https://cache.test/v2");
        routes.HasOwn("registry.test:5000").ShouldBeTrue();
        routes.HasOwn("quay.io").ShouldBeFalse();
    }
}
