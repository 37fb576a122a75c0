using System.Text.Json.Nodes;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.LocalCluster;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>The operator's pods that its PodDisruptionBudget selects, on a real API server.</summary>
[Tier(Tier.E2E)]
public sealed class OperatorBudgetTests(SharedControlPlane shared)
{
    private const string Unschedulable = """
        {"status": {"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]}}
        """;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Budget_releases_the_last_replica_only_while_no_node_can_run_another()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await AddReplicasAsync(scene);

        await BudgetSelectsAsync(scene, "pending");

        await scene.RemovePodAsync("pending");
        await BudgetSelectsAsync(scene, "running");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Budget_holds_the_last_replica_until_a_new_node_has_the_images_or_the_wait_times_out(bool isDelivered)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a", labels: ("peili.dev/images", "copied"));
        await scene.ApplyAsync("default");
        await scene.KubectlAsync("create", "configmap", "peili-images", "-n", OperatorScene.Namespace, "--from-literal=tag=copied");
        await scene.KubectlAsync(
            "label", "configmap", "peili-images", "-n", OperatorScene.Namespace,
            "app.kubernetes.io/part-of=peili", "app.kubernetes.io/managed-by=peili-operator");
        await AddReplicasAsync(scene);
        await BudgetSelectsAsync(scene, "pending");

        await scene.AddNodeAsync("new");
        await BudgetSelectsAsync(scene, "pending", "running");

        if (isDelivered)
        {
            await scene.KubectlAsync("label", "node", "new", "peili.dev/images=copied");
        }
        else
        {
            scene.Time.Leap(TimeSpan.FromMinutes(11));
            await scene.KubectlAsync("label", "node", "new", "example.com/changed=true");
        }

        await BudgetSelectsAsync(scene, "pending");
    }

    private static async Task AddReplicasAsync(OperatorScene scene)
    {
        const string labels = "--labels=app.kubernetes.io/name=peili,app.kubernetes.io/component=operator";
        string[] run = ["run", "-n", OperatorScene.Namespace, "--image=none", labels];
        await scene.KubectlAsync([.. run, "running", """--overrides={"spec": {"nodeName": "a"}}"""]);
        await scene.KubectlAsync([.. run, "pending"]);
        var patch = Patch.Merge(JsonNode.Parse(Unschedulable)!.AsObject());
        await scene.Client.PatchAsync(Kinds.Pod, new NamespacedName(OperatorScene.Namespace, "pending"), patch, Cancellation, "status");
    }

    private static async Task BudgetSelectsAsync(OperatorScene scene, params string[] names)
    {
        var manifest = Checkout.PathOf("config", "default", "pod_disruption_budget.yaml");
        var budget = JsonNode.Parse(await scene.KubectlAsync("create", "--dry-run=client", "--validate=false", "-o=json", "-f", manifest))!;
        var selector = budget["spec"]!["selector"]!;
        var required = selector["matchLabels"]!.AsObject().Select(label => $"{label.Key}={label.Value}");
        var absent = (selector["matchExpressions"]?.AsArray() ?? [])
            .Where(term => (string?)term!["operator"] == "DoesNotExist").Select(term => $"!{term!["key"]}");
        var options = new ListOptions { Namespace = OperatorScene.Namespace, LabelSelector = string.Join(',', required.Concat(absent)) };
        await Eventually.IsTrueAsync(
            async () => (await scene.Client.ListAsync(Kinds.Pod, options, Cancellation)).Items.Select(pod => pod.Key.Name)
                .SequenceEqual(names, StringComparer.Ordinal),
            $"the budget selects {string.Join(" and ", names)}");
    }
}
