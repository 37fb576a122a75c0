using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>Deaths and arrivals where the operator no longer asks every agent about them, on a real API server.</summary>
[Tier(Tier.E2E)]
public sealed class ManyNodesTests(SharedControlPlane shared)
{
    private const int Nodes = AgentPoller.SmallCluster + 2;

    [Fact]
    public async Task A_death_and_an_arrival_change_only_their_own_statuses()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agents = await AddNodesAsync(scene, Nodes);

        // The first hour's write has the final counts. The second hour has nothing to write.
        await AskAllAsync(scene, agents, TimeSpan.FromMinutes(61));
        await AskAllAsync(scene, agents, TimeSpan.FromMinutes(61));
        var before = await ReadVersionsAsync(scene);

        // A node that dies does not change its status version.
        agents[0].IsUp = false;
        await Eventually.IsTrueAsync(async () => (await ReadyAsync(scene, agents[0])).Reason == "Unreachable", "the death shows");
        await scene.AddNodeAsync("new-1");
        await scene.AddNodeAsync("new-2");
        await scene.NodeIsReadyAsync("new-1");
        await scene.NodeIsReadyAsync("new-2");
        await AskAllAsync(scene, agents, TimeSpan.FromMinutes(2));

        var after = await ReadVersionsAsync(scene);
        before.Keys.Where(node => after[node] != before[node]).ShouldBe([agents[0].Node]);
    }

    /// <summary>A slower machine only allows more writes, because the bound grows with the time that has passed.</summary>
    [Fact]
    public async Task A_stream_of_new_nodes_changes_the_mirrors_status_once_for_each_batch()
    {
        var batchDelay = TimeSpan.FromMilliseconds(300);
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("first");
        await scene.ApplyAsync("default");
        await scene.NodeIsReadyAsync("first");
        var writes = 0;
        var start = Stopwatch.GetTimestamp();
        using var counter = scene.Api.Refuse(write =>
        {
            Interlocked.Add(ref writes, write.Path.Contains("/registrymirrors/default/status", StringComparison.Ordinal) ? 1 : 0);
            return null;
        });

        for (var number = 0; number < 60; number++)
        {
            await scene.AddNodeAsync($"node-{number}");
        }

        await Eventually.IsTrueAsync(async () => (await scene.MirrorAsync())!.Status!.Nodes!.Ready == 61, "all nodes are counted");
        writes.ShouldBeInRange(1, 3 + (int)(Stopwatch.GetElapsedTime(start) / batchDelay));
    }

    [Fact]
    public async Task A_firewall_is_blamed_only_when_the_peers_have_had_time_to_notice_a_death()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = (await AddNodesAsync(scene, count: 2))[0];

        // The call times out, as one to a node without power does.
        agent.Change(each => each.Hesitation = TimeSpan.FromHours(1));
        await Eventually.IsTrueAsync(
            async () =>
            {
                await scene.AdvanceAsync(seconds: 1);
                return (await ReadyAsync(scene, agent)).Reason == "Unreachable";
            },
            "the silence shows");
        (await ReadyAsync(scene, agent)).Message.ShouldNotContain("firewall");

        await Eventually.IsTrueAsync(
            async () =>
            {
                scene.Time.Leap(TimeSpan.FromSeconds(5));
                await scene.AdvanceAsync(seconds: 1);
                return (await ReadyAsync(scene, agent)).Message.Contains("In the node's firewall", StringComparison.Ordinal);
            },
            "the firewall is named");
    }

    [Fact]
    public async Task An_agent_that_reaches_its_peers_again_is_not_left_waiting_for_its_routine_query()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = (await AddNodesAsync(scene, count: 2))[0];
        agent.Change(each => each.Differs = reply => reply.Overlay.UdpBlocked.Add("node-1"));
        await Eventually.IsTrueAsync(async () => (await ReadyAsync(scene, agent)).Reason == "UdpBlocked", "the fault shows");

        agent.Differs = null;
        scene.Time.Leap(TimeSpan.FromSeconds(10));

        await scene.NodeIsReadyAsync(agent.Node);
    }

    /// <summary>Adds ready nodes, and stops the date, so that no query becomes due by itself.</summary>
    private static async Task<List<SimulatedAgent>> AddNodesAsync(OperatorScene scene, int count)
    {
        List<SimulatedAgent> agents = [];
        while (agents.Count < count)
        {
            agents.Add(await scene.AddNodeAsync($"node-{agents.Count}"));
        }

        await scene.ApplyAsync("default");
        foreach (var agent in agents)
        {
            await scene.NodeIsReadyAsync(agent.Node);
        }

        scene.Time.Stop();
        return agents;
    }

    private static async Task<Condition> ReadyAsync(OperatorScene scene, SimulatedAgent agent) =>
        (await scene.StatusAsync(agent.Node))!.Status!.Conditions.Single(condition => condition.Type == "Ready");

    /// <summary>Lets so much time pass that every agent is asked, and waits until the operator has written what follows.</summary>
    private static async Task AskAllAsync(OperatorScene scene, List<SimulatedAgent> agents, TimeSpan time)
    {
        scene.Time.Leap(time);
        var now = scene.Time.GetUtcNow();
        var reports = scene.Services.GetRequiredService<AgentReports>();
        await Eventually.IsTrueAsync(() => agents.TrueForAll(agent => reports.Of(agent.Node)?.AskedAt >= now), "every agent is asked");
        await scene.AdvanceAsync(seconds: 1);
    }

    private static async Task<Dictionary<string, string?>> ReadVersionsAsync(OperatorScene scene)
    {
        var statuses = await scene.Client.ListAsync(CrdKinds.NodeMirrorStatus, new ListOptions(), TestContext.Current.CancellationToken);
        return statuses.Items.ToDictionary(status => status.Key.Name, status => status.Metadata.ResourceVersion, StringComparer.Ordinal);
    }
}
