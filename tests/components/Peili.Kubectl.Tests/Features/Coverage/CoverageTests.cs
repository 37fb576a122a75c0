using System.Text.Json.Nodes;
using Peili.AgentApi.Reports.Coverage;
using Peili.Kubectl.Tests.Support;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.TestSupport;

namespace Peili.Kubectl.Tests.Features.Coverage;

/// <summary><c>kubectl peili coverage</c> on a real API server. Peili.Operator.Tests compares its predictions with real pods.</summary>
[Collection(nameof(Scene))]
public sealed class CoverageTests : IClassFixture<Scene>, IAsyncLifetime
{
    private const string Objects =
        """
        apiVersion: v1
        kind: Namespace
        metadata: {name: shop}
        ---
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: default, namespace: shop}
        ---
        apiVersion: v1
        kind: Node
        metadata: {name: node-a, labels: {peili.dev/mirror: default, peili.dev/flavor: kubeadm, topology.kubernetes.io/zone: eu-1}}
        ---
        apiVersion: v1
        kind: Node
        metadata: {name: node-c, labels: {topology.kubernetes.io/zone: eu-2}}
        spec: {taints: [{key: other, effect: NoSchedule}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web, namespace: shop, labels: {tier: web}}
        spec:
          replicas: 0
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec: {initContainers: [{name: init, image: "single:1"}], containers: [{name: web, image: "web:1"}]}
        ---
        apiVersion: v1
        kind: ReplicationController
        metadata: {name: report, namespace: shop}
        spec:
          replicas: 0
          template:
            metadata: {labels: {app: report}}
            spec: {containers: [{name: report, image: "absent:1"}]}
        """;

    private static readonly ImageCopy[] s_copies = [new("node-a", "eu-1"), new("node-c", "eu-2")];

    private static readonly CopiesReport s_report = new(
        "pause:3",
        [
            ImageCopies.Of("pause:3", PullObstacle.None) with { Digest = "sha256:0", Copies = s_copies, IsSample = true },
            ImageCopies.Of("web:1", PullObstacle.None) with { Digest = "sha256:1", Copies = s_copies },
            ImageCopies.Of("single:1", PullObstacle.None) with { Digest = "sha256:2", Copies = s_copies[..1], OnlyOn = "node-a" },
            ImageCopies.Of("absent:1", PullObstacle.NoHolder),
        ]);

    private readonly Scene _scene;

    public CoverageTests(Scene scene)
    {
        Assert.SkipWhen(ControlPlanePrograms.WhyNot is not null, ControlPlanePrograms.WhyNot ?? "");
        _scene = scene;
    }

    public async ValueTask InitializeAsync() => await KubectlAsync(Objects, "apply", "--validate=false", "-f", "-");

    public async ValueTask DisposeAsync() => await KubectlAsync("", "delete", "node", "node-a", "node-c");

    [Fact]
    public async Task The_table_has_copies_zones_verdicts_and_remedies()
    {
        using var agent = new AgentStandIn(copies: s_report).Forwarding();

        var all = await RunAsync(agent, "-n", "shop", "--without-zone", "eu-2");
        var web = await RunAsync(agent, "-A", "-l", "tier=web", "-o", "json");
        var strict = await RunAsync(agent, "-n", "shop", "-l", "tier=web", "--strict", "--wrong");

        all.Output.ShouldMatch(@"- +sandbox/default.kubeadm +pause:3 +linux/amd64 +2\+ +eu-1,eu-2 +Safe");
        all.Output.ShouldMatch(@"shop +deployment/web +single:1 +linux/amd64 +1 +eu-1 +OneCopy");
        all.Output.ShouldContain("Incomplete\n  absent:1: no node has it\n  What to do: List the image in an ImageSet");
        all.Output.ShouldContain("1 of 2 workloads could start");
        agent.Questions.ShouldContain(question => question.Contains("without-zone=eu-2&ref=", StringComparison.Ordinal));
        JsonNode.Parse(web.Output)!["workloads"]!.AsArray().Select(workload => $"{workload!["kind"]} {workload["verdict"]}")
            .ShouldBe(["Sandbox Safe", "Deployment OneCopy"]);
        all.Output.ShouldContain("spec.bootstrap.address");
        strict.Output.ShouldNotContain("web:1");
        (all.ExitCode, web.ExitCode, strict.ExitCode).ShouldBe((1, 0, 1));
    }

    [Fact]
    public async Task Images_with_discarded_layers_share_their_advice_and_get_a_command_each()
    {
        var digest = $"sha256:{new string('1', 64)}";
        var discarded = s_report.Images.Select(image => ImageCopies.Of(image.Image, PullObstacle.MissingBlobs) with { Digest = digest });
        using var agent = new AgentStandIn(copies: s_report with { Images = [.. discarded] }).Forwarding();

        var result = await RunAsync(agent, "-n", "shop", "-l", "tier=web", "--skip-sandbox");

        result.Output.ShouldContain(
            $"\n    ctr --namespace k8s.io content fetch docker.io/library/single@{digest}"
            + $"\n    ctr --namespace k8s.io content fetch docker.io/library/web@{digest}\n");
    }

