using System.Text.Json.Nodes;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Features.Remediation;

/// <summary>Which node the operator remediates next, and when it stops, on a real API server.</summary>
[Tier(Tier.E2E)]
public sealed class RemediationOrderTests(SharedControlPlane shared)
{
    [Fact]
    public async Task Nodes_that_need_configuration_are_remedied_one_after_the_other_and_one_that_fails_keeps_none_waiting()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agents = await RemedyAsync(scene, "a", "b", "c");
        await PodIsAsync(scene, "a", exists: true);
        (await scene.ConditionAsync("Progressing", "True", reason: "Remediating")).Message.ShouldContain("a");
        await PodIsAsync(scene, "b", exists: false);
        await EndPodAsync(scene, "a", "Succeeded", 0);
        agents[0].Change(agent => agent.Verdict = "Compatible");

        await PodIsAsync(scene, "b", exists: true);
        await PodIsAsync(scene, "a", exists: false);
        await EndPodAsync(scene, "b", "Failed", 1);
        var degraded = await scene.ConditionAsync("Degraded", "True", reason: "RemediationFailed");
        degraded.Message.ShouldContain("node b");
        await scene.EventAsync("Remediating", "b");
        await scene.EventAsync("RemediationFailed", "default", "Warning");
        degraded.Message.ShouldContain("exit status 1: cannot restart");
        await PodIsAsync(scene, "c", exists: true);
        await PodIsAsync(scene, "b", exists: true);

