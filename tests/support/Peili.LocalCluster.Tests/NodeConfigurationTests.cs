using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Tests;

/// <summary>What differs between releases on a node with kubelet.</summary>
public sealed class NodeConfigurationTests : ClusterTest
{
    private const string Endpoint = "unix:///run/containerd/containerd.sock";

    [Theory]
    [InlineData(20, $"--container-runtime=remote --container-runtime-endpoint={Endpoint}", "")]
    [InlineData(24, $"--container-runtime-endpoint={Endpoint}", "")]
    [InlineData(27, "", $"containerRuntimeEndpoint: {Endpoint}")]
    [InlineData(34, "", $"containerRuntimeEndpoint: {Endpoint}, failCgroupV1: false, featureGates: {{ ImageVolume: true, KubeletEnsureSecretPulledImages: true }}")]
    [InlineData(37, "", $"containerRuntimeEndpoint: {Endpoint}, failCgroupV1: false")]
    public void Kubelet_is_told_of_containerd_as_its_release_wants_it(int minor, string flags, string settings)
    {
        string.Join(' ', NodeConfiguration.RuntimeFlags(new KubernetesRelease(minor))).ShouldBe(flags);
        string.Join(", ", NodeConfiguration.RuntimeSettings(new KubernetesRelease(minor))).ShouldBe(settings);
    }

    [Theory]
    [InlineData(ContainerdRelease.V1_6)]
    [InlineData(ContainerdRelease.V1_7)]
    [InlineData(ContainerdRelease.V2_1)]
    public async Task Every_containerd_takes_the_settings_that_kubelet_needs(ContainerdRelease release)
    {
        await using var cluster = await StartAsync(1, release, settings: NodeConfiguration.Complete(release, new ContainerdSettings()));

        var dump = await Command.RunAsync(
            ContainerdInstallation.Find(release).Program, ["--config", cluster.Nodes[0].Containerd.ConfigurationFile, "config", "dump"], "", Cancellation);

        var read = dump.OutputOrThrow("containerd config dump");
        read.ShouldContain("restrict_oom_score_adj = true");
        read.ShouldContain(NodeConfiguration.PauseImage);
        read.ShouldContain(ClusterPrograms.NetworkPlugins);
    }
}
