using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd.Hosts;
using Peili.LocalCluster.Network;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Status.Control;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Clients;

/// <summary>The effect of a platform's entry. This containerd has no CRI, so its cgroup is unknown and the test passes for it.</summary>
public sealed class PlatformEntryTests(Nodes nodes) : IDisposable
{
    /// <summary>Not even root may write there.</summary>
    private const string ReadOnlyFolder = "/proc/sys/fs";

    private readonly TestDirectory _directory = new();

    private string Hosts => _directory.PathOf("hosts");

    private string Layer => $"/v2/team/app/blobs/{nodes.Layer}?ns=unknown.test";

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("talos")]
    [InlineData("gke")]
    public async Task The_secret_is_required_where_only_the_agents_own_entries_name_it(string flavor)
    {
        await using var agent = await StartAsync(flavor, Hosts);

        (await RawClient.GetAsync(agent.Registry, Layer)).Status.ShouldBe(404);
        (await RawClient.GetAsync(agent.Registry, Layer, SecretOf(agent))).Status.ShouldBe(200);
        AuthenticationOf(agent).ShouldBe("header");
    }

    [Theory]
    [InlineData("talos")]
    [InlineData("gke")]
    public async Task The_platform_adds_and_removes_its_entry_while_the_agent_runs(string flavor)
    {
        await using var agent = await StartAsync(flavor, Hosts);
        (await RawClient.GetAsync(agent.Registry, Layer)).Status.ShouldBe(404);

        var folder = PlatformNode.NameAgent(Hosts, agent.Registry);
        (await RawClient.GetAsync(agent.Registry, Layer)).Status.ShouldBe(200);
        AuthenticationOf(agent).ShouldBe("none");

        Directory.Delete(folder, recursive: true);
        (await RawClient.GetAsync(agent.Registry, Layer)).Status.ShouldBe(404);
        AuthenticationOf(agent).ShouldBe("header");
    }

    /// <summary>Without a fallback to the registry, the agent names itself as the last host, and leaves the secret out there.</summary>
    [Fact]
    public async Task An_entry_with_the_agents_certificate_is_not_the_platforms()
    {
        await using var agent = await StartAsync("talos", Hosts);
        using var certificate = RegistryCertificate.Create(agent.Registry);
        var server = new RegistryHost($"https://{agent.Registry}") { InlineCertificate = certificate.ExportCertificatePem() };
        using var written = ProbeFolder.Create(Hosts, server);

        Directory.Move(Path.Combine(Hosts, written.Registry), Path.Combine(Hosts, "registry.test"));

        (await RawClient.GetAsync(agent.Registry, Layer)).Status.ShouldBe(404);
    }

    [Fact]
    public async Task On_other_flavors_an_entry_without_the_secret_opens_nothing()
    {
        await using var agent = await StartAsync("kubeadm", Hosts);

        PlatformNode.NameAgent(Hosts, agent.Registry);

        (await RawClient.GetAsync(agent.Registry, Layer)).Status.ShouldBe(404);
    }

    [Fact]
    public async Task Where_only_the_platform_writes_a_client_needs_the_secret_only_to_introduce_a_registry()
    {
        await using var agent = await StartAsync("eks-bottlerocket", ReadOnlyFolder);
        var known = agent.Services.GetRequiredService<KnownRegistries>();

        (await RawClient.GetAsync(agent.Registry, Layer)).Status.ShouldBe(200);
        known.Contains("unknown.test").ShouldBeFalse();

        (await RawClient.GetAsync(agent.Registry, Layer, SecretOf(agent))).Status.ShouldBe(200);
        known.Contains("unknown.test").ShouldBeTrue();
    }

    [Fact]
    public async Task The_status_shows_that_an_unknown_cgroup_leaves_the_port_open()
    {
        await using var agent = await StartAsync("eks-bottlerocket", ReadOnlyFolder);

        (await RawClient.GetAsync(agent.Registry, Layer)).Status.ShouldBe(200);

        var status = agent.Services.GetRequiredService<NodeStatus>().ReadEssentials();
        (status.HasChecksCgroup, status.ChecksCgroup).ShouldBe((true, false));
    }

    [Fact]
    public async Task A_pod_that_names_the_agent_as_its_registry_gets_nothing_by_digest()
    {
        await using var agent = await StartAsync("eks-bottlerocket", ReadOnlyFolder);
        using var client = await RawClient.ConnectAsync(agent.Registry);

        await client.SendAsync("HEAD", $"/v2/registry.test/team/app/manifests/{nodes.Image.Target}", "User-Agent: containerd/v2.1.0");

        (await client.ReadHeadAsync()).Status.ShouldBe(404);
    }

    [Theory]
    [InlineData("kubeadm")]
    [InlineData("talos")]
    public async Task There_is_no_secret_where_a_person_has_turned_it_off(string flavor)
    {
        await using var agent = await StartAsync(flavor, Hosts, RegistryAuthentication.None);

        agent.Services.GetRequiredService<RegistryAccess>().Secret.ShouldBeNull();
        (await RawClient.GetAsync(agent.Registry, Layer)).Status.ShouldBe(200);
    }

    private static string SecretOf(TestAgent agent) =>
        $"{RegistrySecretFile.HeaderName}: {agent.Services.GetRequiredService<RegistryAccess>().Secret.ShouldNotBeNull()}";

    private static string AuthenticationOf(TestAgent agent) =>
        agent.Services.GetRequiredService<NodeStatus>().ReadEssentials().RegistryAuth;

    private async Task<TestAgent> StartAsync(
        string flavor, string hosts, RegistryAuthentication authentication = RegistryAuthentication.Header) =>
        await TestAgent.StartAsync(await nodes.HoldingAsync(), [], options => options with
        {
            Flavor = flavor,
            HostsDirectory = hosts,
            RegistryAddress = FreePort.Find(),
            RegistryAuthentication = authentication,
            ResolveTags = TagResolution.WhenUpstreamDown,
        });
}