        // Somebody mends b by hand.
        agents[1].Change(agent => agent.Verdict = "Compatible");
        await PodIsAsync(scene, "b", exists: false);
    }

    [Theory]
    [InlineData(3, "Error", "containerd lost 1 of 4 running containers in its restart: shop/web/main. Check")]
    [InlineData(255, "Unknown", "containerd lost the remediation's own container")]
    public async Task A_loss_of_containers_stops_remediation_until_its_pod_is_deleted(int exitCode, string reason, string report)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agents = await RemedyAsync(scene, "a", "b");
        await PodIsAsync(scene, "a", exists: true);

        // The agent sees the new configuration while the pod still compares. The loss then takes the operator away.
        agents[0].Change(agent => agent.Verdict = "Compatible");
        await Eventually.IsTrueAsync(async () => (await scene.MirrorAsync())!.Status?.Nodes.Compatible == 1, "a is compatible");
        await scene.StopOperatorAsync();
        const string log = "restarting\npeili-agent: containerd lost 1 of 4 running containers in its restart: shop/web/main\n";
        await scene.EndPodAsync("peili-remediate-a", "Failed", exitCode, log, reason);
        await scene.StartOperatorAsync();

        var degraded = await scene.ConditionAsync("Degraded", "True", reason: "ContainersLost");
        degraded.Message.ShouldContain($"node a: {report}");
        degraded.Message.ShouldEndWith($"To continue, run: kubectl -n {OperatorScene.Namespace} delete pod peili-remediate-a");
        await scene.EventAsync("ContainersLost", "default", "Warning");
        await PodIsAsync(scene, "b", exists: false);

        // Turning remediation off does not hide the report.
        await scene.ApplyAsync("default");
        await Eventually.IsTrueAsync(
            async () => await scene.MirrorAsync() is { } mirror && mirror.Status!.ObservedGeneration == mirror.Metadata.Generation,
            "the change is reconciled");
        await scene.ConditionAsync("Degraded", "True", reason: "ContainersLost");
        await scene.ApplyAsync("default", new JsonObject { ["containerd"] = new JsonObject { ["remediation"] = "Restart" } });

        await scene.KubectlAsync(degraded.Message.Split("run: kubectl ")[1].Split(' '));
        await PodIsAsync(scene, "b", exists: true);
    }

    [Fact]
    public async Task Control_planes_are_remediated_after_all_workers_and_stop_at_their_first_failure()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        (await scene.AddNodeAsync("a", labels: ("node-role.kubernetes.io/control-plane", ""))).Verdict = "NeedsConfiguration";
        (await scene.AddNodeAsync("b", labels: ("node-role.kubernetes.io/master", "true"))).Verdict = "NeedsConfiguration";
        var worker = await scene.AddNodeAsync("c");
        worker.Verdict = "Unknown";
        await scene.ApplyAsync("default", new JsonObject { ["containerd"] = new JsonObject { ["remediation"] = "Restart" } });
        await Eventually.IsTrueAsync(async () => (await scene.MirrorAsync())!.Status?.Nodes.NeedsConfiguration == 2, "a and b are known");
        await PodIsAsync(scene, "a", exists: false);

        worker.Change(agent => agent.Verdict = "NeedsConfiguration");
        await PodIsAsync(scene, "c", exists: true);
        await PodIsAsync(scene, "a", exists: false);
        await EndPodAsync(scene, "c", "Succeeded", 0);
        worker.Change(agent => agent.Verdict = "Compatible");

        await PodIsAsync(scene, "a", exists: true);
        await EndPodAsync(scene, "a", "Failed", 1);
        (await scene.ConditionAsync("Degraded", "True", reason: "RemediationFailed")).Message.ShouldContain("so no other node");
        await PodIsAsync(scene, "b", exists: false);
    }

    [Theory]
    [InlineData("1.7.24~ds1", true)]
    [InlineData("v2.3.3", true)]
    [InlineData("", true)]
    [InlineData("v2.3.4-k3s1", false)]
    public async Task The_only_control_plane_is_restarted_only_if_its_containerd_keeps_containers(string version, bool isDeferred)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a", labels: ("node-role.kubernetes.io/control-plane", ""));
        agent.Verdict = "NeedsConfiguration";
        agent.Differs = reply => reply.Check.ContainerdVersion = version;

        await scene.ApplyAsync("default", new JsonObject { ["containerd"] = new JsonObject { ["remediation"] = "Restart" } });

        await PodIsAsync(scene, "a", exists: true);
        var arguments = await scene.KubectlAsync("get", "pods", "-n", OperatorScene.Namespace, "-o", "jsonpath={..args}");
        arguments.Contains("--no-restart", StringComparison.Ordinal).ShouldBe(isDeferred);
    }

    [Theory]
    [InlineData("control-plane", "example.com/other", false)]
    [InlineData("control-plane", "node.kubernetes.io/not-ready", true)]
    [InlineData("control-plane", "node.kubernetes.io/unreachable", true)]
    [InlineData("etcd", "example.com/other", true)]
    public async Task Only_a_ready_node_with_an_API_server_is_a_second_control_plane(string role, string taint, bool isDeferred)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        (await scene.AddNodeAsync("a", labels: ("node-role.kubernetes.io/control-plane", ""))).Verdict = "NeedsConfiguration";
        await scene.AddNodeAsync("b", labels: ($"node-role.kubernetes.io/{role}", ""));
        await scene.KubectlAsync("patch", "node", "b", "-p", $$$"""{"spec":{"taints":[{"key":"{{{taint}}}","effect":"NoSchedule"}]}}""");

        await scene.ApplyAsync("default", new JsonObject { ["containerd"] = new JsonObject { ["remediation"] = "Restart" } });

        await PodIsAsync(scene, "a", exists: true);
        var arguments = await scene.KubectlAsync("get", "pods", "-n", OperatorScene.Namespace, "-o", "jsonpath={..args}");
        arguments.Contains("--no-restart", StringComparison.Ordinal).ShouldBe(isDeferred);
    }

    [Fact]
    public async Task A_control_plane_that_waits_for_its_restart_says_so_and_is_no_failure_however_long_it_waits()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a", labels: ("node-role.kubernetes.io/control-plane", ""));
        agent.Verdict = "NeedsConfiguration";
        await scene.AddNodeAsync("b");
        await scene.ApplyAsync("default", new JsonObject { ["containerd"] = new JsonObject { ["remediation"] = "Restart" } });
        await PodIsAsync(scene, "a", exists: true);

        await EndPodAsync(scene, "a", "Succeeded", 0);
        agent.Change(edited => edited.Differs = reply => reply.Check.Findings[0].Reason = "EditedSinceStart");
        scene.Time.Leap(TimeSpan.FromMinutes(16));

        (await scene.ConditionAsync("Progressing", "False", reason: "RestartPending")).Message.ShouldStartWith("a is the only control");
        await scene.ConditionAsync("Ready", "True");
        await scene.ConditionAsync("Degraded", "False");

        // The files stay edited when remediation is turned off.
        await scene.ApplyAsync("default");
        await Eventually.IsTrueAsync(
            async () => await scene.MirrorAsync() is { } mirror && mirror.Status!.ObservedGeneration == mirror.Metadata.Generation,
            "the change is reconciled");
        (await scene.KubectlAsync("get", "pods", "-n", OperatorScene.Namespace, "-o", "name")).ShouldContain("peili-remediate-a");

        agent.Differs = null;
        agent.Change(restarted => restarted.Verdict = "Compatible");
        await scene.NodeIsReadyAsync("a");
        await PodIsAsync(scene, "a", exists: false);
    }

    [Fact]
    public async Task A_worker_without_a_verdict_delays_a_control_plane_only_for_minutes()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        (await scene.AddNodeAsync("a", labels: ("node-role.kubernetes.io/control-plane", ""))).Verdict = "NeedsConfiguration";
        (await scene.AddNodeAsync("b")).Verdict = "Unknown";
        await scene.ApplyAsync("default", new JsonObject { ["containerd"] = new JsonObject { ["remediation"] = "Restart" } });
        await Eventually.IsTrueAsync(
            async () => (await scene.MirrorAsync())!.Status?.Nodes.NeedsConfiguration == 1
                && (await scene.StatusAsync("b"))?.Status is not null,
            "both have a status");

        scene.Time.Leap(TimeSpan.FromMinutes(4));

        await PodIsAsync(scene, "a", exists: true);
    }

    [Fact]
    public async Task A_third_failed_remediation_stops_the_others()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await RemedyAsync(scene, "a", "b", "c", "d");
        foreach (var name in new[] { "a", "b", "c" })
        {
            await PodIsAsync(scene, name, exists: true);
            await EndPodAsync(scene, name, "Failed", 1);
        }

        await Eventually.IsTrueAsync(async () => (await scene.ConditionAsync("Degraded", "True", reason: "RemediationFailed")).Message.Contains("a, b, c failed, so no other node", StringComparison.Ordinal), "it says so");
        await PodIsAsync(scene, "d", exists: false);
    }

    [Fact]
    public async Task A_node_that_falls_silent_keeps_no_other_from_being_remedied()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agents = await RemedyAsync(scene, "a", "b");
        await PodIsAsync(scene, "a", exists: true);
        agents[0].Change(agent => agent.IsUp = false);
        scene.Time.Leap(TimeSpan.FromMinutes(16));
        await scene.KubectlAsync("annotate", "node", "b", "looked=again");

        await PodIsAsync(scene, "b", exists: true);
        (await scene.ConditionAsync("Degraded", "True", reason: "RemediationFailed")).Message.ShouldContain("its pod does not finish");
    }

    [Fact]
    public async Task Steps_that_only_a_person_can_take_get_no_pod_and_keep_no_node_waiting()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var blocked = await scene.AddNodeAsync("a");
        var lazy = await scene.AddNodeAsync("b");
        foreach (var agent in new[] { blocked, lazy, await scene.AddNodeAsync("c") })
        {
            agent.Verdict = "NeedsConfiguration";
        }

        blocked.Differs = reply => reply.Check.Findings.Add(new AgentApi.CheckFinding { Reason = "LegacyMirrors", Severity = "Error" });
        await scene.ApplyAsync("default");
        await Eventually.IsTrueAsync(async () => (await scene.MirrorAsync())!.Status?.Nodes.NeedsConfiguration == 3, "all are known");
        await scene.ApplyAsync("default", new JsonObject { ["containerd"] = new JsonObject { ["remediation"] = "Restart" } });

        await PodIsAsync(scene, "b", exists: true);
        await EndPodAsync(scene, "b", "Succeeded", 0);
        lazy.Change(agent => agent.Differs = reply => reply.Check.Findings[0].Reason = "LazySnapshotter");

        await PodIsAsync(scene, "c", exists: true);
        await PodIsAsync(scene, "a", exists: false);
    }

    [Fact]
    public async Task Remediation_looks_where_the_spec_says_that_containerd_has_its_files()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        (await scene.AddNodeAsync("a")).Verdict = "NeedsConfiguration";
        await scene.ApplyAsync("default", new JsonObject
        {
            ["containerd"] = new JsonObject { ["remediation"] = "Restart", ["hostsPath"] = "/srv/certs.d", ["socketPath"] = "/run/other/containerd.sock", ["configPath"] = "/etc/other/config.toml" },
        });

        await PodIsAsync(scene, "a", exists: true);

        (await scene.KubectlAsync("get", "pod", "peili-remediate-a", "-n", OperatorScene.Namespace, "-o", "jsonpath={.spec.containers[0].args}")).ShouldEndWith(
            """
            "--hosts-dir=/srv/certs.d","--containerd-socket=/run/other/containerd.sock","--containerd-config=/etc/other/config.toml"]
            """);
    }

    /// <summary>Turns remediation on once all nodes have reported that they need it, so that their order is known.</summary>
    private static async Task<IReadOnlyList<SimulatedAgent>> RemedyAsync(OperatorScene scene, params string[] nodes)
    {
        var agents = new List<SimulatedAgent>();
        foreach (var node in nodes)
        {
            agents.Add(await scene.AddNodeAsync(node));
            agents[^1].Verdict = "NeedsConfiguration";
        }

        await scene.ApplyAsync("default");
        await Eventually.IsTrueAsync(async () => (await scene.MirrorAsync())!.Status?.Nodes.NeedsConfiguration == nodes.Length, "all are known");
        await scene.ApplyAsync("default", new JsonObject { ["containerd"] = new JsonObject { ["remediation"] = "Restart" } });
        return agents;
    }

    private static Task PodIsAsync(OperatorScene scene, string node, bool exists) => scene.PodIsAsync($"peili-remediate-{node}", exists);

    private static Task EndPodAsync(OperatorScene scene, string node, string phase, int exitCode) => scene.EndPodAsync($"peili-remediate-{node}", phase, exitCode);
}
