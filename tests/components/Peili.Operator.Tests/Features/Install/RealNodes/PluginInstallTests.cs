using System.Diagnostics;
using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Install.RealNodes;

/// <summary><c>kubectl peili install</c> and <c>uninstall</c> on nodes that have only the sandbox image.</summary>
public sealed class PluginInstallTests(ITestOutputHelper output)
{
    private const string RequiredLabel = """
        {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicy", "metadata": {"name": "owner"}, "spec": {
          "matchConstraints": {
            "resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]},
          "validations": [{"expression": "has(object.metadata.labels) && 'owner' in object.metadata.labels", "message": "needs an owner"}]}}
        {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicyBinding", "metadata": {"name": "owner"},
         "spec": {"policyName": "owner", "validationActions": ["Deny"]}}
        """;

    private static readonly string s_version = Common.OperatorVersion.Current.Split('+')[0];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Without_a_registry_all_nodes_mirror_also_a_later_one_and_uninstall_leaves_nothing()
    {
        await using var cluster = await RealCluster.StartAsync(importsImages: false);
        using var release = await UnpackedRelease.CreateAsync();
        await cluster.Machines.Upstream.StopAsync();
        var before = await SnapshotAsync(cluster);

        var plan = await release.RunAsync(cluster, "install", "--dry-run");
        plan.OutputOrThrow("install").ShouldContain("would create Deployment peili-system/peili-operator");
        var wrongSocket = await release.RunAsync(cluster, "install", "--containerd-socket", "/run/other/containerd.sock");
        wrongSocket.ExitCode.ShouldBe(3);
        wrongSocket.Error.ShouldContain("has no socket of containerd at /run/other/containerd.sock");
        (await SnapshotAsync(cluster)).ShouldBe(before);

        var installed = await InstallAsync(cluster, release);
        foreach (var node in cluster.Nodes)
        {
            installed.ShouldMatch($@"{node.Name} +unknown +Compatible +True");
        }

        var coverage = await cluster.PluginAsync("coverage", "-n", "peili-system", "--skip-sandbox", "-o", "json");
        ((string?)JsonNode.Parse(coverage.Output)!["newNodes"]![0]!["verdict"]).ShouldBe("Safe", coverage.Output);
        coverage.ExitCode.ShouldBe(0, coverage.Output);
        var late = await JoinAsync(cluster, new KubernetesNodeOptions { Containerd = ContainerdRelease.V1_7 });
        await RealCluster.IsTrueAsync(
            async () => (await cluster.KubectlAsync("get", "nodes", "-l", "!peili.dev/images", "-o", "name")).Length == 0,
            "the operator's image has followed the agent's");
        (await cluster.PluginAsync("status")).Output.ShouldContain($"The newest node, {late.Name}, registered without");
        var images = (await late.Containerd.RunCtrAsync(["images", "list"], Cancellation)).OutputOrThrow("ctr");
        images.ShouldMatch(@"install\.peili\.invalid/peili-operator:\S+ .*io.cri-containerd.pinned=pinned");
        (await late.Containerd.RunCtrAsync(["leases", "list"], Cancellation)).OutputOrThrow("ctr").ShouldNotContain("peili-delivery");
        (await cluster.KubectlAsync("get", "events", "-A", "--field-selector=type=Warning,involvedObject.kind=RegistryMirror"))
            .ShouldBeEmpty();

        if (TestScope.IsAll)
        {
            await ShouldUpgradeToAnotherBuildAsync(cluster, release);
        }

        await RealCluster.IsTrueAsync(
            async () => !(await cluster.KubectlAsync("get", "pods,configmaps", "-n", "peili-system"))
                .Contains("peili-pipe", StringComparison.Ordinal),
            "the pipe pods are gone");
        (await release.RunAsync(cluster, "uninstall", "--dry-run")).OutputOrThrow("uninstall").ShouldContain("from 4 nodes");
        await UninstallAsync(cluster, release);
        await cluster.Kubernetes.RemoveNodeAsync(late, Cancellation);
        (await SnapshotAsync(cluster)).ShouldBe(before);

        await cluster.Kubernetes.EnableAdmissionPluginAsync("AlwaysPullImages", Cancellation);
        var clock = Stopwatch.StartNew();
        var refused = await release.RunAsync(cluster, "install");
        output.WriteLine($"refused after {clock.Elapsed.TotalSeconds:0} s: {refused.Error}");
        refused.ExitCode.ShouldBe(3);
        refused.Error.ShouldContain("AlwaysPullImages");
        (await SnapshotAsync(cluster)).ShouldBe(before);
    }

