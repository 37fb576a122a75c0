using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>What a user sees of nodes, on a real API server.</summary>
[Tier(Tier.E2E)]
public sealed class NodeTests(SharedControlPlane shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_startup_taint_goes_when_the_agent_serves_and_where_there_will_be_none()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.ApplyAsync("default", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "one" } });
        var waiting = await scene.AddNodeAsync("waiting", isTainted: true, notReady: "containerd's images are not listed yet", labels: ("pool", "one"));
        await scene.AddNodeAsync("serving", isTainted: true, labels: ("pool", "one"));
        await scene.AddNodeAsync("unsupported", runtime: "cri-o://1.30.0", isTainted: true, labels: ("pool", "one"));
        await scene.AddNodeAsync("unselected", isTainted: true);

        foreach (var name in new[] { "serving", "unsupported", "unselected" })
        {
            await Eventually.IsTrueAsync(async () => (await scene.NodeAsync(name))!.HasStartupTaint() == false, $"the taint of {name} goes");
        }

        (await scene.NodeAsync("waiting"))!.HasStartupTaint().ShouldBeTrue();
        await Eventually.IsTrueAsync(async () => (await ReadyAsync(scene, "waiting"))?.Reason == "AgentNotReady", "its agent is asked");
        waiting.Change(agent => agent.NotReady = "");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("waiting"))!.HasStartupTaint() == false, "the taint goes");
        await scene.EventAsync("AgentReady", "waiting");
        await scene.EventAsync("Unsupported", "unsupported");
        await scene.EventAsync("NotSelected", "unselected");
    }

    [Fact]
    public async Task Pods_wait_for_an_agent_that_does_not_serve_for_five_minutes_and_no_longer()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.ApplyAsync("default");
        await scene.AddNodeAsync("a", isTainted: true, notReady: "containerd's images are not listed yet");
        await Eventually.IsTrueAsync(async () => (await scene.StatusAsync("a"))?.Status?.Conditions.Any(condition => condition is { Type: "Ready", Reason: "AgentNotReady" }) == true, "the agent was asked");
        scene.Time.Leap(TimeSpan.FromMinutes(4.5));
        await scene.KubectlAsync("annotate", "node", "a", "looked=again");
        await scene.AdvanceAsync(seconds: 3);
        (await scene.NodeAsync("a"))!.HasStartupTaint().ShouldBeTrue();

        scene.Time.Leap(TimeSpan.FromMinutes(0.5));
        await scene.KubectlAsync("annotate", "node", "a", "looked=once-more", "--overwrite");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("a"))!.HasStartupTaint() == false, "the taint goes");
        await scene.EventAsync("WaitedLongEnough", "a", "Warning");
    }

    [Fact]
    public async Task The_startup_taint_goes_whatever_else_of_the_node_is_refused()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        using var refusing = scene.Api.Refuse(write => write.Path.Contains("nodemirrorstatuses", StringComparison.Ordinal) ? "no statuses here" : null);
        await scene.ApplyAsync("default");
        var agent = await scene.AddNodeAsync("a", isTainted: true, zone: "north-1");
        await Eventually.IsTrueAsync(async () => !(await scene.NodeAsync("a"))!.HasStartupTaint(), "the taint goes");
        await scene.EventAsync("AgentReady", "a");
        await Eventually.IsTrueAsync(() => agent.Zone == "north-1", "its agent is told what it has to know");
    }

    [Fact]
    public async Task A_startup_taint_that_may_not_be_taken_off_is_told_to_its_RegistryMirror_which_is_ready_all_the_same()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var (begun, tries) = (scene.Time.GetUtcNow(), 0);
        using (scene.Api.Refuse(write => write.Path.EndsWith("/nodes/a", StringComparison.Ordinal) && TakesTaint(write.Body) && Interlocked.Increment(ref tries) > 0 ? "(AKS) taints of the node pool stay" : null))
        {
            await scene.ApplyAsync("default", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "one" } });
            await scene.ApplyAsync("other", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "two" } });
            var agent = await scene.AddNodeAsync("a", isTainted: true, labels: ("pool", "one"));
            await scene.AddNodeAsync("b", labels: ("pool", "two"));
            await scene.EventAsync("StartupTaintStays", "a", "Warning");
            await scene.MirrorsAsync();
            (await scene.NodeAsync("a"))!.HasStartupTaint().ShouldBeTrue();
            (await scene.ConditionAsync("Degraded", "True", reason: "StartupTaintStays")).Message.ShouldEndWith("denied the request: (AKS) taints of the node pool stay");
            await scene.MirrorsAsync("other");
            (await scene.ConditionAsync("Degraded", "False", "other")).Reason.ShouldBe("AsExpected");

            // Whatever changes in the node, the server is not asked again and again.
            for (var zone = 1; zone <= 4; zone++)
            {
                await scene.KubectlAsync("label", "node", "a", $"topology.kubernetes.io/zone=north-{zone}", "--overwrite");
                await Eventually.IsTrueAsync(() => agent.Zone == $"north-{zone}", "the node was looked at");
            }

            tries.ShouldBeLessThanOrEqualTo(1 + (int)((scene.Time.GetUtcNow() - begun) / TimeSpan.FromSeconds(30)));
        }

        scene.Time.Leap(TimeSpan.FromSeconds(30));
        await scene.KubectlAsync("annotate", "node", "a", "looked=again");
        await Eventually.IsTrueAsync(async () => !(await scene.NodeAsync("a"))!.HasStartupTaint(), "the taint goes");
        await scene.ConditionAsync("Degraded", "False");

        // A patch that removes it, or the node without it.
        static bool TakesTaint(string body) =>
            body.Contains("/spec/taints", StringComparison.Ordinal) || (body.Contains("\"spec\"", StringComparison.Ordinal) && !body.Contains(Node.StartupTaint, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Taints_that_somebody_else_changes_at_the_same_time_are_no_refusal()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.ApplyAsync("default");
        var agent = await scene.AddNodeAsync("a", isTainted: true, notReady: "containerd's images are not listed yet");
        await scene.KubectlAsync("patch", "node", "a", "--type=json", "-p", """[{"op":"add","path":"/spec/taints/0","value":{"key":"other","effect":"NoSchedule"}}]""");
        var races = 0;
        using var racing = scene.Api.Refuse(write =>
        {
            if (write.Path.EndsWith("/nodes/a", StringComparison.Ordinal) && !write.Body.Contains(Node.StartupTaint, StringComparison.Ordinal) && Interlocked.Increment(ref races) == 1)
            {
                // The API server has applied the operator's patch and not stored the node yet: it will find another one, and apply the patch to that.
                RemoveOther(scene);
            }

            return null;
        });
        agent.Change(each => each.NotReady = "");
        await Eventually.IsTrueAsync(async () => !(await scene.NodeAsync("a"))!.HasStartupTaint(), "the taint goes");
        races.ShouldBe(2, "the first was lost");
        await scene.EventAsync("AgentReady", "a");
        (await scene.EventsAsync()).ShouldNotContain("Warning StartupTaintStays a");
    }

    [Fact]
    public async Task A_startup_taint_has_its_time_from_the_nodes_registration_on_whoever_leads()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.ApplyAsync("default");
        await scene.AddNodeAsync("a", isTainted: true, notReady: "containerd's images are not listed yet");
        await scene.StopOperatorAsync();
        scene.Time.Leap(TimeSpan.FromMinutes(5));
        await scene.StartOperatorAsync();
        await Eventually.IsTrueAsync(async () => !(await scene.NodeAsync("a"))!.HasStartupTaint(), "the taint goes");
        await scene.EventAsync("WaitedLongEnough", "a", "Warning");
    }

    [Fact]
    public async Task Nodes_without_a_machine_that_could_run_agents_are_left_alone()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("virtual", labels: ("type", "virtual-kubelet"));
        await scene.AddNodeAsync("mainframe", architecture: "s390x");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        (await scene.MirrorAsync())!.Status!.Nodes.Selected.ShouldBe(1);
        (await scene.NodeAsync("virtual"))!.Mirror.ShouldBeNull();
        (await scene.NodeAsync("mainframe"))!.Mirror.ShouldBeNull();
    }

    [Fact]
    public async Task A_taint_that_is_to_be_ignored_stays()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.ApplyAsync("default", new JsonObject { ["startupTaint"] = "Ignore" });
        await Eventually.IsTrueAsync(async () => (await scene.MirrorAsync())!.Status is not null, "the operator knows the setting");
        await scene.AddNodeAsync("a", isTainted: true);
        await scene.NodeIsReadyAsync("a");
        (await scene.NodeAsync("a"))!.HasStartupTaint().ShouldBeTrue();
    }

    [Fact]
    public async Task An_agent_is_told_its_zone()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a", zone: "north-1");
        await scene.ApplyAsync("default");
        await Eventually.IsTrueAsync(() => agent.Zone == "north-1", "the zone is told");
    }

    [Fact]
    public async Task A_change_in_an_agent_shows_within_seconds_without_every_agent_being_asked()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a");
        var b = await scene.AddNodeAsync("b");
        await scene.ApplyAsync("default");
        await scene.NodeIsReadyAsync("a");
        await scene.NodeIsReadyAsync("b");
        await scene.MirrorsAsync();
        var asked = -1;
        while (asked != b.Asked)
        {
            // Once the member table is known nobody is asked without need.
            asked = b.Asked;
            await Task.Delay(3000, Cancellation);
        }

        a.Change(agent => agent.Verdict = "NeedsConfiguration");

        await Eventually.IsTrueAsync(async () => (await scene.StatusAsync("a"))!.Status!.Verdict == Verdict.NeedsConfiguration, "the verdict shows");
        var status = (await scene.StatusAsync("a"))!.Status!;
        status.Findings.ShouldHaveSingleItem().Evidence.ShouldBe("/etc/containerd/config.toml:3");
        (await ReadyAsync(scene, "a"))!.Reason.ShouldBe("LayersDiscarded");
        (await scene.ConditionAsync("Degraded", "True", reason: "NeedsConfiguration")).Message.ShouldContain("a");
        var flavor = (await scene.MirrorAsync())!.Status!.Flavors.Single(each => each.Verdict == Verdict.NeedsConfiguration);
        (flavor.Nodes, flavor.Reason, flavor.Remedy).ShouldBe((1, "LayersDiscarded", "Set it to false."));
        b.Asked.ShouldBe(asked);
    }

    [Fact]
    public async Task An_unreachable_agent_shows_since_when_and_how_its_peers_see_it()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("b");
        await scene.ApplyAsync("default");
        await scene.NodeIsReadyAsync("a");
        await scene.NodeIsReadyAsync("b");
        a.Change(agent => agent.IsUp = false);

        // The operator may hear of the silence before it hears what the peers say of it.
        await Eventually.IsTrueAsync(
            async () => await ReadyAsync(scene, "a") is { Reason: "Unreachable" } ready && ready.Message.Contains("Other agents report it as dead.", StringComparison.Ordinal), "it shows");
        var reachable = (await scene.StatusAsync("a"))!.Status!.Conditions.Single(condition => condition.Type == "AgentReachable");
        reachable.Message.ShouldContain("has not responded since");
        (await scene.StatusAsync("a"))!.Status!.Agent!.Ready.ShouldBeFalse();
        a.Change(agent => agent.IsUp = true);
        await scene.NodeIsReadyAsync("a");
    }

    [Fact]
    public async Task Nodes_that_come_change_and_go_are_followed()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        var b = await scene.AddNodeAsync("b");
        await scene.NodeIsReadyAsync("b");

        // The node is set up anew as another kind.
        await scene.Client.PatchAsync(
            Kinds.Node, new NamespacedName(null, "b"), Patch.Merge(new JsonObject { ["status"] = new JsonObject { ["nodeInfo"] = new JsonObject { ["kubeletVersion"] = "v1.30.0+k3s1" } } }), Cancellation, "status");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("b"))!.Flavor == "k3s", "the flavor is another one");
        b.Orders.ShouldBe(["HandOver"], "k3s has its hosts files elsewhere");
        b.Change(agent => agent.Flavor = "k3s");
        await Eventually.IsTrueAsync(() => b.Orders is ["HandOver", "Acquire"], "its new agent acquires it");
        await Eventually.IsTrueAsync(async () => await scene.DaemonSetAsync("peili-default-k3s") is not null, "its DaemonSet is there");

        await scene.KubectlAsync("delete", "node", "b");
        scene.Agents.Remove(b);
        await Eventually.IsTrueAsync(async () => await scene.StatusAsync("b") is null, "its status goes");
        await Eventually.IsTrueAsync(async () => await scene.DaemonSetAsync("peili-default-k3s") is null, "the DaemonSet of nobody goes");
        await Eventually.IsTrueAsync(async () => (await scene.MirrorAsync())!.Status!.Nodes.Selected == 1, "it is counted no more");
    }

    [Fact]
    public async Task Nodes_without_kubeadms_annotation_are_detected_by_their_control_plane()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        string[] names = ["plane", "worker", "minikube", "kind", "upgraded"];
        foreach (var name in names)
        {
            await scene.AddNodeAsync(name, kubelet: "v1.34.3");
        }

        await scene.StopOperatorAsync();
        await scene.KubectlAsync("annotate", "nodes", "--all", "kubeadm.alpha.kubernetes.io/cri-socket-");
        await scene.KubectlAsync("label", "node", "plane", "node-role.kubernetes.io/control-plane=", "--field-manager=kubeadm");
        await scene.KubectlAsync("label", "node", "minikube", "minikube.k8s.io/name=minikube");
        await scene.KubectlAsync("patch", "node", "kind", "-p", """{"spec": {"providerID": "kind://docker/kind/kind"}}""");
        await scene.KubectlAsync("label", "node", "upgraded", $"{Node.MirrorLabel}=default", $"{Node.FlavorLabel}=unknown");
        await scene.ApplyAsync("default");
        await scene.StartOperatorAsync();

        await Eventually.IsTrueAsync(async () => !(await FlavorsAsync()).Contains(null), "all have a status");
        (await FlavorsAsync()).ShouldBe(["kubeadm", "kubeadm", "minikube", "kind", "unknown"]);

        Task<string?[]> FlavorsAsync() => Task.WhenAll(names.Select(async name => (await scene.StatusAsync(name))?.Status?.Flavor));
    }

    [Fact]
    public async Task CA_and_key_are_rotated_in_steps_that_wait_for_the_agents()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("b");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        var before = (await AgentSecretAsync(scene))!;
        scene.Agents.FollowsSecret = false;
        await scene.KubectlAsync("annotate", "secret", "-n", OperatorScene.Namespace, "peili-ca", "peili.dev/rotate=now");

        await Eventually.IsTrueAsync(async () => Count((await AgentSecretAsync(scene))!.Text("ca.crt")!, "BEGIN") == 2, "two authorities are believed");
        await scene.AdvanceAsync(seconds: 3);
        var trusting = (await AgentSecretAsync(scene))!;
        trusting.Text("tls.crt").ShouldBe(before.Text("tls.crt"), "the agents have not loaded it");
        trusting.Text("keys").ShouldStartWith(before.Text("keys")!);

        scene.Agents.FollowsSecret = true;
        await Eventually.IsTrueAsync(async () => (await AgentSecretAsync(scene))! is var now && Count(now.Text("ca.crt")!, "BEGIN") == 1 && now.Text("ca.crt") != before.Text("ca.crt"), "the old one goes");
        var after = (await AgentSecretAsync(scene))!;
        after.Text("tls.crt").ShouldNotBe(before.Text("tls.crt"));
        Count(after.Text("keys")!, "\n").ShouldBe(1);
        after.Text("keys").ShouldNotBe(before.Text("keys"));
        await scene.MirrorsAsync();

        await scene.AdvanceAsync(seconds: 2);
        (await AgentSecretAsync(scene))!.Text("ca.crt").ShouldBe(after.Text("ca.crt"), "one annotation is one rotation");
    }

    private static void RemoveOther(OperatorScene scene) => scene.KubectlAsync("taint", "node", "a", "other-").Wait(Cancellation);

    private static async Task<Condition?> ReadyAsync(OperatorScene scene, string node) =>
        (await scene.StatusAsync(node))?.Status?.Conditions.Single(condition => condition.Type == "Ready");

    private static Task<Secret?> AgentSecretAsync(OperatorScene scene) => scene.Client.GetAsync(Kinds.Secret, new NamespacedName(OperatorScene.Namespace, "peili-agent"), Cancellation);

    private static int Count(string text, string part) => text.Split(part).Length - 1;
}
