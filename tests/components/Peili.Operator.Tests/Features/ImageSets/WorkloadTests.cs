using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.LocalCluster;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Features.ImageSets;

/// <summary>An ImageSet that selects workloads, on a real API server that enforces the operator's roles.</summary>
[Tier(Tier.E2E)]
public sealed class WorkloadTests(SharedControlPlane shared)
{
    private const string Kinds = "deployments,statefulsets,daemonsets,cronjobs";

    private static readonly string s_role = Checkout.PathOf("config", "workloads");

    [Fact]
    public async Task Images_of_selected_workloads_are_staged_and_pulled_once_the_role_is_there()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        await scene.ApplyAsync("default");
        SimulatedAgent[] agents = [await scene.AddNodeAsync("a"), await scene.AddNodeAsync("b"), await scene.AddNodeAsync("c")];
        Array.ForEach(agents, agent => agent.Change(each => each.Staging = StagingState.Staging));
        try
        {
            await SelectAsync(scene);
            await StageAsync(scene, kubelets, agents);
            await ChangeAsync(scene, agents);
        }
        finally
        {
            await scene.KubectlAsync("delete", $"{Kinds},pods", "--all-namespaces", "-l", "test=workloads");
            await scene.KubectlAsync("delete", "-k", s_role, "--ignore-not-found");
        }
    }

    [Fact]
    public async Task Without_the_right_to_read_pods_a_set_copies_what_ready_workloads_run_and_says_what_it_misses()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        await scene.ApplyAsync("default");
        var holder = await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("b");
        foreach (var image in new[] { "cart:1", "borrowed:1" })
        {
            kubelets.Registry[image] = '1';
            holder.Change(agent => agent.Images[image] = '1');
        }

        const string Set = """
            {"apiVersion": "peili.dev/v1alpha1", "kind": "ImageSet", "metadata": {"name": "test"},
             "spec": {"workloads": {"matchLabels": {"test": "workloads"}}}}
            """;
        const string Ready = """{"status": {"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1}}""";
        const string WithoutPods = """[{"op": "remove", "path": "/rules/0"}]""";
        try
        {
            await scene.KubectlAsync("apply", "-k", s_role);
            await scene.KubectlAsync("patch", "clusterrole", "peili-workload-reader", "--type=json", "-p", WithoutPods);
            await scene.FeedKubectlAsync(Workload("Deployment", "cart", "cart:1").ToJsonString(), "create", "-f", "-");
            await scene.FeedKubectlAsync(Workload("Deployment", "borrower", "borrowed:1").ToJsonString(), "create", "-f", "-");
            await scene.KubectlAsync("patch", "-n", "default", "deployment/cart", "--subresource=status", "--type=merge", "-p", Ready);
            await scene.FeedKubectlAsync(Set, "create", "-f", "-");

            var blind = await StatusAsync(scene, status => status.Images.Any(image => image is { Name: "cart:1", Nodes: 2 }));
            (Of(blind, "Ready")!.Status, Of(blind, "Degraded")!.Reason).ShouldBe(("True", "PodsForbidden"));
            blind.Images.Single(image => image.Name == "borrowed:1").Reason.ShouldBe("AwaitingPod");

            await scene.KubectlAsync("apply", "-k", s_role);
            var seeing = await StatusAsync(scene, status => Of(status, "Degraded")?.Status == "False");
            seeing.Images.ShouldContain(image => image.Name == "cart:1" && image.Nodes == 2);
        }
        finally
        {
            await scene.KubectlAsync("delete", Kinds, "--all-namespaces", "-l", "test=workloads");
            await scene.KubectlAsync("delete", "-k", s_role, "--ignore-not-found");
        }
    }

    private static async Task SelectAsync(OperatorScene scene)
    {
        var hasV1 = (await scene.KubectlAsync("get", "--raw", "/apis/batch/v1")).Contains("cronjobs", StringComparison.Ordinal);
        var cron = Workload("CronJob", "report", "report:1");
        var job = new JsonObject { ["template"] = cron["spec"]!["template"]!.DeepClone() };
        job["template"]!["spec"]!["restartPolicy"] = "Never";
        cron["apiVersion"] = hasV1 ? "batch/v1" : "batch/v1beta1";
        cron["spec"] = new JsonObject { ["schedule"] = "0 0 * * *", ["jobTemplate"] = new JsonObject { ["spec"] = job } };
        var cart = Workload("Deployment", "cart", "cart:1");
        cart["spec"]!["template"]!["spec"]!["initContainers"] = JsonNode.Parse("""
            [{"name": "init", "image": "init:1"}, {"name": "local", "image": "local:1", "imagePullPolicy": "Never"},
             {"name": "template", "image": "${IMAGE}"}]
            """);
        var set = JsonNode.Parse("""
            {"apiVersion": "peili.dev/v1alpha1", "kind": "ImageSet", "metadata": {"name": "test"}, "spec": {"workloads": {
              "namespaces": ["default"], "matchLabels": {"test": "workloads"},
              "matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["excluded"]}]}}}
            """);
        var items = new JsonArray(
            cart,
            cron,
            Workload("StatefulSet", "database", "database:1"),
            Workload("DaemonSet", "logs", "logs:1"),
            Workload("Deployment", "excluded", "excluded:1"),
            Workload("Deployment", "elsewhere", "elsewhere:1", "kube-public"),
            set);
        var list = new JsonObject { ["apiVersion"] = "v1", ["kind"] = "List", ["items"] = items };
        await scene.FeedKubectlAsync(list.ToJsonString(), "create", "--validate=false", "-f", "-");

        var refused = await StatusAsync(scene, status => Of(status, "Ready") is { Status: "False", Reason: "WorkloadsForbidden" });
        Of(refused, "Degraded")!.Message.ShouldContain("kubectl apply -k config/workloads");
        Of(refused, "Stalled")!.Status.ShouldBe("False");

        await scene.KubectlAsync("apply", "-k", s_role);
        var selected = await StatusAsync(scene, status => Of(status, "Degraded")?.Status == "False" && status.ImageCount == 5);
        selected.Images.Select(image => $"{image.Name} {image.Workload} {image.Reason}").ShouldBe(
            [
                "cart:1 Deployment default/cart AwaitingPod",
                "init:1 Deployment default/cart AwaitingPod",
                "report:1 CronJob default/report AwaitingPod",
                "database:1 StatefulSet default/database AwaitingPod",
                "logs:1 DaemonSet default/logs AwaitingPod",
            ],
            ignoreOrder: true);
    }

    private static async Task StageAsync(OperatorScene scene, SimulatedKubelets kubelets, SimulatedAgent[] agents)
    {
        // The first pod.
        kubelets.Registry["logs:1"] = '1';
        scene.Time.Stop();
        agents[0].Change(agent => agent.Images["logs:1"] = '1');
        await RunPodAsync(scene, "logs:1");
        await StatusAsync(scene, status => status.Nodes.Pulling == 2);
        await StagesAsync(agents[1..], $"logs:1@sha256:{new string('1', 64)}");

        // An agent that restarts has lost its list.
        agents[1].Change(agent => agent.Staged = new StageRequest());
        scene.Time.Leap(TimeSpan.FromSeconds(15));
        await StagesAsync(agents[1..], $"logs:1@sha256:{new string('1', 64)}");
        kubelets.AllPods.ShouldBe(0);
        scene.Time.Resume();

        agents[1].Change(agent => agent.Staging = StagingState.Staged);
        agents[2].Change(agent => agent.Staging = StagingState.Unsupported);
        await StatusAsync(scene, status => status.Images.Any(image => image is { Name: "logs:1", Nodes: 3, PulledAt: not null }));
        await StagesAsync(agents);
        kubelets.AllPods.ShouldBe(2);
    }

    /// <summary>The set's pulls get 404 for the new image.</summary>
    private static async Task ChangeAsync(OperatorScene scene, SimulatedAgent[] agents)
    {
        await scene.KubectlAsync("set", "image", "-n", "default", "daemonset/logs", "main=logs:2");
        await scene.KubectlAsync("delete", "-n", "default", "deployment/cart", "cronjob/report", "statefulset/database");
        agents[0].Change(agent => agent.Images["logs:2"] = '2');
        await RunPodAsync(scene, "logs:2");

        var denied = await StatusAsync(scene, status => Of(status, "Degraded") is { Reason: "PullDenied" } && status.ImageCount == 2);
        denied.Images.Select(image => image.Name).ShouldBe(["logs:1", "logs:2"], "no controller has rolled the DaemonSet out");
        Of(denied, "Degraded")!.Message.ShouldContain("Nodes have logs:2, but the registry responds with 404");
        await StagesAsync(agents[1..], $"logs:2@sha256:{new string('2', 64)}");

        const string RolledOut = """{"status": {"observedGeneration": 2, "currentNumberScheduled": 3, "updatedNumberScheduled": 3}}""";
        await scene.KubectlAsync("patch", "-n", "default", "daemonset/logs", "--subresource=status", "--type=merge", "-p", RolledOut);
        await StatusAsync(scene, status => status.Images is [{ Name: "logs:2" }]);

        await scene.KubectlAsync("delete", "imageset", "test");
        await StagesAsync(agents);
    }

    /// <summary>Replaces the pod of the DaemonSet by one that runs an image.</summary>
    private static async Task RunPodAsync(OperatorScene scene, string image)
    {
        var uid = await scene.KubectlAsync("get", "-n", "default", "daemonset/logs", "-o", "jsonpath={.metadata.uid}");
        var pod = $$"""
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "logs", "namespace": "default", "labels": {"test": "workloads"},
              "ownerReferences": [{"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "logs", "uid": "{{uid}}", "controller": true}]},
             "spec": {"containers": [{"name": "main", "image": "{{image}}"}]} }
            """;
        var status = $$"""
            {"status": {"containerStatuses": [{"name": "main", "image": "{{image}}", "imageID": "id", "ready": true, "restartCount": 0}]} }
            """;
        await scene.KubectlAsync("delete", "-n", "default", "pod/logs", "--ignore-not-found");
        await scene.FeedKubectlAsync(pod, "create", "--validate=false", "-f", "-");
        await scene.KubectlAsync("patch", "-n", "default", "pod/logs", "--subresource=status", "--type=merge", "-p", status);
    }

    private static JsonObject Workload(string kind, string name, string image, string inNamespace = "default") => JsonNode.Parse($$$"""
        {"apiVersion": "apps/v1", "kind": "{{{kind}}}",
         "metadata": {"name": "{{{name}}}", "namespace": "{{{inNamespace}}}", "labels": {"test": "workloads", "app": "{{{name}}}"}},
         "spec": {"selector": {"matchLabels": {"app": "{{{name}}}"}}, "template": {
           "metadata": {"labels": {"app": "{{{name}}}"}}, "spec": {"containers": [{"name": "main", "image": "{{{image}}}"}]} } } }
        """)!.AsObject();

    private static Condition? Of(ImageSetStatus status, string type) =>
        status.Conditions.FirstOrDefault(condition => condition.Type == type);

    private static Task StagesAsync(SimulatedAgent[] agents, params string[] images) => Eventually.IsTrueAsync(
        () => Array.TrueForAll(agents, agent => agent.Staged.Images.SequenceEqual(images)),
        $"the agents stage [{string.Join(' ', images)}]");

    private static async Task<ImageSetStatus> StatusAsync(OperatorScene scene, Func<ImageSetStatus, bool> isSo)
    {
        ImageSetStatus? last = null;
        var key = new NamespacedName(null, "test");
        await Eventually.IsTrueAsync(
            async () => (last = (await scene.Client.GetAsync(CrdKinds.ImageSet, key, TestContext.Current.CancellationToken))?.Status)
                is { } status && isSo(status),
            "the status is as expected",
            () => JsonSerializer.Serialize(last, CrdJson.Default.ImageSetStatus));
        return last!;
    }
}
