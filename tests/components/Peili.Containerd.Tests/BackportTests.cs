using System.Text;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.Containerd.Tests.Hosts;

namespace Peili.Containerd.Tests;

/// <summary>Rules that containerd changed in a patch release.</summary>
public sealed class BackportTests
{
    private const string Agent = "http://127.0.0.1:29950/v2";
    private const string Server = "https://server.test/v2";
    private const string Hub = "https://registry-1.docker.io/v2";

    [Theory]
    [InlineData(31, new[] { Hub }, new[] { Agent, Hub, Server })]
    [InlineData(32, new[] { Server }, new[] { Agent, Server })]
    public void Server_without_a_host_table_replaces_the_registry(int patch, string[] before, string[] after)
    {
        var release = new ReleaseNumber(1, 7, patch);
        using var certs = new CertsDirectory();
        certs.Write("docker.io/hosts.toml", $"server = \"{Server}\"\n");
        Asked().ShouldBe(before);

        certs.Configure(new HostsSettings { Registries = ["docker.io"], Hosts = [CertsDirectory.Entry], Releases = [release] });

        Asked().ShouldBe(after);

        IEnumerable<string> Asked() => HostsInForce.Find([certs.Path], "docker.io", release, path => HostsFolder.Read(HostRoot.Own, path))
            .Hosts.Select(host => host.Endpoint("docker.io"));
    }

    [Theory]
    [InlineData(6, false)]
    [InlineData(7, true)]
    public void Invalid_dial_timeout_invalidates_the_file(int patch, bool isIgnored)
    {
        var folder = new HostsFolder("/certs.d/docker.io", Encoding.UTF8.GetBytes($"[host.'{Server}']\ndial_timeout = 'soon'\n"), []);

        (HostsInForce.Read(folder, new ReleaseNumber(2, 0, patch)).Ignored is not null).ShouldBe(isIgnored);
    }

    [Theory]
    [InlineData(6, 31, false)]
    [InlineData(6, 32, true)]
    [InlineData(7, 16, false)]
    [InlineData(7, 17, true)]
    public void Unknown_configuration_version_is_rejected(int minor, int patch, bool isRejected) =>
        new ReleaseNumber(1, minor, patch).RejectsUnknownConfigVersion.ShouldBe(isRejected);

    [Theory]
    [InlineData(13, "k8s.gcr.io/pause:3.5")]
    [InlineData(14, "registry.k8s.io/pause:3.5")]
    public void Sandbox_image_moves_to_the_new_registry(int patch, string image) =>
        new ReleaseNumber(1, 5, patch).DefaultSandboxImage.ShouldBe(image);
}
