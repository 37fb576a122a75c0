using System.Text.Json.Nodes;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>The Helm chart on real nodes: what its hooks do runs in pods, under kubelet, with the rights that the chart gives them.</summary>
[Collection(typeof(InstallationCluster))]
public sealed class ChartTests(EmptyRealCluster shared)
{
    // Each version's hooks are tried on the API server, too; most installations have this one.
    private static readonly Helm s_helm = Helm.Three;
    private static readonly string s_chart = LocalCluster.Checkout.PathOf("config", "chart");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Under_common_policies_it_is_installed_used_and_removed_and_nodes_are_as_before()
    {
        // Helm is in no Debian release; set-up fetches it where it can.
        Assert.SkipWhen(s_helm.WhyNot is not null, s_helm.WhyNot ?? "");
        var cluster = await shared.GetAsync();
        var before = cluster.ReadHosts();
        await using var policies = await ClusterPolicies.EnforceAsync(cluster);

        // The quota requires a CPU limit, which agents do not have by default.
        const string Mirror = """registryMirrors={"default":{"agent":{"resources":{"limits":{"cpu":"2"}}}}}""";
        await cluster.HelmAsync(s_helm, "install", "peili", s_chart, "--wait", "--timeout", "10m", "--set-json", Mirror);
        await cluster.WaitUntilReadyAsync();
        cluster.ReadHosts().ShouldContain(file => file.Contains("peili-agent", StringComparison.Ordinal));
        var image = await cluster.Machines.PublishAsync(ImageRecipe.OneLayer(seed: 1, 100_000), "team/app", "1", Cancellation);
        var set =
            $$$"""{"apiVersion":"peili.dev/v1alpha1","kind":"ImageSet","metadata":{"name":"app"},"spec":{"images":["{{{image.ByTag}}}"]}}""";
        (await cluster.Kubernetes.KubectlAsync(["apply", "-f", "-"], set, Cancellation)).OutputOrThrow("kubectl apply");
        await cluster.KubectlAsync("wait", "--for=condition=Ready", "imageset/app", "--timeout=300s");

        // No pod of Peili stops a drain.
        await cluster.KubectlAsync("drain", "-l", "kubernetes.io/os=linux", "--ignore-daemonsets", "--dry-run=client");

        // Without a CA the operator cannot call its agents, so cleanup pods restore the nodes.
        await cluster.KubectlAsync("patch", "secret", "peili-ca", "-n", "peili-system", "--type=merge", "-p", """{"data":null}""");
        await cluster.KubectlAsync("delete", "pods", "-n", "peili-system", "-l", "app.kubernetes.io/component=operator");
        await cluster.HelmAsync(s_helm, "uninstall", "peili", "--timeout", "12m");
        cluster.ReadHosts().ShouldBe(before);
        (await cluster.KubectlAsync("get", "events", "-A", "--field-selector=reason=CleanedUp", "-o", "name")).ShouldNotBeEmpty();
        (await cluster.KubectlAsync("get", "registrymirrors", "-o", "name")).ShouldBeEmpty();
        (await cluster.KubectlAsync("get", "deployments,daemonsets,jobs", "-n", "peili-system", "-o", "name")).ShouldNotContain("peili");

        // What the operator made there is left to whoever may want its Secrets again, as the chart's README says.
        await cluster.KubectlAsync("delete", "namespace", "peili-system", "--timeout=180s");
    }