    [Fact]
    public async Task Without_an_answering_agent_the_verdicts_are_unknown()
    {
        using var agent = new AgentStandIn(copies: s_report).Forwarding(broken: ["agent-a", "agent-b"]);

        var result = await RunAsync(agent, "-n", "shop");

        result.Output.ShouldMatch(@"deployment/web +web:1 +linux/amd64 +- +- +Unknown");
        result.Output.ShouldMatch("kubectl port-forward to pod agent-[ab] ended");
        result.ExitCode.ShouldBe(3);
    }

    [Fact]
    public async Task A_misspelt_namespace_does_not_pass_as_safe()
    {
        using var agent = new AgentStandIn(copies: s_report).Forwarding();

        var result = await RunAsync(agent, "-n", "shpo");

        result.Output.ShouldContain("no workload was found");
        result.ExitCode.ShouldBe(3);
    }

    [Fact]
    public async Task Kinds_that_the_user_may_not_list_are_named()
    {
        using var agent = new AgentStandIn(copies: s_report).Forwarding();
        await KubectlAsync(
            """
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: {name: without-controllers}
            rules:
            - {apiGroups: [apps, batch, peili.dev], resources: ["*"], verbs: [list]}
            - {apiGroups: [""], resources: [nodes, pods], verbs: [list]}
            """,
            "apply", "--validate=false", "-f", "-");
        var user = await _scene.KubeConfigOfAsync("developer", "without-controllers");

        CommandResult? result = null;
        await Eventually.IsTrueAsync(
            async () => (result = await Plugin.RunAsync(user, agent.Folder, "peili", "coverage", "-n", "shop")).Output.Length > 0,
            "the role applies");

        result!.Output.ShouldContain("replicationcontrollers is forbidden");
        result.Output.ShouldMatch(@"deployment/web +web:1 .* Unknown");
        result.Output.ShouldContain("cannot create resource");
        result.Output.ShouldContain("You may not list admission webhooks");
        result.ExitCode.ShouldBe(3);
    }

