using System.Text.Json.Nodes;
using Peili.AgentApi.Reports.Coverage;
using Peili.Kubectl.Tests.Support;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.TestSupport;

namespace Peili.Kubectl.Tests.Features.Coverage;

/// <summary>New nodes in <c>kubectl peili coverage</c> on a real API server. A bootstrap address makes them count.</summary>
[Collection(nameof(Scene))]
public sealed class NewNodeCoverageTests : IClassFixture<Scene>, IAsyncLifetime
{
    private const string Held = "sha256:1111111111111111111111111111111111111111111111111111111111111111";
    private const string Upgraded = "sha256:2222222222222222222222222222222222222222222222222222222222222222";
    private const string AgentImage = $"registry.test/peili-agent@{Held}";
    private const string SandboxImage = $"registry.test/pause@{Held}";

    /// <summary>They stay, because no controller runs that would complete their deletion.</summary>
    private const string Namespaces =
        """
        apiVersion: v1
        kind: List
        items:
        - {apiVersion: v1, kind: Namespace, metadata: {name: team}}
        - {apiVersion: v1, kind: Namespace, metadata: {name: network}}
        - {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: team}}
        - {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: network}}
        """;

    private const string Objects =
        $$"""
        apiVersion: v1
        kind: List
        items:
        - apiVersion: peili.dev/v1alpha1
          kind: RegistryMirror
          metadata: {name: growing}
          spec: {mode: Mirror, bootstrap: {address: peers.test} }
        - apiVersion: v1
          kind: Node
          metadata: {name: worker, labels: {peili.dev/mirror: growing, peili.dev/flavor: kubeadm} }
        - apiVersion: v1
          kind: Pod
          metadata:
            name: agent-worker
            namespace: peili-system
            labels: {app.kubernetes.io/name: peili-agent, peili.dev/mirror: growing, peili.dev/flavor: kubeadm}
          spec: {nodeName: worker, terminationGracePeriodSeconds: 0, containers: [{name: agent, image: "{{AgentImage}}"}]}
        - apiVersion: v1
          kind: Pod
          metadata: {name: web, namespace: team, labels: {app: web} }
          spec: {nodeSelector: {peili.dev/mirror: growing}, containers: [{name: web, image: "held:1"}]}
        - apiVersion: apps/v1
          kind: DaemonSet
          metadata:
            name: plugin
            namespace: network
            ownerReferences: [{apiVersion: network.test/v1, kind: Installation, name: default, uid: "1", controller: true}]
          spec:
            selector: {matchLabels: {app: plugin} }
            template:
              metadata: {labels: {app: plugin} }
              spec:
                priorityClassName: system-node-critical
                initContainers: [{name: wire, image: "wire:1"}]
                containers: [{name: main, image: "held:1"}]
        - apiVersion: apps/v1
          kind: DaemonSet
          metadata: {name: optional, namespace: network}
          spec:
            selector: {matchLabels: {app: optional} }
            template:
              metadata: {labels: {app: optional} }
              spec: {containers: [{name: main, image: "absent:1"}]}
        - apiVersion: apps/v1
          kind: DaemonSet
          metadata: {name: agents, namespace: peili-system, labels: {peili.dev/mirror: growing} }
          spec:
            selector: {matchLabels: {app: agent} }
            template:
              metadata: {labels: {app: agent} }
              spec: {priorityClassName: system-node-critical, containers: [{name: agent, image: "not-from-peers:1"}]}
        """;

    private readonly Scene _scene;

    public NewNodeCoverageTests(Scene scene)
    {
        Assert.SkipWhen(ControlPlanePrograms.WhyNot is not null, ControlPlanePrograms.WhyNot ?? "");
        _scene = scene;
    }

    public async ValueTask InitializeAsync()
    {
        await ApplyAsync(Namespaces);
        await ApplyAsync(Objects);
        await SetStatusAsync(
            "/apis/peili.dev/v1alpha1/registrymirrors/growing",
            $$"""{"agentImage": "{{AgentImage}}", "bootstrap": {"agentImage": "{{AgentImage}}", "sandboxImage": "{{SandboxImage}}"} }""");
        await SetStatusAsync(
            "/api/v1/namespaces/peili-system/pods/agent-worker",
            """{"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}""");
    }

    public async ValueTask DisposeAsync() => await _scene.KubectlAsync(Objects, "delete", "-f", "-");

    [Fact]
    public async Task A_node_critical_DaemonSet_counts_whatever_the_namespace_and_selector()
    {
        var complete = await RunAsync(_scene.KubeConfig, ReportOf(PullObstacle.None));
        var discarded = await RunAsync(_scene.KubeConfig, ReportOf(PullObstacle.MissingBlobs), "-l", "app=web");

        complete.ExitCode.ShouldBe(0, complete.Output);
        discarded.ExitCode.ShouldBe(1, discarded.Output);
        discarded.Output.ShouldContain("network/plugin");
        discarded.Output.ShouldContain($"\n    ctr --namespace k8s.io content fetch docker.io/library/wire@{Held}\n");
    }

    [Theory]
    [InlineData("deployments", "MissingBlobs", 0, "may miss node-critical DaemonSets")]
    [InlineData("daemonsets", "None", 0, "You may not list the pods of network")]
    [InlineData("daemonsets", "MissingBlobs", 1, "the templates of these DaemonSets count")]
    public async Task Missing_rights_in_other_namespaces_are_only_a_note(string listable, string obstacle, int status, string note)
    {
        var user = await CreateTeamMemberAsync(listable);

        var result = await RunAsync(user, ReportOf(Enum.Parse<PullObstacle>(obstacle)), "-o", "json");

        result.ExitCode.ShouldBe(status, result.Output + result.Error);
        JsonNode.Parse(result.Output)!["notes"]!.ToJsonString().ShouldContain(note);
    }