    [Fact]
    public async Task Interrupted_upgrade_from_the_manifests_of_the_last_release_completes_when_it_is_repeated()
    {
        Assert.SkipWhen(PreviousRelease.WhyNoImages is not null, PreviousRelease.WhyNoImages ?? "");
        await using var cluster = await RealCluster.StartAsync(nodes: TestScope.IsAll ? 3 : 1, importsImages: false);
        using var release = await UnpackedRelease.CreateAsync();
        await cluster.Machines.Upstream.StopAsync();
        foreach (var archive in PreviousRelease.Archives)
        {
            await cluster.Kubernetes.ImportAsync(archive, Cancellation);
        }

        await cluster.InstallAsync(PreviousRelease.Manifests);
        await cluster.ApplyMirrorAsync("mine", new JsonObject { ["resolveTags"] = "Always" });
        await cluster.WaitUntilReadyAsync("mine");

        using (var killed = release.Start(cluster, "install"))
        {
            await RealCluster.IsTrueAsync(
                async () => (await PodsAsync(cluster)).Contains("peili-pipe", StringComparison.Ordinal), "a pipe exists");
            killed.Kill();
            await killed.WaitForExitAsync(Cancellation);
        }

        (await InstallAsync(cluster, release)).ShouldStartWith($"upgrading to Peili {s_version}");

        var versions = await cluster.KubectlAsync("get", "nodemirrorstatus", "-o", "jsonpath={.items[*].status.agent.version}");
        versions.Split(' ').Select(version => version.Split('+')[0]).ShouldBe(cluster.Nodes.Select(_ => s_version));
        (await cluster.KubectlAsync("get", "registrymirrors", "-o", "jsonpath={.items[*].spec.resolveTags}")).ShouldBe("Always");
        await RealCluster.IsTrueAsync(
            async () => !(await PodsAsync(cluster)).Contains("peili-pipe", StringComparison.Ordinal), "no pipe is left");
        (await InstallAsync(cluster, release)).ShouldContain("(0 B sent)");

        // A node that has other content under the name is no source, not even for itself.
        var forged = await cluster.KubectlAsync("get", "deployment", "-n", "peili-system", "-o", "jsonpath={..containers[0].image}");
        foreach (var node in cluster.Nodes)
        {
            (await node.Containerd.RunCtrAsync(["images", "tag", "--force", PreviousRelease.AgentImage, forged], Cancellation))
                .OutputOrThrow("ctr");
        }

        await cluster.KubectlAsync("label", "node", "node1", "peili.dev/images-");
        await RealCluster.IsTrueAsync(
            async () => (await cluster.KubectlAsync("get", "events", "-A", "--field-selector=reason=DeliveryFailed")).Length > 0,
            "the copy fails");
        (await cluster.KubectlAsync("get", "node", "node1", "--show-labels")).ShouldNotContain("peili.dev/images");
        await InstallAsync(cluster, release);
        (await cluster.KubectlAsync("get", "node", "node1", "--show-labels")).ShouldContain("peili.dev/images");
    }

    [Fact]
    public async Task From_a_registry_a_node_that_joins_in_an_outage_gets_the_image_only_on_request()
    {
        await using var cluster = await RealCluster.StartAsync(nodes: 1, importsImages: false);
        using var release = await UnpackedRelease.CreateAsync();
        var registry = $"{UpstreamRegistry.Host}/team";
        var images = await PackedImages.PackAsync(Cancellation);
        await images.PushAsync(cluster.Kubernetes.ControlPlaneMachine, registry, s_version, Cancellation);

        var hosts = cluster.ReadHosts();
        (await InstallAsync(cluster, release, "--registry", registry, "--mode", "Inspect"))
            .ShouldMatch(@"node1 +unknown +Compatible +- +Inspecting");
        cluster.ReadHosts().ShouldBe(hosts);
        (await InstallAsync(cluster, release, "--registry", registry, "--mode", "Mirror")).ShouldMatch(@"node1 +unknown +Compatible +True");

        await cluster.Machines.Upstream.StopAsync();
        var late = await cluster.Kubernetes.AddNodeAsync(new KubernetesNodeOptions { Containerd = ContainerdRelease.V1_6 }, Cancellation);
        await RealCluster.IsTrueAsync(
            async () => (await PodsAsync(cluster)).Contains("ImagePullBackOff", StringComparison.Ordinal),
            "the new agent cannot be pulled");
        (await late.Containerd.ReadImageStatusAsync($"{registry}/peili-agent:{s_version}", Cancellation)).ShouldBeNull();

        await cluster.KubectlAsync(
            "patch", "registrymirror", "default", "--type=merge", "-p", """{"spec":{"agent":{"imageDelivery":"OnPullFailure"}}}""");
        await WaitUntilMirroringAsync(cluster, late);
    }

