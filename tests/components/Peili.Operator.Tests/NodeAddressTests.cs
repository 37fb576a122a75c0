using System.Text.Json.Nodes;
using Peili.AgentApi;
using Peili.Kubernetes.Models;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>Nodes whose addresses change, or are those of other nodes.</summary>
[Tier(Tier.E2E)]
public sealed class NodeAddressTests(SharedControlPlane shared)
{
    private const string Former = "192.0.2.7";

    [Fact]
    public async Task An_agent_that_started_with_a_former_address_is_told_the_new_one_and_keeps_its_zone()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a");
        agent.NodeAddress = Former;
        agent.Zone = "rack-7";
        var fromNode = """ "env": [{"name": "PEILI_ADVERTISE_ADDRESS", "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}}] """;
        await scene.AddAgentPodAsync("a", "ContainerCreating", fromNode);

        await scene.ApplyAsync("default");

        await Eventually.IsTrueAsync(() => !agent.Moves.IsEmpty, "the address is told");
        await scene.AdvanceAsync(seconds: 5);
        agent.Moves.ShouldHaveSingleItem().ShouldBe(new SetNodeRequest { Zone = "rack-7", Address = $"{agent.Address}" });
    }

    [Theory]
    [InlineData(null, """ "args": [] """)]
    [InlineData(Former, """ "env": [{"name": "PEILI_ADVERTISE_ADDRESS", "value": "192.0.2.7"}] """)]
    [InlineData(Former, """ "args": ["--advertise-address=192.0.2.7"] """)]
    public async Task No_address_goes_to_an_agent_without_an_overlay_or_to_a_pod_that_sets_its_own(string? nodeAddress, string fields)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a", zone: "north-1");
        agent.NodeAddress = nodeAddress;
        agent.Differs = reply => reply.Address = $"{Former}:29951";
        await scene.AddAgentPodAsync("a", "ContainerCreating", fields);

        await scene.ApplyAsync("default");

        await Eventually.IsTrueAsync(() => !agent.Moves.IsEmpty, "the zone is told");
        await scene.AdvanceAsync(seconds: 5);
        agent.Moves.ShouldHaveSingleItem().ShouldBe(new SetNodeRequest { Zone = "north-1" });
    }

    [Fact]
    public async Task Only_an_agent_without_peers_is_offered_the_seeds()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var lone = await scene.AddNodeAsync("a");
        var other = await scene.AddNodeAsync("b");
        lone.Differs = reply => reply.Overlay.Alive = 1;

        await scene.ApplyAsync("default");

        await Eventually.IsTrueAsync(() => lone.Seeds.Contains($"{other.Address}:{scene.Agents.Port}"), "it gets the other's address");
        await scene.NodeIsReadyAsync("b");
        other.Change(agent => agent.NotReady = "stopping");
        await Eventually.IsTrueAsync(async () => await ReasonAsync(scene, "b") == "AgentNotReady", "the other is asked again");
        other.Seeds.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_status_that_names_another_node_is_rejected()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        (await scene.AddNodeAsync("a")).Differs = reply => reply.NodeName = "b";

        await scene.ApplyAsync("default");

        await Eventually.IsTrueAsync(
            async () => (await scene.StatusAsync("a"))?.Status?.Conditions.Any(NamesOtherNode) == true, "the other node is named");

        static bool NamesOtherNode(Condition condition) => condition.Message.Contains("another node, b", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_removal_of_a_node_does_not_release_another_that_has_its_address()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var other = await scene.AddNodeAsync("a", labels: ("pool", "one"));
        await scene.AddNodeAsync("twin", labels: ("pool", "one"));
        await scene.ApplyAsync("default", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "one" } });
        await scene.NodeIsReadyAsync("twin");
        await ShareAddressAsync(scene, "twin", other);
        await Eventually.IsTrueAsync(async () => await ReasonAsync(scene, "twin") == "Unreachable", "the new address is asked");
        var message = (await scene.StatusAsync("twin"))!.Status!.Conditions.Single(condition => condition.Type == "Ready").Message;
        message.ShouldContain("belongs to another node, a: correct the addresses");
        message.ShouldNotContain("firewall");

        await scene.KubectlAsync("label", "node", "twin", "pool-");

        await scene.WaitOutAsync("twin");
        other.Orders.ShouldBeEmpty();
        other.Moves.ShouldBeEmpty();
    }

    private static Task<string> ShareAddressAsync(OperatorScene scene, string node, SimulatedAgent with) => scene.KubectlAsync(
        "patch", "node", node, "--subresource=status", "--type=merge", "-p",
        $$"""{"status": {"addresses": [{"type": "InternalIP", "address": "{{with.Address}}"}] } }""");

    private static async Task<string?> ReasonAsync(OperatorScene scene, string node) =>
        (await scene.StatusAsync(node))?.Status?.Conditions.FirstOrDefault(condition => condition.Type == "Ready")?.Reason;
}
