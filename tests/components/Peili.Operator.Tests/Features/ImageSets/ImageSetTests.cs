using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Features.ImageSets;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Features.ImageSets;

/// <summary>ImageSets on a real API server, with what real nodes do only when something is wrong with them.</summary>
[Tier(Tier.E2E)]
public sealed class ImageSetTests(SharedControlPlane shared)
{
    private const string Image = "registry.test/team/app:1";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Copies_are_spread_over_zones_and_outlive_nodes_garbage_collection_and_the_registry()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        kubelets.Registry[Image] = '1';
        await scene.ApplyAsync("default");
        foreach (var (name, zone) in new[] { ("a1", "a"), ("a2", "a"), ("a3", "a"), ("b1", "b"), ("c1", "c") })
        {
            await scene.AddNodeAsync(name, zone: zone);
        }

        await ApplyAsync(scene, new JsonObject { ["images"] = new JsonArray(Image), ["copies"] = 3 });
        await StatusAsync(scene, status => status.Nodes is { Wanted: 3, Ready: 3, Pulling: 0, Failed: 0 } && IsReady(status));
        Holders().Select(name => name[0]).ShouldBe(['a', 'b', 'c'], ignoreOrder: true);

        // Before a node goes it is cordoned.
        await scene.KubectlAsync("cordon", "b1");
        await Eventually.IsTrueAsync(() => Holders().Count(name => name[0] == 'a') == 2, "another node gets the image of the cordoned one");

        // The kubelet needs space, and the registry has deleted the image.
        kubelets.Registry.Clear();
        scene.Agents.Of("c1").Change(agent => agent.Images.Clear());
        var kept = await StatusAsync(scene, status => status.Images[0].DeletedAt is not null);
        kept.Images[0].Digest.ShouldBe($"sha256:{new string('1', 64)}");
        await scene.EventAsync("DeletedAtRegistry", "test", "Warning");
        await Eventually.IsTrueAsync(() => scene.Agents.All.All(agent => agent.Watched.Kept.Contains(Image) && agent.Watched.Kept.Contains($"{Image}@{kept.Images[0].Digest}")), "agents know that it is kept");
        scene.Time.Leap(TimeSpan.FromSeconds(30));
        await StatusAsync(scene, status => status.Nodes is { Ready: 3, Failed: 0 } && status.Images[0].Reason.Length == 0);
        Holders().Length.ShouldBeGreaterThanOrEqualTo(3);