    [Fact]
    public async Task An_agent_that_kubelet_cannot_create_ends_the_wait_with_kubelets_reason()
    {
        await using var cluster = await RealCluster.StartAsync(nodes: 1, importsImages: false);
        using var release = await UnpackedRelease.CreateAsync();
        var registry = $"{UpstreamRegistry.Host}/team";
        var images = await PackedImages.PackAsync(Cancellation);
        await images.PushAsync(cluster.Kubernetes.ControlPlaneMachine, registry, s_version, Cancellation);

        // The agent mounts this path as a directory. umount reads /proc/self, so it must run in the machine's PID namespace.
        // Below the mount is an overlay, which shows what the real machine has at this path and keeps the removal to itself.
        await using var replacing = await cluster.Nodes[0].Machine.StartProcessAsync(
            "sh", ["-ec", "umount /var/lib/peili && rm -r /var/lib/peili && touch /var/lib/peili"], cancellationToken: Cancellation);
        (await replacing.Exited).ShouldBe(0, replacing.Error.ToString());

        var result = await release.RunAsync(cluster, "install", "--registry", registry);

        result.ExitCode.ShouldNotBe(0);
        result.Output.ShouldContain("stopped waiting: the agent of node1 does not start: FailedMount");
        result.Output.ShouldContain("kubelet cannot create the agent on node1.");
        result.Output.ShouldNotContain("status --watch");
    }

    [Fact]
    public async Task Under_a_policy_that_requires_a_label_every_pod_gets_it_until_Peili_is_removed()
    {
        await using var cluster = await RealCluster.StartAsync(nodes: 1, importsImages: false);
        using var release = await UnpackedRelease.CreateAsync();
        var before = await SnapshotAsync(cluster);
        var kubectl = new TestSupport.Kubernetes.Kubectl(cluster.Kubernetes.KubeConfig);
        await kubectl.RunWithAsync(RequiredLabel, "create", "-f", "-");
        await RealCluster.IsTrueAsync(
            async () => (await kubectl.TryAsync("", "run", "probe", "--image=none", "--dry-run=server"))
                .Error.Contains("needs an owner", StringComparison.Ordinal),
            "the policy is in effect");

        (await release.RunAsync(cluster, "install")).Error.ShouldContain("--pod-label");
        await InstallAsync(cluster, release, "--pod-label", "owner=platform", "--pod-label", "example.com/tier=1");
        await InstallAsync(cluster, release);

        var labels = await cluster.KubectlAsync(
            "get", "deployments,daemonsets", "-n", "peili-system", "-o", "jsonpath={..template.metadata.labels.example\\.com/tier}");
        labels.ShouldBe("1 1");
        (await release.RunAsync(cluster, "install", "--dry-run", "--pod-label", "owner=other")).OutputOrThrow("install")
            .ShouldContain("""RegistryMirror default with the spec {"agent":{"labels":{"owner":"other","example.com/tier":null}}}""");
        await UninstallAsync(cluster, release);
        (await SnapshotAsync(cluster)).ShouldBe(before);
    }

    private static Task<string> PodsAsync(RealCluster cluster) => cluster.KubectlAsync("get", "pods", "-n", "peili-system");

