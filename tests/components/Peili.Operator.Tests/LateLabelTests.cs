using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>The startup taint of a node that gets its labels after its registration, on a real API server.</summary>
[Tier(Tier.E2E)]
public sealed class LateLabelTests(SharedControlPlane shared)
{
    private const string CloudTaint = "node.cloudprovider.kubernetes.io/uninitialized";

    private static JsonObject OfGpuNodes => new() { ["nodeSelector"] = new JsonObject { ["pool"] = "gpu" }, ["priority"] = 10 };

    [Theory]
    [InlineData(CloudTaint)]
    [InlineData("karpenter.sh/unregistered")]
    [InlineData("node.cluster.x-k8s.io/uninitialized")]
    public async Task Taint_stays_until_the_node_has_its_labels(string unfinished)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await ApplyAsync(scene, "gpu", OfGpuNodes);
        await RegisterAsync(scene, unfinished);
        await ShouldKeepTaintAsync(scene);

        await FinishAsync(scene, "gpu");

        await scene.EventAsync("AgentReady", "new");
        (await scene.EventsAsync()).ShouldNotContain("Normal NotSelected new");
    }

    [Fact]
    public async Task Taint_waits_for_the_agent_of_the_final_pool()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await ApplyAsync(scene, "default");
        await ApplyAsync(scene, "gpu", OfGpuNodes);
        await RegisterAsync(scene, CloudTaint);
        await scene.AddReadyAgentPodAsync("new");
        await scene.NodeIsReadyAsync("new");
        await ShouldKeepTaintAsync(scene);

        await FinishAsync(scene, "gpu");
        await ShouldKeepTaintAsync(scene);

        await scene.RemovePodAsync("agent-new");
        await scene.EventAsync("AgentReady", "new");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Taint_of_an_unselected_node_goes_with_its_labels_or_after_five_minutes(bool isFinished)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var expression = new JsonObject { ["key"] = "pool", ["operator"] = "In", ["values"] = new JsonArray("gpu") };
        await ApplyAsync(scene, "gpu", new JsonObject { ["nodeSelectorExpressions"] = new JsonArray(expression) });
        await RegisterAsync(scene, CloudTaint);
        await ShouldKeepTaintAsync(scene);

        if (isFinished)
        {
            await FinishAsync(scene, "other");
        }
        else
        {
            scene.Time.Advance(Node.StartupGrace);
        }

        await scene.EventAsync("NotSelected", "new");
    }

    [Fact]
    public async Task Without_a_node_selector_the_taint_waits_for_no_labels_and_the_node_counts_as_tainted()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("old");
        await ApplyAsync(scene, "default");
        await RegisterAsync(scene, CloudTaint);

        await scene.EventAsync("AgentReady", "new");

        await FinishAsync(scene, "gpu");

        // The status reflects this later change of a Node only after the one above.
        await scene.KubectlAsync("delete", "node", "old");
        await Eventually.IsTrueAsync(async () => (await scene.MirrorAsync())!.Status!.Nodes.Selected == 1, "the status follows");
        (await scene.MirrorAsync())!.Status!.NodeWithoutStartupTaint.ShouldBeEmpty();
    }

    [Fact]
    public async Task Final_pool_notes_a_node_without_the_startup_taint()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await ApplyAsync(scene, "gpu", OfGpuNodes);
        await scene.AddNodeAsync("new", taint: CloudTaint);

        await FinishAsync(scene, "gpu");

        await Eventually.IsTrueAsync(async () => (await scene.MirrorAsync("gpu"))!.Status!.NodeWithoutStartupTaint == "new", "it is noted");
    }

    private static async Task ApplyAsync(OperatorScene scene, string name, JsonObject? spec = null)
    {
        await scene.ApplyAsync(name, spec);
        await scene.ConditionAsync("Stalled", "False", name);
    }

    private static async Task RegisterAsync(OperatorScene scene, string unfinished)
    {
        await scene.AddNodeAsync("new", taint: unfinished);
        await scene.KubectlAsync("taint", "node", "new", $"{Node.StartupTaint}:NoSchedule");
    }

    /// <summary>Sets the label and removes the controller's taint in one write. The operator's own taint stays as it is.</summary>
    private static async Task FinishAsync(OperatorScene scene, string pool)
    {
        var taints = (await scene.NodeAsync("new"))!.Taints.ToList();
        var index = taints.FindIndex(taint => new Node { Spec = new() { Taints = [taint] } }.AwaitsLabels);
        var patch = $$"""
            [{"op":"add","path":"/metadata/labels/pool","value":"{{pool}}"},{"op":"remove","path":"/spec/taints/{{index}}"}]
            """;
        await scene.KubectlAsync("patch", "node", "new", "--type=json", "--patch", patch);
    }

    private static async Task ShouldKeepTaintAsync(OperatorScene scene)
    {
        await scene.AdvanceAsync(seconds: 8);
        (await scene.NodeAsync("new"))!.HasStartupTaint().ShouldBeTrue();
    }
}
