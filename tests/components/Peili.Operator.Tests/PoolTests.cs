using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Features.LoadedImages;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>Several RegistryMirrors on a real API server. The node <c>b</c> has the label <c>pool=gpu</c>.</summary>
[Tier(Tier.E2E)]
public sealed class PoolTests(SharedControlPlane shared)
{
    private const string NoFallback = """{"upstreamFallback":false}""";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("{}", "{}", false)]
    [InlineData("{}", """{"mode":"Inspect"}""", false)]
    [InlineData("{}", NoFallback, false)]
    [InlineData(NoFallback, NoFallback, false)]
    [InlineData(NoFallback, "{}", true)]
    [InlineData(NoFallback, """{"mode":"Inspect","upstreamFallback":false}""", true)]
    [InlineData("{}", """{"containerd":{"hostsPath":"/opt/certs.d"}}""", true)]
    public async Task Moving_node_restores_only_hosts_files_that_its_next_agent_cannot_take_over(string former, string next, bool restores)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var b = await MirrorAsync(scene, former);

        await AddGpuAsync(scene, next);

        await HasLabelAsync(scene, "gpu");
        b.Orders.ToArray().Except(["Acquire"]).ShouldBe(restores ? ["HandOver"] : []);
        b.IsReleased.ShouldBeFalse();
    }

    [Fact]
    public async Task Handover_is_cancelled_if_the_node_stays()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var b = await MirrorAsync(scene, NoFallback);
        using (scene.Api.Refuse(write => write.Path.EndsWith("/nodes/b", StringComparison.Ordinal) ? "not now" : null))
        {
            await AddGpuAsync(scene);
            await Eventually.IsTrueAsync(() => b.HandsOver, "the handover has begun");
            await scene.KubectlAsync("delete", "registrymirror", "gpu");

            await Eventually.IsTrueAsync(() => !b.HandsOver, "the agent keeps its hosts files when it stops");
        }
    }

    [Fact]
    public async Task Node_that_is_released_before_its_next_agent_starts_is_cleaned_up()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var b = await MirrorAsync(scene);
        b.IsUp = false;
        await AddGpuAsync(scene);
        await HasLabelAsync(scene, "gpu");

        await scene.KubectlAsync("delete", "registrymirror", "default", "gpu", "--wait=false");

        await scene.WaitOutAsync("b");
        await scene.PodIsAsync("peili-cleanup-b", exists: true);
    }

    [Fact]
    public async Task Status_stays_with_the_former_pool_while_its_agent_answers()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var b = await MirrorAsync(scene);
        await scene.AddReadyAgentPodAsync("b");
        var cache = scene.Services.GetRequiredService<ClusterCache>();
        await Eventually.IsTrueAsync(() => cache.AgentPodOn("b") is { IsReady: true }, "the operator knows the pod");

        await AddGpuAsync(scene);
        await HasLabelAsync(scene, "gpu");
        b.Change(agent => agent.Verdict = "Compatible");
        await scene.AdvanceAsync(seconds: 5);

        (await scene.StatusAsync("b"))!.Status!.Mirror.ShouldBe("default");
        await scene.ConditionAsync("Ready", "False", "gpu");
        await scene.RemovePodAsync("agent-b");
        await scene.MirrorsAsync("gpu");
    }

    [Fact]
    public async Task Node_of_a_deleted_pool_keeps_its_loaded_copy()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var b = await MirrorAsync(scene);
        await AddGpuAsync(scene);
        await scene.MirrorsAsync("gpu");
        b.Change(agent => agent.Loading = new LoadingStatus());
        var image = LoadedImageControllerTests.ImageOf("model");
        await scene.Client.CreateAsync(CrdKinds.LoadedImage, image, Cancellation);
        await Eventually.IsTrueAsync(() => b.Loading!.Copies.Count == 1, "b has the copy");
        var other = await scene.AddNodeAsync("other");
        other.Change(agent => agent.Loading = new LoadingStatus());
        await Eventually.IsTrueAsync(() => other.LoadList.Images.Count == 1, "the other node could take the copy");

        // The refusal prolongs the moment between the deletion and the new labels.
        using (scene.Api.Refuse(write => write.Path.EndsWith("/nodes/b", StringComparison.Ordinal) ? "not yet" : null))
        {
            await scene.KubectlAsync("delete", "registrymirror", "gpu", "--wait=false");
            await scene.ConditionAsync("Progressing", "True", "gpu", reason: "Deleting");
            await scene.AdvanceAsync(seconds: 5);
        }

        await HasLabelAsync(scene, "default");
        other.Loading!.Copies.ShouldBeEmpty();
        b.Loading!.Copies.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Inspecting_pool_gets_the_state_of_nodes_whose_former_DaemonSet_is_gone()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await MirrorAsync(scene);
        await AddGpuAsync(scene, """{"mode":"Inspect","additionalMirrors":[{"url":"https://a.test","caSecretRef":{"name":"missing"}}]}""");
        await Eventually.IsTrueAsync(async () => await scene.DaemonSetAsync("peili-default-kubeadm") is null, "no DaemonSet is left");

        await AddGpuAsync(scene, """{"mode":"Inspect"}""");

        await Eventually.IsTrueAsync(async () => await scene.DaemonSetAsync("peili-gpu-kubeadm") is not null, "the pool has agents");
        (await scene.DaemonSetAsync("peili-gpu-kubeadm"))!.Metadata.Annotations!.Keys.ShouldNotContain(DaemonSet.StateInPod);
    }

    [Fact]
    public async Task Empty_pool_is_degraded_while_another_one_is_stricter()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await AddGpuAsync(scene);
        await scene.ConditionAsync("Degraded", "False", "gpu");

        await scene.ApplyAsync("default", new JsonObject { ["privateImages"] = "Refuse" });
        (await scene.ConditionAsync("Degraded", "True", "gpu", "IneffectiveSetting")).Message.ShouldContain("gpu and default");

        await scene.KubectlAsync("delete", "registrymirror", "default");
        await scene.ConditionAsync("Degraded", "False", "gpu");
    }

    [Fact]
    public async Task Lone_agent_is_sent_to_the_firewall_only_while_another_one_runs()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        (await scene.AddNodeAsync("b")).IsUp = false;
        await scene.ApplyAsync("default");
        await AddUnschedulablePodAsync(scene, "b", "1 node(s) didn't match Pod's node affinity/selector.");

        await HasConditionAsync(scene, "b", "NotStarted", "Unschedulable: 1 node(s) didn't match Pod's node affinity/selector.");
        await HasConditionAsync(scene, "a", "Alone", "No other agent runs.");
        (await scene.ConditionAsync("Degraded", "True")).Message.ShouldStartWith("Agents do not become ready on b: Unschedulable");

        await scene.AddReadyAgentPodAsync("b");
        await HasConditionAsync(scene, "a", "NoPeers", "Open the peer port");

        await scene.KubectlAsync("taint", "node", "b", "node.kubernetes.io/unreachable:NoSchedule");
        await HasConditionAsync(scene, "a", "Alone", "No other agent runs.");
    }

    /// <summary>Adds the node <c>b</c> to the RegistryMirror <c>default</c>.</summary>
    private static async Task<SimulatedAgent> MirrorAsync(OperatorScene scene, string spec = "{}")
    {
        var agent = await scene.AddNodeAsync("b", labels: ("pool", "gpu"));
        await scene.ApplyAsync("default", JsonNode.Parse(spec)!.AsObject());
        await scene.MirrorsAsync();
        return agent;
    }

    private static Task AddGpuAsync(OperatorScene scene, string settings = "{}")
    {
        var spec = JsonNode.Parse(settings)!.AsObject();
        spec["nodeSelector"] = new JsonObject { ["pool"] = "gpu" };
        spec["priority"] = 10;
        return scene.ApplyAsync("gpu", spec);
    }

    private static Task HasLabelAsync(OperatorScene scene, string mirror) =>
        Eventually.IsTrueAsync(async () => (await scene.NodeAsync("b"))!.Mirror == mirror, $"b belongs to {mirror}");

    private static Task HasConditionAsync(OperatorScene scene, string node, string reason, string text) => Eventually.IsTrueAsync(
        async () => (await scene.StatusAsync(node))?.Status?.Conditions
            .Any(condition => condition.Reason == reason && condition.Message.Contains(text, StringComparison.Ordinal)) == true,
        $"{node} has {reason}: {text}");

    /// <summary>Adds a pod as the DaemonSet controller creates it, and as the scheduler rejects it.</summary>
    private static async Task AddUnschedulablePodAsync(OperatorScene scene, string node, string message)
    {
        var pod = $$"""
            apiVersion: v1
            kind: Pod
            metadata:
              name: pending
              namespace: {{OperatorScene.Namespace}}
              labels:
                app.kubernetes.io/part-of: peili
                app.kubernetes.io/managed-by: peili-operator
                peili.dev/mirror: default
                peili.dev/flavor: kubeadm
            spec:
              containers: [{name: agent, image: "registry.test/agent:1"}]
              affinity:
                nodeAffinity:
                  requiredDuringSchedulingIgnoredDuringExecution:
                    nodeSelectorTerms:
                    - matchFields: [{key: metadata.name, operator: In, values: [{{node}}]}]
            """;
        await scene.FeedKubectlAsync(pod, "create", "--validate=false", "-f", "-");
        var status = JsonNode.Parse($$$"""
            {"status": {"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "{{{message}}}"}]}}
            """)!.AsObject();
        var key = new NamespacedName(OperatorScene.Namespace, "pending");
        await scene.Client.PatchAsync(Kinds.Pod, key, Patch.Merge(status), Cancellation, "status");
    }
}