    /// <summary>Everything that an installation changes: objects, marks on Nodes, images and hosts files.</summary>
    private static async Task<List<string>> SnapshotAsync(RealCluster cluster)
    {
        var objects = await cluster.KubectlAsync("get", "namespaces,crds,clusterroles,clusterrolebindings", "-o", "name");
        var nodes = await cluster.KubectlAsync("get", "nodes", "-o", "jsonpath={.items[*].metadata['labels','annotations']}");
        var images = await Task.WhenAll(cluster.Nodes.Select(node => node.Containerd.RunCtrAsync(["images", "list", "-q"], Cancellation)));
        return
        [
            .. objects.Split('\n').Where(name => name.Contains("peili", StringComparison.Ordinal)),
            .. nodes.Split(',').Where(mark => mark.Contains("peili", StringComparison.Ordinal)),
            .. images.Select(list => list.OutputOrThrow("ctr")),
            .. cluster.ReadHosts(),
        ];
    }

    private static async Task WaitUntilMirroringAsync(RealCluster cluster, KubernetesNode node)
    {
        try
        {
            const string ready = """jsonpath={.status.conditions[?(@.type=="Ready")].status}""";
            await RealCluster.IsTrueAsync(
                async () => await cluster.KubectlAsync("get", "nodemirrorstatus", node.Name, "--ignore-not-found", "-o", ready) == "True",
                $"{node.Name} mirrors");
        }
        catch (ShouldAssertException exception)
        {
            throw new InvalidOperationException($"{exception.Message}\n{await cluster.DescribeAsync()}", exception);
        }
    }

    /// <summary>The tag follows all images of a release, so those of another architecture make it a new build.</summary>
    private async Task ShouldUpgradeToAnotherBuildAsync(RealCluster cluster, UnpackedRelease release)
    {
        string[] readTag = ["get", "configmap", "peili-images", "-n", "peili-system", "-o", "jsonpath={.data.tag}"];
        var oldTag = await cluster.KubectlAsync(readTag);
        var recipe = new ImageRecipe { Seed = 1, Platforms = ["linux/riscv64"] };
        var image = await ImageBuilder.BuildAsync(recipe, Path.Combine(release.Images, "layout"), Cancellation);
        var agentImage = $"placeholder.peili.invalid/peili-agent:{s_version}";
        await image.WriteOciArchiveAsync(Path.Combine(release.Images, "other.tar"), agentImage, Cancellation);

        await InstallAsync(cluster, release);

        var newTag = await cluster.KubectlAsync(readTag);
        (await cluster.KubectlAsync(
            "get", "pods", "-n", "peili-system", "-l", "peili.dev/flavor", "-o", "jsonpath={..containers[0].image}"))
            .Split(' ').ShouldBe(cluster.Nodes.Select(_ => $"install.peili.invalid/peili-agent:{newTag}"));
        foreach (var node in cluster.Nodes)
        {
            var lines = (await node.Containerd.RunCtrAsync(["images", "list"], Cancellation)).OutputOrThrow("ctr").Split('\n');
            lines.Count(line => line.Contains(oldTag, StringComparison.Ordinal) && !line.Contains("=pinned", StringComparison.Ordinal))
                .ShouldBe(2);
        }
    }

    private Task<string> InstallAsync(RealCluster cluster, UnpackedRelease release, params string[] options) =>
        SucceedAsync(cluster, () => release.RunAsync(cluster, ["install", .. options]));

    private Task<string> UninstallAsync(RealCluster cluster, UnpackedRelease release) =>
        SucceedAsync(cluster, () => release.RunAsync(cluster, "uninstall"));

    private async Task<string> SucceedAsync(RealCluster cluster, Func<Task<CommandResult>> run)
    {
        var clock = Stopwatch.StartNew();
        var result = await run();
        output.WriteLine($"{result.Output}{result.Error}({clock.Elapsed.TotalSeconds:0} s)");
        result.ExitCode.ShouldBe(0, result.ExitCode == 0 ? "" : await cluster.DescribeAsync());
        return result.Output;
    }

    private async Task<KubernetesNode> JoinAsync(RealCluster cluster, KubernetesNodeOptions options)
    {
        var clock = Stopwatch.StartNew();
        var node = await cluster.Kubernetes.AddNodeAsync(options, Cancellation);
        await WaitUntilMirroringAsync(cluster, node);
        output.WriteLine($"{node.Name} mirrors {clock.Elapsed.TotalSeconds:0} s after its machine was started");
        return node;
    }
}
