using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>Nodes that join a cluster which mirrors already, on a real API server.</summary>
[Tier(Tier.E2E)]
public sealed class JoiningNodeTests(SharedControlPlane shared)
{
    private const string Starting = "containerd's images are not listed yet";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Seeds_are_the_nodes_whose_agent_answers_or_runs_and_otherwise_all()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        SimulatedAgent[] agents = [await scene.AddNodeAsync("a"), await scene.AddNodeAsync("b"), await scene.AddNodeAsync("c")];
        Array.ForEach(agents, agent => agent.IsUp = false);
        await scene.ApplyAsync("default");
        await SeedsAreAsync(scene, agents);

        agents[0].IsUp = true;
        await SeedsAreAsync(scene, agents[0]);

        await scene.AddReadyAgentPodAsync("b");
        await SeedsAreAsync(scene, agents[0], agents[1]);

        await scene.KubectlAsync("taint", "node", "b", "node.kubernetes.io/unreachable:NoSchedule");
        await SeedsAreAsync(scene, agents[0]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_taint_waits_until_the_agent_has_reached_a_peer(bool isAlone)
    {
        await using var scene = await StartMirroringAsync();
        var agent = await scene.AddNodeAsync("new", isTainted: true, notReady: Starting);
        scene.Time.Stop();
        agent.Differs = isAlone ? reply => reply.Overlay.Alive = 1 : reply => reply.Overlay.AwaitsPeer = true;
        await BecomeReadyAsync(scene, agent);
        await scene.AdvanceAsync(seconds: 4);
        (await scene.NodeAsync("new"))!.HasStartupTaint().ShouldBeTrue();

        // Without a new status version, and with the date stopped: the periodic queries have no reason to ask.
        agent.Differs = null;

        await scene.EventAsync("AgentReady", "new");
        scene.Time.Resume();
    }

    [Fact]
    public async Task A_node_that_reaches_no_peer_is_freed_after_five_seconds_and_then_left_in_peace()
    {
        await using var scene = await StartMirroringAsync();
        var agent = await scene.AddNodeAsync("new", isTainted: true, notReady: Starting);
        scene.Time.Stop();
        agent.Differs = reply => reply.Overlay.AwaitsPeer = true;
        await BecomeReadyAsync(scene, agent);

        await scene.AdvanceAsync(seconds: 7);

        await scene.EventAsync("NoPeerReached", "new", "Warning");
        (await scene.NodeAsync("new"))!.HasStartupTaint().ShouldBeFalse();
        var asked = agent.Asked;
        await scene.AdvanceAsync(seconds: 10);
        agent.Asked.ShouldBeLessThanOrEqualTo(asked + 2, "one query of each poller may have been under way");
        scene.Time.Resume();
    }

    [Fact]
    public async Task A_node_whose_port_is_closed_to_the_operator_is_freed_when_its_pod_is_ready()
    {
        await using var scene = await StartMirroringAsync();
        var agent = await scene.AddNodeAsync("new", isTainted: true, notReady: Starting);
        agent.Change(each => each.IsUp = false);

        await scene.AddReadyAgentPodAsync("new");

        await scene.EventAsync("NoPeerReached", "new", "Warning");
        (await scene.NodeAsync("new"))!.HasStartupTaint().ShouldBeFalse();
    }

    [Fact]
    public async Task A_lone_agent_waits_for_no_peer()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        (await scene.AddNodeAsync("without-agent")).IsUp = false;
        await scene.ApplyAsync("default");
        await scene.ConditionAsync("Stalled", "False");

        await scene.AddNodeAsync("new", isTainted: true);

        await scene.EventAsync("AgentReady", "new");
    }

    [Fact]
    public async Task Labels_and_taint_of_a_new_node_pass_a_backlog_of_statuses()
    {
        const int backlog = 100;
        await using var scene = await StartMirroringAsync();
        await scene.StopOperatorAsync();
        for (var number = 0; number < backlog; number++)
        {
            await scene.AddNodeAsync($"n{number}", labels: [(Node.MirrorLabel, "default"), (Node.FlavorLabel, "kubeadm")]);
        }

        await scene.StartOperatorAsync(options => options with { WritesPerSecond = 2 });
        await scene.Services.GetRequiredService<AgentPoller>().AskedAll.WaitAsync(Cancellation);

        await scene.AddNodeAsync("new", isTainted: true);

        await scene.EventAsync("AgentReady", "new");
        await scene.StopOperatorAsync();
        var statuses = await scene.Client.ListAsync(CrdKinds.NodeMirrorStatus, new ListOptions(), Cancellation);
        statuses.Items.Count.ShouldBeLessThan(backlog);
    }

