using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>A containerd without CRI cannot probe, so the agent's own request decides. Pulls are by ctr.</summary>
public sealed class WithoutCriTests(OutageCluster nodes) : OutageTest(nodes)
{
    [Fact]
    public Task Registry_decides_while_it_is_up_and_nodes_serve_when_it_fails_behind_its_token() => OnEachReleaseAsync(async other =>
    {
        var node = await Nodes.AddWithoutCriAsync(other.Containerd.Release);
        try
        {
            var healthy = Nodes.Internet.Add(Behavior.DockerHub);
            var limited = Nodes.Internet.Add(Behavior.DockerHub with { Redirects = true });
            var old = await Nodes.PushHeldAsync(healthy, "team/app", node);
            var secret = await Nodes.PushHeldAsync(healthy, $"{FakeRegistry.PrivatePrefix}app", node);
            var held = await Nodes.PushHeldAsync(limited, "team/app", node);
            var moved = healthy.Push(old.Repository, await Nodes.BuildAsync());
            limited.Fault = new Fault(Step.Manifest, Failure.Status429);

            (await PullByCtrAsync(node, moved)).ExitCode.ShouldBe(0, OutageCluster.Describe(node, healthy));
            node.Containerd.Content.Has(moved.Image.Root).ShouldBeTrue(OutageCluster.Describe(node, healthy));
            (await PullByCtrAsync(node, secret)).Error.ShouldContain("pull access denied");
            (await PullByCtrAsync(node, held)).ExitCode.ShouldBe(0, OutageCluster.Describe(node, limited));
        }
        finally
        {
            await node.Agent.StopAsync(Cancelled);
        }
    });

    private Task<CommandResult> PullByCtrAsync(ClusterNode node, PushedImage image) => node.Containerd.RunCtrAsync(
        [
            "images", "pull", .. node.Containerd.Release == ContainerdRelease.V2_1 ? ["--local"] : (string[])[],
            "--hosts-dir", node.Containerd.HostsDirectory, "--tlscacert", Nodes.Internet.PublicCaFile, image.ByTag,
        ],
        Cancelled);
}