    /// <summary>The upgrade fails after its first Job, so Helm never runs the second.</summary>
    [Fact]
    public async Task Nodes_that_pull_only_through_a_cache_go_on_pulling_after_half_of_the_upgrade_that_retires_it()
    {
        // Only Helm runs the chart's hooks, and set-up cannot fetch it on every machine.
        Assert.SkipWhen(s_helm.WhyNot is not null, s_helm.WhyNot ?? "");
        var cluster = await shared.GetAsync();
        const string ThroughCache =
            $$$"""{"default":{"upstreamFallback":false,"additionalMirrors":[{"url":"http://{{{UpstreamRegistry.Host}}}"}]}}""";
        await cluster.HelmAsync(
            s_helm, "install", "peili", s_chart, "--create-namespace", "--wait", "--set-json", $"registryMirrors={ThroughCache}");
        await cluster.WaitUntilReadyAsync();
        await PullNewImageAsync(seed: 5010);

        const string Unschedulable = """[{"maxSkew":1,"topologyKey":"no.node/has-it","whenUnsatisfiable":"DoNotSchedule"}]""";
        string[] upgrade =
        [
            "upgrade", "peili", s_chart, "--namespace", "peili-system", "--wait", "--timeout", "20s",
            "--set-json", """registryMirrors={"default":{}}""", "--set-json", $"topologySpreadConstraints={Unschedulable}",
        ];
        (await s_helm.RunAsync(upgrade, Cancellation, cluster.Kubernetes.KubeConfig)).ExitCode.ShouldNotBe(0);
        await RealCluster.IsTrueAsync(IsRolledOutAsync, "the agents have what the upgrade has left");
        await PullNewImageAsync(seed: 5011);

        await cluster.HelmAsync(s_helm, "uninstall", "peili", "--timeout", "12m");
        await cluster.KubectlAsync("delete", "namespace", "peili-system", "--timeout=180s");

        async Task PullNewImageAsync(int seed)
        {
            var image = await cluster.Machines.PublishAsync(ImageRecipe.OneLayer(seed, 1000), "team/new", $"{seed}", Cancellation);
            await cluster.PullAsync(0, image.ByTag);
        }

        async Task<bool> IsRolledOutAsync()
        {
            var mirror = JsonNode.Parse(await cluster.KubectlAsync("get", "registrymirror", "default", "-o", "json"))!;
            var progressing = mirror["status"]!["conditions"]!.AsArray().Single(condition => $"{condition!["type"]}" == "Progressing")!;
            return $"{progressing["reason"]} {progressing["observedGeneration"]}" == $"RolledOut {mirror["metadata"]!["generation"]}";
        }
    }

    /// <summary>With <c>--validate</c>, the output has the uninstall Job. Applying it must not release the nodes.</summary>
    [Fact]
    public async Task What_helm_template_prints_can_be_applied_again_and_again_and_deleted_in_the_foreground()
    {
        Assert.SkipWhen(s_helm.WhyNot is not null, s_helm.WhyNot ?? "");
        var cluster = await shared.GetAsync();
        var before = cluster.ReadHosts();
        var rendered = await s_helm.RunAsync(
            [
                "template", "peili", s_chart, "--namespace", "peili-system", "--kube-version", $"1.{KubernetesCluster.Release.Minor}.0",
                "--api-versions", "peili.dev/v1alpha1/RegistryMirror,authentication.k8s.io/v1/TokenReview",
                "--set-json", """registryMirrors={"default":{}}""",
            ],
            TestContext.Current.CancellationToken);
        await cluster.KubectlAsync("create", "namespace", "peili-system");

        // The first time the definitions are not served yet when the RegistryMirror's turn comes.
        await RealCluster.IsTrueAsync(async () => await ApplyAsync() == 0, "everything is applied");
        await cluster.WaitUntilReadyAsync();
        var generations = await GenerationsAsync();
        (await ApplyAsync()).ShouldBe(0);
        await RealCluster.IsTrueAsync(
            async () => (await cluster.KubectlAsync("get", "job", "peili-release", "-n", "peili-system", "-o", "jsonpath={.status.failed}")).Length > 0, "the Job that would delete everything fails");
        (await cluster.KubectlAsync("logs", "-n", "peili-system", "job/peili-release")).ShouldContain("nothing is deleted");
        (await GenerationsAsync()).ShouldBe(generations);
        await cluster.WaitUntilReadyAsync();

        await cluster.KubectlAsync("delete", "registrymirror", "default", "--cascade=foreground", "--timeout=300s");
        cluster.ReadHosts().ShouldBe(before);

        async Task<int> ApplyAsync() => (await cluster.Kubernetes.KubectlAsync(["apply", "--server-side", "--force-conflicts", "-f", "-"], rendered.Output, TestContext.Current.CancellationToken)).ExitCode;

        async Task<string> GenerationsAsync() => string.Join(
            '\n',
            JsonNode.Parse(await cluster.KubectlAsync("get", "registrymirrors,deployments,daemonsets", "-A", "-o", "json"))!["items"]!.AsArray()
                .Select(item => $"{item!["kind"]} {item["metadata"]!["name"]} {item["metadata"]!["uid"]} {item["metadata"]!["generation"]}"));
    }
}
