using Peili.AgentApi.Reports.Checks;
using Peili.Flavors;

namespace Peili.NodeAgent.Tests.Flavors;

/// <summary>Checks of k3s and RKE2 with only the directories that the agent's pod mounts.</summary>
public sealed class RancherTests
{
    private const string ContentStore = "io.containerd.content.v1.content";

    [Theory]
    [InlineData("k3s", "127.0.0.1:6443")]
    [InlineData("k3s", "[::1]:6443")]
    [InlineData("rke2", "127.0.0.1:9345")]
    public void Embedded_registry_is_found_by_its_hosts_file(string flavor, string address)
    {
        using var host = new GoldenHost(flavor);
        Directory.Delete(host.Root.At("/etc/rancher"), recursive: true);
        var client = $"/var/lib/rancher/{flavor}/agent/client-{flavor}-controller";
        var file = $"{host.Flavor.Paths.Hosts}/{address}/hosts.toml";
        host.Write(file, $"server = \"https://{address}/v2\"\nclient = [[\"{client}.crt\", \"{client}.key\"]]\n[host]\n");

        host.Check().Findings.Single(finding => finding.Reason == Finding.EmbeddedRegistry).Evidence.ShouldBe($"{file}:2");
    }

    [Fact]
    public void Another_registry_on_loopback_is_not_the_embedded_registry()
    {
        using var host = new GoldenHost("k3s");
        host.Write($"{host.Flavor.Paths.Hosts}/127.0.0.1:5000/hosts.toml", "server = \"http://127.0.0.1:5000/v2\"\n[host]\n");

        host.Check().Verdict.ShouldBe(FlavorVerdict.Compatible);
    }

    [Theory]
    [InlineData("k3s")]
    [InlineData("rke2")]
    public void Moved_data_directory_is_reported_with_the_paths_to_set(string flavor)
    {
        using var host = new GoldenHost(flavor);

        var report = host.Check(daemon: new() { Version = "v2.1.5-k3s1", ContentRoot = $"/data/agent/containerd/{ContentStore}" });

        report.Findings.Single(finding => finding.Reason == Finding.ConfigurationNotVisible).Remedy.ShouldNotBeNull().ShouldEndWith(
            "configPath to /data/agent/etc/containerd/config.toml, hostsPath to /data/agent/etc/containerd/certs.d "
            + $"and contentPath to /data/agent/containerd/{ContentStore}.");
    }

    [Fact]
    public void Moved_root_alone_keeps_the_default_configuration_file()
    {
        using var host = new GoldenHost("k3s");

        var report = host.Check(daemon: new() { Version = "v2.1.5-k3s1", ContentRoot = $"/data/containerd/{ContentStore}" });

        report.ConfigFiles.ShouldBe([host.Flavor.Paths.Config!]);
        report.Findings.Where(finding => finding.Severity == FindingSeverity.Error)
            .Select(finding => finding.Reason).ShouldBe([Finding.ContentPathNotMounted]);
    }
}
