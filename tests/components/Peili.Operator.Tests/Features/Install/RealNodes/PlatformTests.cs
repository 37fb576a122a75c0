using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;
using Peili.TestSupport;

namespace Peili.Operator.Tests.Features.Install.RealNodes;

/// <summary>First run, rollback and upgrade, on one cluster with an imitated node of each platform. k3s has its own tests.</summary>
public sealed class PlatformTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_platform_mirrors_after_install_and_those_whose_settings_name_the_agent_survive_rollback_and_upgrade()
    {
        var whyNot = ImitatedPlatform.WhyNoTalos ?? PreviousRelease.WhyNoImages;
        Assert.SkipWhen(whyNot is not null, whyNot ?? "");
        await using var cluster = await RealCluster.StartAsync(nodes: 0, importsImages: false);
        using var release = await UnpackedRelease.CreateAsync();
        ImitatedPlatform[] platforms =
            [ImitatedPlatform.Talos113, ImitatedPlatform.Gke, ImitatedPlatform.Eks, ImitatedPlatform.Aks, ImitatedPlatform.Bottlerocket];
        foreach (var platform in platforms)
        {
            await cluster.Kubernetes.AddNodeAsync(platform.ToNodeOptions(), Cancellation);
        }

        // The security group of Terraform's EKS module passes no UDP between nodes.
        var eks = cluster.Nodes[Array.IndexOf(platforms, ImitatedPlatform.Eks)];
        foreach (var other in cluster.Nodes.Where(node => node != eks))
        {
            await eks.Machine.BlockUdpAsync(other.Machine, Cancellation);
            await other.Machine.BlockUdpAsync(eks.Machine, Cancellation);
        }

        await NameAgentInSettingsAsync(cluster.Nodes[^1]);
        var installed = await ShouldSucceedAsync(cluster, release.RunAsync(cluster, "install"));
        foreach (var (node, platform) in cluster.Nodes.Zip(platforms))
        {
            installed.ShouldMatch($@"{node.Name} +{platform.Flavor} +Compatible +True");
        }

        await ShouldShareInAnOutageAsync(cluster, seed: 1);
        (await AgentsAsync(cluster, "registryAuth")).ShouldBe(["header", "header", "header", "header", "none"]);
        await Eventually.IsTrueAsync(
            async () => await AgentsAsync(cluster, "checksCgroup") is ["true"] || UnifiedCgroups.OwnGroup() is null,
            "the agent's pod on Bottlerocket has learned containerd's cgroup");

        // From here on, Talos and GKE have the settings that 0.5.0 asked for. Their nodes get them before any agent runs.
        foreach (var node in cluster.Nodes.Skip(2).ToList())
        {
            await cluster.Kubernetes.RemoveNodeAsync(node, Cancellation);
        }

        await cluster.KubectlAsync("delete", "registrymirror", "default");
        await Task.WhenAll(cluster.Nodes.Select(NameAgentInSettingsAsync));
        string[] rollback =
            [$"KUBECONFIG={cluster.Kubernetes.KubeConfig}", PreviousRelease.Plugin, "install", "--images", PreviousRelease.Images];
        await ShouldSucceedAsync(cluster, Command.RunAsync("env", rollback, "", Cancellation));
        (await AgentsAsync(cluster, "version")).ShouldBe([PreviousRelease.Version, PreviousRelease.Version]);

        await ShouldSucceedAsync(cluster, release.RunAsync(cluster, "install"));
        (await AgentsAsync(cluster, "version")).ShouldNotContain(PreviousRelease.Version);
        (await AgentsAsync(cluster, "registryAuth")).ShouldBe(["none", "none"]);
        await ShouldShareInAnOutageAsync(cluster, seed: 2);

        var removed = await ShouldSucceedAsync(cluster, release.RunAsync(cluster, "uninstall"));
        removed.ShouldContain("Remove that mirror from the settings of Talos");
        removed.ShouldContain("Remove that mirror from the settings of GKE");
    }

    /// <summary>Writes the registry's hosts.toml as a platform does whose own settings have the agent as a mirror.</summary>
    private static Task NameAgentInSettingsAsync(KubernetesNode node) => File.WriteAllTextAsync(
        Path.Combine(node.Containerd.HostsDirectory, UpstreamRegistry.Host, "hosts.toml"),
        $"server = 'http://{UpstreamRegistry.Host}'\n[host.'http://127.0.0.1:29950']\ncapabilities = ['pull', 'resolve']\n",
        Cancellation);

    private static async Task ShouldShareInAnOutageAsync(RealCluster cluster, int seed)
    {
        var image = await cluster.Machines.PublishAsync(ImageRecipe.OneLayer(seed, 100_000), $"team/app{seed}", "1", Cancellation);
        await cluster.PullAsync(0, image.ByTag);
        var others = Enumerable.Range(1, cluster.Nodes.Count - 1).ToList();
        foreach (var node in others)
        {
            await cluster.WaitAnnouncedAsync(node, image);
        }

        await cluster.Machines.Upstream.StopAsync();
        foreach (var node in others)
        {
            await cluster.PullAsync(node, image.ByTag);
        }

        await cluster.Machines.Upstream.StartAsync(Cancellation);
    }

    private static async Task<string[]> AgentsAsync(RealCluster cluster, string field) =>
        (await cluster.KubectlAsync("get", "nodemirrorstatus", "-o", $"jsonpath={{.items[*].status.agent.{field}}}")).Split(' ');

    private static async Task<string> ShouldSucceedAsync(RealCluster cluster, Task<CommandResult> command)
    {
        var result = await command;
        var output = result.Output + result.Error;
        if (result.ExitCode != 0)
        {
            Assert.Fail($"exit status {result.ExitCode}: {output}\n{await cluster.DescribeAsync()}");
        }

        return output;
    }
}