    [Fact]
    public async Task The_status_names_the_newest_node_until_one_registers_with_the_taint()
    {
        await using var scene = await StartMirroringAsync();
        await ShouldNoteAsync(scene, nodes: 1, "");

        await scene.AddNodeAsync("b");
        await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("short-lived");
        await ShouldNoteAsync(scene, nodes: 4, "short-lived");
        await scene.KubectlAsync("delete", "node", "short-lived");
        await ShouldNoteAsync(scene, nodes: 3, "a");
        await scene.ConditionAsync("Degraded", "False");

        await scene.AddNodeAsync("tainted", isTainted: true);
        await scene.EventAsync("AgentReady", "tainted");
        await ShouldNoteAsync(scene, nodes: 4, "");

        await scene.KubectlAsync("delete", "node", "tainted");
        await ShouldNoteAsync(scene, nodes: 3, "");
    }

    [Theory]
    [InlineData($"{Node.StartupTaint}:NoSchedule", "")]
    [InlineData($"{Node.StartupTaint}:PreferNoSchedule", "new")]
    [InlineData("example.test/other:NoSchedule", "new")]
    public async Task A_node_of_Karpenter_counts_with_the_taints_that_complete_its_registration(string taintOfPool, string expected)
    {
        await using var scene = await StartMirroringAsync();
        await scene.AddNodeAsync("new", taint: "karpenter.sh/unregistered");
        await ShouldNoteAsync(scene, nodes: 2, "");

        await scene.KubectlAsync("taint", "node", "new", taintOfPool, "karpenter.sh/unregistered-");

        // The status reflects this later change of a Node only after the one above.
        await scene.KubectlAsync("delete", "node", "old");
        await ShouldNoteAsync(scene, nodes: 1, expected);
    }

    [Fact]
    public async Task The_status_names_no_node_under_Ignore_or_from_before_mirroring_or_this_leader()
    {
        await using var scene = await StartMirroringAsync();
        await scene.AddNodeAsync("a");
        await ShouldNoteAsync(scene, nodes: 2, "a");
        await scene.ApplyAsync("default", new JsonObject { ["startupTaint"] = "Ignore" });
        await ShouldNoteAsync(scene, nodes: 2, "");

        await scene.ApplyAsync("default", new JsonObject { ["mode"] = "Inspect" });
        await ShouldNoteAsync(scene, nodes: 2, "");
        await scene.AddNodeAsync("b");
        await ShouldNoteAsync(scene, nodes: 3, "");
        await scene.ApplyAsync("default");
        await ShouldNoteAsync(scene, nodes: 3, "");

        await scene.StopOperatorAsync();
        await scene.AddNodeAsync("c");
        await scene.StartOperatorAsync();
        await ShouldNoteAsync(scene, nodes: 4, "");
    }

    private static async Task ShouldNoteAsync(OperatorScene scene, int nodes, string expected)
    {
        RegistryMirror? mirror = null;
        await Eventually.IsTrueAsync(
            async () =>
            {
                mirror = await scene.MirrorAsync();
                return mirror!.Status?.ObservedGeneration == mirror.Metadata.Generation && mirror.Status!.Nodes.Compatible == nodes;
            },
            $"the status has {nodes} checked nodes");
        mirror!.Status!.NodeWithoutStartupTaint.ShouldBe(expected);
    }

    private static Task BecomeReadyAsync(OperatorScene scene, SimulatedAgent agent)
    {
        agent.Change(each => each.NotReady = "");
        var reports = scene.Services.GetRequiredService<AgentReports>();
        return Eventually.IsTrueAsync(
            () => reports.Of(agent.Node) is { Reply.NotReady: "" } report && report.Version.StatusVersion == agent.StatusVersion,
            "the operator knows that the agent is ready");
    }

    private static Task SeedsAreAsync(OperatorScene scene, params SimulatedAgent[] agents)
    {
        var key = new NamespacedName(OperatorScene.Namespace, "peili-seeds");
        var expected = string.Concat(agents.Select(agent => $"{agent.Address}:{scene.Agents.Port}\n"));
        return Eventually.IsTrueAsync(
            async () => (await scene.Client.GetAsync(Kinds.ConfigMap, key, Cancellation))?.Field("data").Text("seeds") == expected,
            $"the seeds are {expected}");
    }

    private async Task<OperatorScene> StartMirroringAsync()
    {
        var scene = await OperatorScene.StartAsync(shared);
        try
        {
            await scene.AddNodeAsync("old");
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