    [Fact]
    public async Task Without_the_right_to_a_dry_run_the_newest_pod_counts()
    {
        using var agent = new AgentStandIn(copies: s_report).Forwarding();
        await KubectlAsync(
            """
            apiVersion: v1
            kind: List
            items:
            - {apiVersion: v1, kind: Namespace, metadata: {name: cached}}
            - {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: cached}}
            - apiVersion: rbac.authorization.k8s.io/v1
              kind: ClusterRole
              metadata: {name: lister}
              rules: [{apiGroups: ["*"], resources: ["*"], verbs: [list]}]
            - apiVersion: apps/v1
              kind: StatefulSet
              metadata: {name: db, namespace: cached}
              spec:
                serviceName: db
                selector: {matchLabels: {app: db}}
                volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}}]
                template:
                  metadata: {labels: {app: db}}
                  spec: {containers: [{name: db, image: "absent:1", volumeMounts: [{name: data, mountPath: /data}]}]}
            """,
            "apply", "--validate=false", "-f", "-");
        var uid = await KubectlAsync("", "get", "statefulset", "db", "-n", "cached", "-o", "jsonpath={.metadata.uid}");
        await KubectlAsync(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata:
              name: db-0
              namespace: cached
              ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: {{uid}}, controller: true}]
            spec: {containers: [{name: db, image: "web:1"}]}
            """,
            "apply", "--validate=false", "-f", "-");
        var user = await _scene.KubeConfigOfAsync("reader", "lister");

        var administrator = await RunAsync(agent, "-n", "cached");
        CommandResult? reader = null;
        await Eventually.IsTrueAsync(
            async () => (reader = await Plugin.RunAsync(user, agent.Folder, "peili", "coverage", "-n", "cached")).Output.Length > 0,
            "the role applies");

        administrator.Output.ShouldMatch(@"statefulset/db +absent:1 .* Incomplete");
        reader!.Output.ShouldMatch(@"statefulset/db +web:1 .* Safe");
        reader.Output.ShouldContain("No dry run was possible");
        (await KubectlAsync("", "get", "pods", "-n", "cached", "-o", "name")).Trim().ShouldBe("pod/db-0");
    }

    [Fact]
    public async Task Webhooks_that_may_ask_a_registry_are_warned_of_and_a_refused_pod_is_unknown()
    {
        // Their service does not exist, so the API server refuses the pods that they select.
        static string Webhook(string name, string policy) =>
            $$"""
            - name: {{name}}
              failurePolicy: {{policy}}
              sideEffects: None
              admissionReviewVersions: [v1]
              objectSelector: {matchLabels: {app: web} }
              clientConfig: {service: {namespace: shop, name: absent} }
              rules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}]
            """;
        using var agent = new AgentStandIn(copies: s_report).Forwarding();
        var configuration = $$"""
            apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingWebhookConfiguration
            metadata: {name: checks}
            webhooks:
            {{Webhook("policy.sigstore.dev", "Fail")}}
            {{Webhook("open.cosign.test", "Ignore")}}
            {{Webhook("labels.corp.test", "Fail")}}
            """;
        JsonNode? report = null;
        await KubectlAsync(configuration, "apply", "--validate=false", "-f", "-");
        try
        {
            await Eventually.IsTrueAsync(async () => await ReadVerdictAsync() == "Unknown", "the webhooks apply");
            ((string)report!["warnings"]!.AsArray()[^1]!).ShouldEndWith(": policy.sigstore.dev.");
            report["notes"]!.ToJsonString().ShouldContain("labels.corp.test");
        }
        finally
        {
            await KubectlAsync(configuration, "delete", "-f", "-");
            await Eventually.IsTrueAsync(async () => await ReadVerdictAsync() == "OneCopy", "the webhooks are gone");
        }

        async Task<string?> ReadVerdictAsync()
        {
            report = JsonNode.Parse((await RunAsync(agent, "-n", "shop", "-l", "tier=web", "--skip-sandbox", "-o", "json")).Output);
            return (string?)report!["workloads"]![0]!["verdict"];
        }
    }

    [Fact]
    public async Task A_pull_secret_counts_only_after_its_pod_has_started_and_while_kubelet_finds_it()
    {
        var granted = s_report with { Images = [.. s_report.Images.Select(image => image with { Grant = ImageGrant.Credentials })] };
        using var agent = new AgentStandIn(copies: granted).Forwarding();
        await KubectlAsync(
            """
            apiVersion: v1
            kind: List
            items:
            - {apiVersion: v1, kind: Namespace, metadata: {name: private}}
            - {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: private}}
            - apiVersion: v1
              kind: Pod
              metadata: {name: pay, namespace: private}
              spec: {imagePullSecrets: [{name: login}], containers: [{name: pay, image: "web:1"}]}
            """,
            "apply", "--validate=false", "-f", "-");
        (await ReadAsync()).ShouldMatch("pod/pay .* Unknown");

        var pod = JsonNode.Parse(await KubectlAsync("", "get", "pod", "pay", "-n", "private", "-o", "json"))!;
        pod["status"]!["containerStatuses"] = JsonNode.Parse("""[{"name": "pay", "imageID": "sha256:1", "state": {"running": {}}}]""");
        await KubectlAsync(pod.ToJsonString(), "replace", "--raw", "/api/v1/namespaces/private/pods/pay/status", "-f", "-");
        (await ReadAsync()).ShouldMatch("pod/pay .* Safe");

        await KubectlAsync(
            $$"""
            apiVersion: v1
            kind: Event
            metadata: {name: pay, namespace: private}
            involvedObject: {kind: Pod, name: pay, namespace: private, uid: {{pod["metadata"]!["uid"]}} }
            reason: FailedToRetrieveImagePullSecret
            """,
            "apply", "--validate=false", "-f", "-");
        (await ReadAsync()).ShouldMatch("pod/pay .* Unknown");

        async Task<string> ReadAsync() => (await RunAsync(agent, "-n", "private", "--skip-sandbox")).Output;
    }

    [Fact]
    public async Task Copies_on_a_cordoned_node_are_warned_of()
    {
        using var agent = new AgentStandIn(copies: s_report).Forwarding();
        await KubectlAsync("", "cordon", "node-c");

        (await RunAsync(agent, "-n", "shop", "-o", "json")).Output.ShouldContain("--without-node: node-c");
        (await RunAsync(agent, "-n", "shop", "-o", "json", "--without-node", "node-c")).Output.ShouldNotContain("cordoned");
    }

    [Fact]
    public async Task Status_warns_of_agents_that_always_pull_their_image()
    {
        // That is the default for the scene's image, which has no tag.
        var result = await Plugin.RunAsync(_scene.KubeConfig, null, "peili", "status", "-o", "json");

        result.Output.ShouldContain("pull policy Always");
    }

    [Theory]
    [InlineData("--without-node: the cluster has no node \"Node-A\"", "--without-node", "node-c, Node-A")]
    [InlineData("--without-zone: the cluster has no zone \"\"", "--without-zone", "eu-1,")]
    [InlineData("leave no node", "--without-zone", "eu-1", "--without-node", "node-c")]
    [InlineData("--selector is invalid", "-l", "a=(b")]
    public async Task Invalid_options_are_refused(string message, params string[] arguments)
    {
        var result = await Plugin.RunAsync(_scene.KubeConfig, null, ["peili", "coverage", .. arguments]);

        result.Error.ShouldContain(message);
        result.ExitCode.ShouldBe(64);
    }

    private Task<CommandResult> RunAsync(AgentStandIn agent, params string[] arguments) =>
        Plugin.RunAsync(_scene.KubeConfig, agent.Folder, ["peili", "coverage", .. arguments]);

    private async Task<string> KubectlAsync(string input, params string[] arguments) =>
        (await Command.RunAsync(
            KubernetesCluster.OldKubectl, [$"--kubeconfig={_scene.KubeConfig}", .. arguments], input, CancellationToken.None))
        .OutputOrThrow("kubectl");
}