        string[] Holders() => [.. scene.Agents.All.Where(agent => !agent.Images.IsEmpty).Select(agent => agent.Node)];
    }

    [Fact]
    public async Task Pins_outlast_the_operator_go_under_disk_pressure_and_end_with_their_set()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        kubelets.Registry[Image] = '1';
        await scene.ApplyAsync("default");
        SimulatedAgent[] agents = [await scene.AddNodeAsync("a"), await scene.AddNodeAsync("b")];
        await ApplyAsync(scene, new JsonObject { ["images"] = new JsonArray(Image), ["copies"] = 2 });
        await PinningAsync("a", "b");

        // The last request of an agent is a new object after any call.
        var request = agents[1].Pinned;
        await scene.StopOperatorAsync();
        await scene.StartOperatorAsync();
        await scene.KubectlAsync("taint", "node", "a", "node.kubernetes.io/disk-pressure:NoSchedule");
        await DegradedAsync($"{Image} on a: the node has DiskPressure.");
        await PinningAsync("b");
        agents[1].Pinned.ShouldBeSameAs(request);

        agents[0].Change(agent => agent.PinRefusal = "no room");
        await scene.KubectlAsync("taint", "node", "a", "node.kubernetes.io/disk-pressure-");
        await DegradedAsync($"{Image} on a: no room.");

        agents[0].Change(agent => agent.Differs = reply => reply.Pinning = null);
        await DegradedAsync($"{Image} on a: the agent is not upgraded yet.");

        agents[0].Change(agent => agent.Differs = null);
        await scene.KubectlAsync("delete", "imageset", "test");
        await PinningAsync();

        Task PinningAsync(params string[] nodes) => Eventually.IsTrueAsync(
            () => agents.Where(agent => agent.Pinned.Digests.Count > 0).Select(agent => agent.Node).SequenceEqual(nodes),
            $"the pins are on [{string.Join(", ", nodes)}]");

        Task DegradedAsync(string ending) => StatusAsync(scene, status => status.Conditions.Any(condition =>
            condition is { Type: "Degraded", Status: "True" } && condition.Message.EndsWith(ending, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task What_fails_is_named_and_stops_nothing_else_and_a_tag_that_moves_is_followed()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        kubelets.Registry[Image] = '1';
        kubelets.FullDisks["full"] = true;
        await scene.ApplyAsync("default");
        foreach (var name in new[] { "a", "b", "full" })
        {
            await scene.AddNodeAsync(name);
        }

        (await scene.AddNodeAsync("dead")).IsUp = false;
        await scene.AddNodeAsync("unsupported", runtime: "cri-o://1.30.0");

        await Task.WhenAll(new[] { "a", "b", "full" }.Select(scene.NodeIsReadyAsync));

        // Users see what fails within 30 s: as soon as kubelets report it. While the clock stands still, no time that the operator might wait for ends, and nothing is repeated.
        scene.Time.Stop();
        const string Missing = "registry.test/team/app:missing";
        await ApplyAsync(scene, new JsonObject { ["images"] = new JsonArray(Image, Missing), ["imagePullSecrets"] = new JsonArray(new JsonObject { ["name"] = "absent" }) });
        await StatusAsync(scene, status => status is { Images: [_, { Reason.Length: > 0 }], Nodes.Failed: 3 });
        kubelets.AllPods.ShouldBe(3);
        scene.Time.Resume();

        // The other nodes wait for the first copy of the image that exists.
        var failing = await StatusAsync(scene, status => status.Images is [{ Nodes: 2, Reason.Length: > 0 }, { Reason.Length: > 0 }]
            && status.Nodes is { Wanted: 4, Ready: 0, Failed: 3, Unavailable: 1 });
        failing.Images[0].ShouldSatisfyAllConditions(image => image.Reason.ShouldBe("Evicted"), image => image.Message.ShouldStartWith("full: The node had condition: [DiskPressure]."));
        failing.Images[1].Message.ShouldContain("there is no Secret absent in namespace peili-system");
        failing.Conditions.ShouldContain(condition => condition.Type == "Degraded" && condition.Status == "True");
        await scene.EventAsync("ErrImagePull", "test", "Warning");

        kubelets.FullDisks.Clear();
        kubelets.Registry[Missing] = '3';
        await Eventually.IsTrueAsync(
            async () =>
            {
                scene.Time.Leap(TimeSpan.FromMinutes(1));
                await Task.Delay(500, Cancellation);
                return (await ReadAsync(scene))?.Status is { } status && IsReady(status);
            },
            "the pulls are repeated");

        kubelets.Registry[Image] = '2';
        scene.Time.Advance(TimeSpan.FromHours(1));
        await StatusAsync(scene, status => status.Images[0].Digest == $"sha256:{new string('2', 64)}" && status.Nodes.Ready == 3);
        new[] { "a", "b", "full" }.ShouldAllBe(name => scene.Agents.Of(name).Images[Image] == '2');
        await scene.EventAsync("TagMoved", "test");

        await scene.KubectlAsync("delete", "imageset", "test");
        await Eventually.IsTrueAsync(
            async () => (await scene.KubectlAsync("get", "configmap", "-n", OperatorScene.Namespace, "peili-pull", "--ignore-not-found", "-o", "name")).Length == 0, "nothing is left of it");
    }

    [Fact]
    public async Task Complete_set_causes_no_reconcile_until_a_node_loses_its_image()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        kubelets.Registry[Image] = '1';
        var agent = await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await ApplyAsync(scene, new JsonObject { ["images"] = new JsonArray(Image) });
        await StatusAsync(scene, status => IsReady(status) && status.Nodes is { Ready: 1, Pulling: 0 });
        var pods = scene.Services.GetRequiredService<ClusterCache>().Pods;
        await Eventually.IsTrueAsync(() => pods.Items.Count == 0, "the pod is gone");

        // Makes the minutely query of the agent due now, and keeps the next one out of the test.
        scene.Time.Stop();
        scene.Time.Leap(TimeSpan.FromMinutes(1));
        var reports = scene.Services.GetRequiredService<AgentReports>();
        await Eventually.IsTrueAsync(() => reports.Of("a")?.AskedAt == scene.Time.GetUtcNow(), "the agent is queried");
        await scene.AdvanceAsync(seconds: 7);
        using var counts = new ReconcileCounts(scene);
        await scene.AdvanceAsync(seconds: 6);
        counts.Of("imageset").ShouldBe(0);

        scene.Time.Resume();
        agent.Change(each => each.Images.Clear());
        await Eventually.IsTrueAsync(() => !agent.Images.IsEmpty, "the node pulls the image again");
    }

    [Fact]
    public async Task A_new_node_keeps_its_startup_taint_until_it_has_the_images_but_not_for_ever()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents) { Pulls = false };
        kubelets.Registry[Image] = '1';
        await scene.ApplyAsync("default");
        await ApplyAsync(scene, new JsonObject { ["images"] = new JsonArray(Image), ["startupWait"] = "10m", ["parallelism"] = 1 });
        foreach (var name in new[] { "a", "b", "c" })
        {
            await scene.AddNodeAsync(name, isTainted: true);
        }

        await StatusAsync(scene, status => status.Nodes is { Wanted: 3, Pulling: 1 });
        foreach (var name in new[] { "a", "b", "c" })
        {
            (await scene.NodeAsync(name))!.HasStartupTaint().ShouldBeTrue();
        }

        kubelets.Pulls = true;
        foreach (var name in new[] { "a", "b", "c" })
        {
            await Eventually.IsTrueAsync(async () => !(await scene.NodeAsync(name))!.HasStartupTaint(), $"the taint of {name} goes");
            scene.Agents.Of(name).Images.ShouldNotBeEmpty();
        }

        kubelets.MostPods.ShouldBe(1);
        kubelets.Registry.Clear();

        // An agent that becomes ready again and again, as containerd restarts.
        var late = await scene.AddNodeAsync("late", isTainted: true);
        late.Change(each => each.Differs = reply => reply.Since = scene.Time.GetUtcNow().ToUnixTimeMilliseconds());
        await StatusAsync(scene, status => status.Nodes.Failed == 1);
        (await scene.NodeAsync("late"))!.HasStartupTaint().ShouldBeTrue();
        scene.Time.Leap(TimeSpan.FromMinutes(10));
        await Eventually.IsTrueAsync(async () => !(await scene.NodeAsync("late"))!.HasStartupTaint(), "it waits for 10 minutes at most");
    }

    [Fact]
    public async Task A_set_is_ready_without_nodes_that_cannot_have_images_and_stays_so_while_others_join()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        kubelets.Registry[Image] = '1';
        await scene.ApplyAsync("default");
        await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("b");
        (await scene.AddNodeAsync("dead")).IsUp = false;
        await scene.AddNodeAsync("unsupported", runtime: "cri-o://1.30.0");
        await ApplyAsync(scene, new JsonObject { ["images"] = new JsonArray(Image) });
        await StatusAsync(scene, status => status.Nodes is { Wanted: 3, Ready: 2, Unavailable: 1 } && !IsReady(status));

        // Its agent may have been about to start.
        scene.Time.Leap(TimeSpan.FromMinutes(6));
        var ready = await StatusAsync(scene, status => status.Nodes is { Wanted: 2, Ready: 2, Unavailable: 2 } && IsReady(status));
        ready.Conditions.Single(condition => condition.Type == "Ready").Message.ShouldSatisfyAllConditions(
            message => message.ShouldStartWith("2 of 2 nodes have every image."),
            message => message.ShouldContain("Not on dead: the agent does not respond."),
            message => message.ShouldContain("Not on unsupported: no agent can run there."));

        kubelets.Pulls = false;
        await scene.AddNodeAsync("new");
        var joining = await StatusAsync(scene, status => status.Nodes is { Wanted: 3, Ready: 2 });
        joining.Conditions.Single(condition => condition.Type == "Ready").ShouldSatisfyAllConditions(
            condition => condition.Status.ShouldBe("True"), condition => condition.Message.ShouldStartWith("2 of 3 nodes have every image."));
    }

    [Theory]
    [InlineData("karpenter.sh/disrupted", true)]
    [InlineData("ToBeDeletedByClusterAutoscaler", false)]
    public async Task Another_node_gets_the_last_copy_while_an_autoscaler_removes_its_node(string taint, bool isDeletedFirst)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        kubelets.Registry[Image] = '1';
        await scene.ApplyAsync("default");
        await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("b");
        await ApplyAsync(scene, new JsonObject { ["images"] = new JsonArray(Image), ["copies"] = 1 });
        await StatusAsync(scene, status => status.Nodes is { Wanted: 1, Ready: 1, Pulling: 0 });
        var holder = scene.Agents.All.Single(agent => !agent.Images.IsEmpty);
        var other = scene.Agents.All.Single(agent => agent != holder);
        kubelets.Registry.Clear();

        await scene.KubectlAsync("taint", "node", holder.Node, $"{taint}:NoSchedule");
        if (isDeletedFirst)
        {
            // Karpenter's finalizer holds the Node while it is drained.
            await FinalizeAsync("""["karpenter.sh/termination"]""");
            await scene.KubectlAsync("delete", "node", holder.Node, "--wait=false");
        }

        try
        {
            await StatusAsync(scene, status => status.Images[0].DeletedAt is not null);
            await Eventually.IsTrueAsync(() => other.Watched.Kept.Contains(Image), "agents know that it is kept");
            scene.Time.Leap(TimeSpan.FromSeconds(30));
            await Eventually.IsTrueAsync(() => !other.Images.IsEmpty, "the other node gets it from the one that goes");
            holder.Orders.ShouldNotContain("Release");
            (await scene.NodeAsync(holder.Node))!.Mirror.ShouldBe("default");
        }
        finally
        {
            await FinalizeAsync("[]");
        }

        Task FinalizeAsync(string finalizers) => scene.KubectlAsync("patch", "node", holder.Node, "--type=merge", "-p", $$$"""{"metadata":{"finalizers":{{{finalizers}}}}}""");
    }

    [Fact]
    public async Task Admission_rules_may_require_labels_and_replace_tags_by_digests()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        kubelets.Registry[Image] = '1';
        using var labels = scene.Api.Refuse(write => write.Method == "POST" && write.Path.StartsWith("/pods/", StringComparison.Ordinal)
            && JsonNode.Parse(write.Body)!["metadata"] is var pod && (string?)pod!["labels"]!["team"] != "platform" ? "pods need the label team" : null);
        using var digests = scene.Api.ReplaceImages(image => ByDigest(kubelets.Registry[image]));
        await scene.ApplyAsync("default", new JsonObject { ["agent"] = new JsonObject { ["labels"] = new JsonObject { ["team"] = "platform", ["peili.dev/imageset"] = "none" } } });
        await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("b");
        await ApplyAsync(scene, new JsonObject { ["images"] = new JsonArray(Image) });
        var status = await StatusAsync(scene, status => IsReady(status) && status.Nodes is { Wanted: 2, Pulling: 0, Failed: 0 });
        status.Images[0].ShouldSatisfyAllConditions(image => image.AdmittedAs.ShouldBe(ByDigest('1')), image => image.Digest.ShouldBe(ByDigest('1').Split('@')[1]));

        // A check of the tag, and a pull by the other node. Nothing was repeated before. After a leap of the operator's clock, a pod
        // that its kubelet has not seen yet would count as stuck.
        kubelets.Registry[Image] = '2';
        const string Backdate = """[{"op": "add", "path": "/status/images/0/checkedAt", "value": "2000-01-01T00:00:00Z"}]""";
        await scene.KubectlAsync("patch", "imageset", "test", "--subresource=status", "--type=json", "-p", Backdate);
        await StatusAsync(scene, status => ByDigest('2').EndsWith(status.Images[0].Digest, StringComparison.Ordinal) && status.Nodes is { Ready: 2, Pulling: 0, Failed: 0 });
        scene.Agents.All.ShouldAllBe(agent => agent.Images.ContainsKey(ByDigest('2')));
        kubelets.AllPods.ShouldBe(4);
    }

    [Fact]
    public async Task A_node_that_lacks_layers_is_no_copy_and_only_as_many_others_replace_it()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        kubelets.Registry["redis:7"] = '1';
        await scene.ApplyAsync("default");
        foreach (var name in new[] { "a", "b", "c" })
        {
            (await scene.AddNodeAsync(name)).Layers = AgentApi.LayerState.NoSource;
        }

        await ApplyAsync(scene, new JsonObject { ["images"] = new JsonArray("redis:7"), ["copies"] = 1 });

        var status = await StatusAsync(scene, status => status.Images is [{ Reason: "LayersMissing" }] && Holders() == 2
            && status.Nodes.Pulling == 0);
        (status.Nodes.Ready, IsReady(status)).ShouldBe((0, false));
        status.Images[0].Message.ShouldContain($"content fetch docker.io/library/redis@sha256:{new string('1', 64)} ");

        scene.Agents.All.First(agent => !agent.Images.IsEmpty).Change(agent => agent.Layers = AgentApi.LayerState.Complete);
        await StatusAsync(scene, status => status.Images is [{ Nodes: 1, Reason: "" }] && IsReady(status));
        kubelets.AllPods.ShouldBe(2);

        int Holders() => scene.Agents.All.Count(agent => !agent.Images.IsEmpty);
    }

    [Fact]
    public async Task Nodes_with_the_configured_startup_taint_are_served_first()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents) { Pulls = false };
        foreach (var name in new[] { "a", "b", "new" })
        {
            await scene.AddNodeAsync(name);
        }

        await scene.ApplyAsync("default", new JsonObject { ["startupTaint"] = "Ignore" });
        await scene.MirrorsAsync();
        await scene.KubectlAsync("taint", "node", "new", $"{OperatorScene.StartupTaint}=:NoSchedule");
        await ApplyAsync(scene, new JsonObject { ["images"] = new JsonArray(Image), ["parallelism"] = 1 });

        await StatusAsync(scene, status => status.Nodes is { Wanted: 3, Pulling: 1 });
        (await scene.KubectlAsync("get", "pods", "-n", OperatorScene.Namespace, "-l", PullPod.SetLabel, "-o", "jsonpath={.items[*].spec.nodeName}")).ShouldBe("new");
    }

    [Theory]
    [InlineData("", null, "")]
    [InlineData("limits", null, "32Mi")]
    [InlineData("256Mi", null, "256Mi")]
    [InlineData("", """{"limits": {"memory": "48Mi"}}""", "48Mi")]
    public async Task Pull_pods_get_the_resources_of_the_spec_or_the_least_that_admission_accepts(
        string required, string? resources, string limit)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        using var policy = scene.Api.Refuse(write => write.Method == "POST" && write.Path.StartsWith("/pods/", StringComparison.Ordinal)
            && !JsonNode.Parse(write.Body)!["spec"]!.ToJsonString().Contains(required, StringComparison.Ordinal) ? "failed quota" : null);
        await scene.AddNodeAsync("a", labels: ("pool", "one"));
        await scene.AddNodeAsync("b");
        await scene.ApplyAsync("default");

        var spec = JsonNode.Parse(
            $$"""{"images": ["{{Image}}"], "nodeSelectorExpressions": [{"key": "pool", "operator": "Exists"}]}""")!.AsObject();
        if (resources is not null)
        {
            spec["resources"] = JsonNode.Parse(resources);
        }

        await ApplyAsync(scene, spec);

        await StatusAsync(scene, status => status.Nodes is { Wanted: 1, Pulling: 1, Failed: 0 });
        const string Limits = "jsonpath={.items[*].spec.containers[*].resources.limits.memory}";
        (await scene.KubectlAsync("get", "pods", "-n", OperatorScene.Namespace, "-o", Limits)).ShouldBe(limit);
    }

    [Theory]
    [InlineData("{}", "0")]
    [InlineData("""{"cpu": "1m"}""", "1m")]
    public async Task A_pull_pod_fits_the_pull_rate_of_kubelet_and_the_default_request_of_a_LimitRange(string minimum, string request)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        using var registry = scene.Api.ReplaceImages(image => $"cache.test/{image}");
        var range = $$"""
            {"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "defaults", "namespace": "{{OperatorScene.Namespace}}"},
             "spec": {"limits": [{"type": "Container", "defaultRequest": {"cpu": "500m"}, "min": {{minimum}} }]} }
            """;
        await scene.FeedKubectlAsync(range, "create", "-f", "-");
        try
        {
            await scene.AddNodeAsync("a", runtime: "containerd://2.1.4", kubelet: "v1.35.0");
            await scene.ApplyAsync("default");
            var images = Enumerable.Range(0, 30).Select(number => JsonValue.Create($"app-{number}:1"));
            await ApplyAsync(scene, new JsonObject { ["images"] = new JsonArray([.. images]) });

            await StatusAsync(scene, status => status.Nodes is { Pulling: 1, Failed: 0 });
            var pods = JsonNode.Parse(await scene.KubectlAsync("get", "pods", "-n", OperatorScene.Namespace, "-o", "json"))!;
            var containers = pods["items"]![0]!["spec"]!["containers"]!.AsArray();
            containers.Count.ShouldBeLessThan(10, "kubelet allows a burst of ten pulls");
            containers.ShouldAllBe(container => ((string)container!["image"]!).StartsWith("cache.test/app-", StringComparison.Ordinal));
            containers.Select(container => (string?)container!["resources"]!["requests"]!["cpu"]).Distinct().ShouldBe([request]);
        }
        finally
        {
            await scene.KubectlAsync("delete", "limitrange", "-n", OperatorScene.Namespace, "defaults");
        }
    }

    private static string ByDigest(char digit) => $"{Image}@sha256:{new string(digit, 64)}";

    private static Task<string> ApplyAsync(OperatorScene scene, JsonObject spec) => scene.FeedKubectlAsync(
        new JsonObject { ["apiVersion"] = "peili.dev/v1alpha1", ["kind"] = "ImageSet", ["metadata"] = new JsonObject { ["name"] = "test" }, ["spec"] = spec }.ToJsonString(), "apply", "-f", "-");

    private static Task<ImageSet?> ReadAsync(OperatorScene scene) => scene.Client.GetAsync(CrdKinds.ImageSet, new NamespacedName(null, "test"), Cancellation);

    private static async Task<ImageSetStatus> StatusAsync(OperatorScene scene, Func<ImageSetStatus, bool> isSo)
    {
        ImageSetStatus? last = null;
        try
        {
            await Eventually.IsTrueAsync(async () => (last = (await ReadAsync(scene))?.Status) is { } status && isSo(status), "the status is as expected");
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            throw new InvalidOperationException($"{System.Text.Json.JsonSerializer.Serialize(last, CrdJson.Default.ImageSetStatus)}", exception);
        }

        return last!;
    }

    private static bool IsReady(ImageSetStatus status) => status.Conditions.Any(condition => condition is { Type: "Ready", Status: "True" });
}
