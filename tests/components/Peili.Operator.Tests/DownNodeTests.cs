using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>The rollout of agents while nodes are down, on a real API server.</summary>
[Tier(Tier.E2E)]
public sealed class DownNodeTests(SharedControlPlane shared)
{
    private const string Unreachable = "node.kubernetes.io/unreachable:NoSchedule";

    [Fact]
    public async Task Down_nodes_do_not_count_against_maxUnavailable_and_failing_agents_do()
    {
        await using var scene = await StartAsync();
        await scene.AddAgentPodAsync("b", "CrashLoopBackOff");
        await scene.AddAgentPodAsync("c", "ContainerCreating");

        await scene.KubectlAsync("taint", "node", "c", Unreachable);
        await MaxUnavailableIsAsync(scene, "2");

        await scene.KubectlAsync("taint", "node", "c", $"{Unreachable}-");
        await MaxUnavailableIsAsync(scene, "10%");
    }

    [Fact]
    public async Task Not_ready_node_is_down_once_the_deletion_of_its_agent_is_overdue()
    {
        await using var scene = await StartAsync();
        await scene.AddAgentPodAsync("b", "CrashLoopBackOff");
        await scene.AddAgentPodAsync("c", "ContainerCreating");
        await scene.KubectlAsync("taint", "node", "b", "c", "node.kubernetes.io/not-ready:NoExecute");

        await scene.KubectlAsync("delete", "pod", "agent-c", "-n", OperatorScene.Namespace, "--grace-period=1", "--wait=false");
        scene.Time.Leap(TimeSpan.FromSeconds(5));
        await scene.KubectlAsync("label", "node", "c", "example.com/changed=true");

        await MaxUnavailableIsAsync(scene, "2");
    }

    [Fact]
    public async Task RegistryMirror_stays_ready_while_only_maxUnavailable_is_unobserved()
    {
        await using var scene = await StartAsync();
        await scene.AddAgentPodAsync("c", "ContainerCreating");
        await scene.DaemonSets.HoldAsync();

        await scene.KubectlAsync("taint", "node", "c", Unreachable);
        await MaxUnavailableIsAsync(scene, "2");
        await scene.AdvanceAsync(seconds: 1);

        (await scene.MirrorAsync())!.Status!.Conditions.Single(condition => condition.Type == "Ready").Status.ShouldBe("True");
    }

    private static Task MaxUnavailableIsAsync(OperatorScene scene, string expected)
    {
        const string path = "jsonpath={.items[0].spec.updateStrategy.rollingUpdate.maxUnavailable}";
        return Eventually.IsTrueAsync(
            async () => await scene.KubectlAsync("get", "daemonsets", "-n", OperatorScene.Namespace, "-o", path) == expected,
            $"maxUnavailable is {expected}");
    }

    private async Task<OperatorScene> StartAsync()
    {
        var scene = await OperatorScene.StartAsync(shared);
        try
        {
            await scene.AddNodeAsync("a");
            await scene.AddNodeAsync("b");
            await scene.AddNodeAsync("c");
            await scene.ApplyAsync("default");
            await scene.MirrorsAsync();
            return scene;
        }
        catch
        {
            await scene.DisposeAsync();
            throw;
        }
    }
}
