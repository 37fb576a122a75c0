using System.Text.Json.Nodes;
using Peili.Containerd.Pinning;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.Oci;
using Peili.Operator.Tests.Features.ImageSets.RealNodes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.LoadedImages.RealNodes;

/// <summary><c>kubectl drain</c> of nodes with loaded images. It evicts only guard pods here, because the cluster is shared.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class DrainTests(SharedRealCluster shared)
{
    private const string Guards = "app.kubernetes.io/name=peili-guard";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task First_holder_drains_freely_and_the_last_one_waits_for_the_new_copy()
    {
        await using var scene = await LoadScene.StartAsync(shared, "drain-both");
        var cluster = scene.Cluster;
        await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(611, 30_000_000)));
        var holders = (await scene.ReadAsync()).Status!.Nodes;
        var target = cluster.Nodes.Single(node => !holders.Contains(node.Name));
        await WaitForBudgetsAsync(cluster, "peili-copies 2 1");
        try
        {
            // The copy would take four minutes.
            await target.Machine.LimitReceivingAsync(1_000_000, Cancellation);
            (await DrainAsync(cluster, holders[0], "120s")).OutputOrThrow("drain");
            await WaitForBudgetsAsync(cluster, "peili-last-copies 1 0");

            var waiting = await DrainAsync(cluster, holders[1], "2s");
            waiting.ExitCode.ShouldNotBe(0);
            waiting.Error.ShouldContain("disruption budget");
            await WaitForAsync(cluster, $"get events -A --field-selector=reason=DrainWaits,involvedObject.name={holders[1]}", scene.Name);

            await target.Machine.LimitReceivingAsync(null, Cancellation);
            (await DrainAsync(cluster, holders[1], "240s")).OutputOrThrow("drain");
            await ShouldHaveCopyAsync(scene, target);

            // The other nodes are cordoned, as when a pool is replaced. The drain waits for one that can take the copy.
            await WaitForBudgetsAsync(cluster, "peili-last-copies 1 0");
            (await DrainAsync(cluster, target.Name, "2s")).Error.ShouldContain("disruption budget");
            await cluster.KubectlAsync("uncordon", holders[0]);
            (await DrainAsync(cluster, target.Name, "240s")).OutputOrThrow("drain");
        }
        finally
        {
            await target.Machine.LimitReceivingAsync(null, Cancellation);
            await cluster.KubectlAsync(["uncordon", .. cluster.Nodes.Select(node => node.Name)]);
        }

        await WaitForBudgetsAsync(cluster, "peili-copies 2 1");
        await SetTimeoutAsync(cluster, "0s");
        await WaitUntilNothingIsLeftAsync(cluster);
    }

    [Fact]
    public async Task Two_holders_that_are_drained_at_once_leave_a_copy()
    {
        await using var scene = await LoadScene.StartAsync(shared, "drain-parallel");
        var cluster = scene.Cluster;
        await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(613, 30_000_000)));
        var holders = (await scene.ReadAsync()).Status!.Nodes;
        var target = cluster.Nodes.Single(node => !holders.Contains(node.Name));
        await WaitForBudgetsAsync(cluster, "peili-copies 2 1");
        try
        {
            await target.Machine.LimitReceivingAsync(1_000_000, Cancellation);
            var drains = Task.WhenAll(holders.Select(holder => DrainAsync(cluster, holder, "240s")));
            await WaitForAsync(cluster, "get events -A --field-selector=reason=DrainWaits", scene.Name);
            drains.IsCompleted.ShouldBeFalse();

            await target.Machine.LimitReceivingAsync(null, Cancellation);

            (await drains).ShouldAllBe(drain => drain.ExitCode == 0);
            await ShouldHaveCopyAsync(scene, target);
        }
        finally
        {
            await target.Machine.LimitReceivingAsync(null, Cancellation);
            await cluster.KubectlAsync(["uncordon", .. holders]);
        }
    }

    [Theory]
    [InlineData("karpenter.sh/disrupted", 614)]
    [InlineData("ToBeDeletedByClusterAutoscaler", 615)]
    public async Task Autoscaler_that_only_taints_the_last_holder_waits_for_the_new_copy(string taint, int seed)
    {
        await using var scene = await LoadScene.StartAsync(shared, $"drain-taint-{seed}");
        var cluster = scene.Cluster;
        await WaitUntilNothingIsLeftAsync(cluster);
        await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(seed, 30_000_000)), "--copies", "1");
        var holder = (await scene.ReadAsync()).Status!.Nodes[0];
        var others = cluster.Nodes.Where(node => node.Name != holder).ToList();
        await WaitForBudgetsAsync(cluster, "peili-last-copies 1 0");

        // Karpenter ignores pods that tolerate its taint. Cluster Autoscaler evicts the agent, which sends the copy, unless it objects.
        var guard = await ReadPodAsync(cluster, holder, Guards);
        var tolerations = guard["spec"]!["tolerations"]!.AsArray();
        tolerations.Where(toleration => toleration!["key"] is null).ShouldAllBe(toleration => $"{toleration!["effect"]}" == "NoExecute");
        var agent = await ReadPodAsync(cluster, holder, "app.kubernetes.io/name=peili-agent");
        $"{agent["metadata"]!["annotations"]!["cluster-autoscaler.kubernetes.io/enable-ds-eviction"]}".ShouldBe("false");
        try
        {
            await Task.WhenAll(others.Select(node => node.Machine.LimitReceivingAsync(1_000_000, Cancellation)));
            await cluster.KubectlAsync("taint", "node", holder, $"{taint}:NoSchedule");
            await WaitForAsync(cluster, "get events -A --field-selector=reason=DrainWaits", scene.Name);

            (await EvictAsync(scene, $"{guard["metadata"]!["name"]}")).Error.ShouldContain("disruption budget");

            await Task.WhenAll(others.Select(node => node.Machine.LimitReceivingAsync(null, Cancellation)));
            await RealCluster.IsTrueAsync(async () => (await ListPodsAsync(cluster, holder, Guards)).Count == 0, "the holder may go");
            var names = await Task.WhenAll(others.Select(node => LoadScene.CtrAsync(node, "images", "ls", "-q")));
            string.Concat(names).ShouldContain(ImagePins.NameOf(Digest.Parse((await scene.ReadAsync()).Spec.Content!.Digest)));
        }
        finally
        {
            await Task.WhenAll(others.Select(node => node.Machine.LimitReceivingAsync(null, Cancellation)));
            await cluster.KubectlAsync("taint", "node", holder, $"{taint}-");
        }
    }

    [Fact]
    public async Task Wait_ends_without_the_operator_and_unload_removes_the_guards()
    {
        await using var scene = await LoadScene.StartAsync(shared, "drain-alone");
        var cluster = scene.Cluster;
        await SetTimeoutAsync(cluster, "30s");
        await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(612, 1000)), "--copies", "1");
        var holder = (await scene.ReadAsync()).Status!.Nodes[0];
        await WaitForAsync(cluster, "get pods -n peili-system -l peili.dev/drain=Blocked -o wide", holder);
        try
        {
            await ScaleOperatorAsync(cluster, 0);

            await WaitForAsync(cluster, $"get pods -n peili-system -l {Guards} -o jsonpath={{..status.reason}}", "DeadlineExceeded");
            (await DrainAsync(cluster, holder, "120s")).OutputOrThrow("drain");
        }
        finally
        {
            await cluster.KubectlAsync("uncordon", holder);
            await ScaleOperatorAsync(cluster, 2);
        }

        await scene.PluginAsync(0, "unload", scene.Name);
        await WaitUntilNothingIsLeftAsync(cluster);
        await scene.WaitUntilNothingIsLeftAsync();
    }

    /// <summary>The agent pins only a complete copy. The CRI learns its name a moment later.</summary>
    private static async Task ShouldHaveCopyAsync(LoadScene scene, KubernetesNode node)
    {
        var digest = Digest.Parse((await scene.ReadAsync()).Spec.Content!.Digest);
        (await LoadScene.CtrAsync(node, "images", "ls", "-q")).ShouldContain(ImagePins.NameOf(digest));
    }

    private static async Task<JsonArray> ListPodsAsync(RealCluster cluster, string node, string selector)
    {
        var onNode = $"--field-selector=spec.nodeName={node}";
        var list = await cluster.KubectlAsync("get", "pods", "-n", "peili-system", "-l", selector, onNode, "-o", "json");
        return JsonNode.Parse(list)!["items"]!.AsArray();
    }

    private static async Task<JsonNode> ReadPodAsync(RealCluster cluster, string node, string selector) =>
        (await ListPodsAsync(cluster, node, selector)).First(pod => pod!["metadata"]!["deletionTimestamp"] is null)!;

    private static async Task<CommandResult> EvictAsync(LoadScene scene, string pod)
    {
        var file = scene.PathOf("eviction.json");
        var eviction = $$$"""{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"{{{pod}}}"}}""";
        await File.WriteAllTextAsync(file, eviction, Cancellation);
        var path = $"/api/v1/namespaces/peili-system/pods/{pod}/eviction";
        return await scene.Cluster.Kubernetes.KubectlAsync(["create", "--raw", path, "-f", file], Cancellation);
    }

    private static Task<CommandResult> DrainAsync(RealCluster cluster, string node, string timeout) =>
        cluster.Kubernetes.KubectlAsync(["drain", node, $"--pod-selector={Guards}", $"--timeout={timeout}"], Cancellation);

    private static Task SetTimeoutAsync(RealCluster cluster, string timeout) => cluster.ApplyMirrorAsync(
        "default",
        new JsonObject
        {
            ["loadedImages"] = new JsonObject { ["drainTimeout"] = timeout },
            ["keepLayers"] = new JsonObject { ["releasePercent"] = 100 },
        });

    private static async Task ScaleOperatorAsync(RealCluster cluster, int replicas)
    {
        await cluster.KubectlAsync("scale", "deployment/peili-operator", "-n", "peili-system", $"--replicas={replicas}");
        await cluster.KubectlAsync("rollout", "status", "deployment/peili-operator", "-n", "peili-system", "--timeout=180s");
    }

    /// <summary>Waits until there is one budget, with this name, number of pods and number of allowed evictions.</summary>
    private static Task WaitForBudgetsAsync(RealCluster cluster, string expected)
    {
        const string Fields = "jsonpath={range .items[*]}{.metadata.name} {.status.currentHealthy} {.status.disruptionsAllowed}{end}";
        return RealCluster.IsTrueAsync(
            async () => await cluster.KubectlAsync("get", "pdb", "-n", "peili-system", "-l", Guards, "-o", Fields) == expected, expected);
    }

    private static Task WaitForAsync(RealCluster cluster, string command, string text) => RealCluster.IsTrueAsync(
        async () => (await cluster.KubectlAsync(command.Split(' '))).Contains(text, StringComparison.Ordinal), $"{command} shows {text}");

    private static Task WaitUntilNothingIsLeftAsync(RealCluster cluster) => RealCluster.IsTrueAsync(
        async () => await cluster.KubectlAsync("get", "pods,pdb,configmaps", "-n", "peili-system", "-l", Guards, "-o", "name") == "",
        "guards, budgets and their program are gone");
}