    [Theory]
    [InlineData("registry.test/pause:3", Held, false)]
    [InlineData(SandboxImage, Held, false)]
    [InlineData("registry.test/pause:3", null, false)]
    [InlineData("registry.test/pause:4", Upgraded, true)]
    [InlineData("moved.test/pause:3", Held, true)]
    public async Task A_served_sandbox_image_that_the_nodes_do_not_use_is_warned_of(string used, string? digest, bool isWarned)
    {
        var report = new CopiesReport(used, [.. ReportOf(PullObstacle.None).Images, Complete(used) with { Digest = digest }]);

        var result = await RunAsync(_scene.KubeConfig, report, "-o", "json");

        result.ExitCode.ShouldBe(0, result.Output);
        var warnings = JsonNode.Parse(result.Output)!["warnings"]!.ToJsonString();
        warnings.Contains("spec.bootstrap.sandboxImage", StringComparison.Ordinal).ShouldBe(isWarned, warnings);
    }

    [Theory]
    [InlineData("first", "registry.test/peili-operator:1", "NoHolder", 1)]
    [InlineData("first", "registry.test/peili-operator:1", "None", 0)]
    [InlineData("first", "install.peili.invalid/peili-operator:1", "NoHolder", 0)]
    [InlineData("worker", "registry.test/peili-operator:1", "NoHolder", 0)]
    public async Task An_operator_that_is_lost_with_its_node_needs_its_image(string node, string image, string obstacle, int status)
    {
        var objects =
            $$"""
            apiVersion: v1
            kind: List
            items:
            - {apiVersion: v1, kind: Node, metadata: {name: first} }
            - apiVersion: v1
              kind: Pod
              metadata:
                name: leader
                namespace: peili-system
                labels: {app.kubernetes.io/name: peili, app.kubernetes.io/component: operator}
              spec: {nodeName: {{node}}, terminationGracePeriodSeconds: 0, containers: [{name: operator, image: "{{image}}"}]}
            """;
        await ApplyAsync(objects);
        try
        {
            await SetStatusAsync(
                "/api/v1/namespaces/peili-system/pods/leader",
                """{"phase": "Running", "containerStatuses": [{"name": "operator", "state": {"running": {}}}]}""");
            var copies = Complete(image) with { Obstacle = Enum.Parse<PullObstacle>(obstacle) };
            var report = new CopiesReport(SandboxImage, [.. ReportOf(PullObstacle.None).Images, copies]);

            var result = await RunAsync(_scene.KubeConfig, report, "--without-node", "first", "-o", "json");

            result.ExitCode.ShouldBe(status, result.Output + result.Error);
            result.Output.Contains($"a new one needs {image}", StringComparison.Ordinal).ShouldBe(status == 1, result.Output);
        }
        finally
        {
            await _scene.KubectlAsync(objects, "delete", "-f", "-");
        }
    }

    private static ImageCopies Complete(string image) => ImageCopies.Of(image, PullObstacle.None) with { Digest = Held };

    private static CopiesReport ReportOf(PullObstacle ofPlugin) => new(
        SandboxImage, [Complete(AgentImage), Complete(SandboxImage), Complete("held:1"), Complete("wire:1") with { Obstacle = ofPlugin }]);

    private static async Task<CommandResult> RunAsync(string kubeConfig, CopiesReport report, params string[] arguments)
    {
        using var agent = new AgentStandIn(copies: report).Forwarding();
        return await Plugin.RunAsync(kubeConfig, agent.Folder, ["peili", "coverage", "-n", "team", .. arguments]);
    }

    /// <summary>Returns the kubeconfig of a user who may list only one kind of workload in the namespaces of others.</summary>
    private async Task<string> CreateTeamMemberAsync(string listable)
    {
        var user = $"lists-{listable}";
        await ApplyAsync(
            $$"""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: {name: {{user}} }
            rules:
            - {apiGroups: [peili.dev], resources: ["*"], verbs: [list]}
            - {apiGroups: ["", apps], resources: [nodes, {{listable}}], verbs: [list]}
            """);
        var kubeConfig = await _scene.KubeConfigOfAsync(user, role: user);
        foreach (var name in new[] { "team", "peili-system" })
        {
            await ApplyAsync(
                $$"""
                apiVersion: rbac.authorization.k8s.io/v1
                kind: RoleBinding
                metadata: {name: {{user}}, namespace: {{name}} }
                roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
                subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: {{user}} }]
                """);
            await Eventually.IsTrueAsync(
                async () => (await Plugin.RunAsync(kubeConfig, null, "get", "nodes,pods", "-n", name)).ExitCode == 0, "the roles apply");
        }

        return kubeConfig;
    }

    private Task<string> ApplyAsync(string objects) => _scene.KubectlAsync(objects, "apply", "--validate=false", "-f", "-");

    private async Task SetStatusAsync(string path, string status)
    {
        var stored = JsonNode.Parse(await _scene.KubectlAsync("", "get", "--raw", path))!;
        stored["status"] = JsonNode.Parse(status);
        await _scene.KubectlAsync(stored.ToJsonString(), "replace", "--validate=false", "--raw", $"{path}/status", "-f", "-");
    }
}
