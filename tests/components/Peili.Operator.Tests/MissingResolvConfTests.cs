using Peili.Kubernetes.Models;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

[Tier(Tier.E2E)]
public sealed class MissingResolvConfTests(SharedControlPlane shared)
{
    private const string Usual = "peili-default-kubeadm";
    private const string Separate = "peili-default-kubeadm-no-resolv-conf";

    [Fact]
    public async Task Only_the_node_without_the_file_moves_to_a_DaemonSet_without_its_mount()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        scene.DaemonSets.CreatesPods = false;
        await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("b");
        await scene.ApplyAsync("default");
        await Eventually.IsTrueAsync(async () => await scene.DaemonSetAsync(Usual) is not null, "there is a DaemonSet");

        await FailMountAsync(scene, "a", "failed to sync secret cache");
        await FailMountAsync(scene, "b", "hostPath type check failed: /etc/resolv.conf is not a file");

        await Eventually.IsTrueAsync(async () => await scene.DaemonSetAsync(Separate) is not null, "b has a DaemonSet");
        (await scene.NodeAsync("a"))!.FlavorVariant.ShouldBe("kubeadm");
        (await scene.NodeAsync("b"))!.FlavorVariant.ShouldBe("kubeadm-no-resolv-conf");
        (await scene.StatusAsync("b"))!.Status!.Flavor.ShouldBe("kubeadm");
        (await ReadAsync(Separate)).ShouldNotContain("/etc/resolv.conf");
        (await ReadAsync(Usual)).ShouldContain("/etc/resolv.conf");

        await scene.KubectlAsync("delete", "node", "b");
        await Eventually.IsTrueAsync(async () => await scene.DaemonSetAsync(Separate) is null, "it goes with its last node");

        Task<string> ReadAsync(string set) => scene.KubectlAsync("get", "daemonset", set, "-n", "peili-system", "-o", "yaml");
    }

    private static async Task FailMountAsync(OperatorScene scene, string node, string cause)
    {
        await scene.AddAgentPodAsync(node, "ContainerCreating");
        var key = new NamespacedName("peili-system", $"agent-{node}");
        var pod = await scene.Client.GetAsync(Kinds.Pod, key, TestContext.Current.CancellationToken);
        var manifest = $$"""
            {
              "apiVersion": "v1", "kind": "Event", "metadata": {"name": "{{key.Name}}.1", "namespace": "peili-system"},
              "involvedObject": {"kind": "Pod", "namespace": "peili-system", "name": "{{key.Name}}", "uid": "{{pod!.Metadata.Uid}}"},
              "type": "Warning", "reason": "FailedMount", "message": "MountVolume.SetUp failed for volume : {{cause}}"
            }
            """;
        await scene.FeedKubectlAsync(manifest, "create", "--validate=false", "-f", "-");
    }
}
