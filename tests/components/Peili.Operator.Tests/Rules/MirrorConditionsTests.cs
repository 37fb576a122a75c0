using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Tests.Rules;

/// <summary>What a RegistryMirror says, given what was seen.</summary>
public sealed class MirrorConditionsTests
{
    private static readonly DateTimeOffset s_now = new(2026, 11, 21, 12, 0, 0, TimeSpan.Zero);
    private static readonly Flavor s_flavor = FlavorCatalog.BuiltIn.Get("kubeadm");
    private static readonly DaemonSet s_done = new()
    {
        Metadata = new ObjectMeta { Name = "peili-default-kubeadm", Generation = 2 },
        Status = new DaemonSetStatus { ObservedGeneration = 2, DesiredNumberScheduled = 2, UpdatedNumberScheduled = 2, NumberAvailable = 2 },
    };

    [Fact]
    public void All_is_well() => Of(Seen()).ShouldBe(
        "Ready=True/Mirroring Stalled=False/Accepted Progressing=False/RolledOut Degraded=False/AsExpected "
        + "Conflicted=False/NoConflict PodSecurityReady=True/Privileged UpstreamAvailable=True/NoOutage");

    [Fact]
    public void A_rollout_goes_on()
    {
        var seen = Seen() with { DaemonSets = [s_done with { Status = s_done.Status! with { UpdatedNumberScheduled = 1, NumberAvailable = 1 } }] };
        Of(seen).ShouldContain("Progressing=True/RollingOut");
        MessageOf(seen, "Progressing").ShouldBe("1 of 2 agents of peili-default-kubeadm are available.");
    }

    [Fact]
    public void A_rollout_that_stopped_names_the_nodes_and_why()
    {
        var pod = new Pod
        {
            Spec = new PodSpec { NodeName = "node-b" },
            Status = new PodStatus { ContainerStatuses = [new ContainerStatus { State = new ContainerState { Waiting = new ContainerWaiting { Reason = "CrashLoopBackOff" } }, LastState = new ContainerState { Terminated = new ContainerTerminated { ExitCode = 64 } } }] },
        };
        var seen = Seen() with { DaemonSets = [s_done with { Status = s_done.Status! with { UpdatedNumberScheduled = 1 } }], Pods = [pod] };
        Of(seen).ShouldContain("Degraded=True/RolloutStopped");
        MessageOf(seen, "Degraded").ShouldBe("Agents do not become ready on node-b: exit status 64.");
    }

    [Fact]
    public void Without_nodes_there_is_nothing_to_wait_for_and_it_says_so() => Of(Seen() with { Nodes = [], DaemonSets = [], Wanted = 0 }).ShouldContain("Ready=True/NoNodes");

    [Fact]
    public void Nodes_that_do_not_mirror_are_named_and_only_five_of_them()
    {
        var seen = Seen() with { Nodes = [.. Enumerable.Range(1, 9).Select(number => NodeOf($"n{number}", isReady: false))] };
        MessageOf(seen, "Ready").ShouldBe("9 of 9 nodes do not mirror yet: n1, n2, n3, n4, n5 and 4 more. Run kubectl describe nodemirrorstatus for the reasons.");
        Of(seen).ShouldStartWith("Ready=False/NodesNotReady");
    }

    [Theory]
    [InlineData(0, 3, false, "Ready=False/NeedsConfiguration")]
    [InlineData(0, 3, true, "Ready=False/NeedsConfiguration")]
    [InlineData(8, 2, true, "Ready=False/NeedsConfiguration")]
    [InlineData(9, 1, false, "Ready=True/RolledOut")]
    public void Nodes_that_need_configuration_count_against_Ready(int mirroring, int needing, bool wasReady, string expected)
    {
        var seen = (wasReady ? SeenReady() : Seen()) with
        {
            Nodes =
            [
                .. Enumerable.Range(0, mirroring).Select(number => NodeOf($"a{number}", isReady: true)),
                .. Enumerable.Range(0, needing).Select(number => NodeOf($"b{number}", isReady: false, Verdict.NeedsConfiguration)),
            ],
        };

        Of(seen).ShouldStartWith(expected);
        Of(seen with { Mirror = seen.Mirror with { Spec = new() { Mode = MirrorMode.Inspect } } }).ShouldStartWith("Ready=True/Inspecting");
    }

    [Fact]
    public void NeedsConfiguration_is_the_reason_only_when_the_other_nodes_have_settled() =>
        Of(Seen() with { Nodes = [NodeOf("a", isReady: false), NodeOf("b", isReady: false, Verdict.NeedsConfiguration)] })
            .ShouldStartWith("Ready=False/NodesNotReady");

    [Theory]
    [InlineData(4, "Ready=True/RolledOut")]
    [InlineData(5, "Ready=False/NodesNotReady")]
    public void A_node_that_stops_mirroring_has_five_minutes(int minutesAgo, string expected)
    {
        var node = NodeOf("b", isReady: false);
        var stopped = node.Status!.Conditions[0] with { LastTransitionTime = s_now.AddMinutes(-minutesAgo) };
        node.Status = node.Status with { Conditions = [stopped] };

        Of(SeenReady() with { Nodes = [NodeOf("a", isReady: true), node] }).ShouldStartWith(expected);
    }

    [Fact]
    public void A_node_that_joins_and_is_remediated_is_no_problem()
    {
        var node = NodeOf("b", isReady: false, Verdict.NeedsConfiguration);
        node.Node = new Node { Metadata = new ObjectMeta { Name = "b", CreationTimestamp = s_now.AddMinutes(-1) } };
        var seen = SeenReady() with
        {
            Mirror = SeenReady().Mirror with { Spec = new() { Containerd = new() { Remediation = RemediationMode.Restart } } },
            Nodes = [NodeOf("a", isReady: true), node],
            Remediation = new RemediationState("b", [], "", 0, IsStopped: false),
        };

        Of(seen).ShouldStartWith("Ready=True/RolledOut Stalled=False/Accepted Progressing=True/Remediating Degraded=False");
    }

    [Theory]
    [InlineData("Unknown", 255, null, 1, false)]
    [InlineData("Unknown", 255, "CreateContainerConfigError", 1, false)]
    [InlineData("Completed", 0, null, 1, false)]
    [InlineData("Unknown", 255, null, 5, true)]
    [InlineData("Unknown", 255, "CrashLoopBackOff", 1, true)]
    [InlineData("Unknown", 255, "ErrImageNeverPull", 1, true)]
    [InlineData("Error", 1, null, 1, true)]
    public void An_agent_that_its_node_has_stopped_has_five_minutes(string end, int exitCode, string? waiting, int minutesAgo, bool fails)
    {
        var container = new ContainerStatus
        {
            State = new ContainerState { Waiting = waiting is null ? null : new ContainerWaiting { Reason = waiting } },
            LastState = new ContainerState { Terminated = new ContainerTerminated { Reason = end, ExitCode = exitCode } },
        };
        var notReady = new PodCondition { Type = "Ready", Status = "False", LastTransitionTime = s_now.AddMinutes(-minutesAgo) };
        var pod = new Pod { Status = new PodStatus { Conditions = [notReady], ContainerStatuses = [container] } };

        Of(Seen() with { Pods = [pod] }).ShouldContain($"Degraded={fails}");
    }

    [Fact]
    public void A_rollout_has_not_stopped_while_a_node_gets_its_image_or_an_old_pod_ends()
    {
        var lacking = new ContainerStatus { State = new() { Waiting = new ContainerWaiting { Reason = "ErrImageNeverPull" } } };
        var pod = new Pod { Metadata = new ObjectMeta { Name = "agent-b" }, Status = new PodStatus { ContainerStatuses = [lacking] } };
        var seen = Seen() with { DaemonSets = [SetOf("kubeadm", 2, 1)], Pods = [pod] };

        Of(seen).ShouldContain("Degraded=True/RolloutStopped");
        Of(seen with { AwaitingImage = ["agent-b"] }).ShouldContain("Degraded=False");
        Of(seen with { Pods = [pod with { Metadata = new ObjectMeta { DeletionTimestamp = s_now } }] }).ShouldContain("Degraded=False");
    }

    [Fact]
    public void The_digest_for_new_nodes_is_missed_only_after_the_rollout()
    {
        var mirror = Seen().Mirror with { Spec = new() { Bootstrap = new() { Address = "10.0.0.1" } } };
        var seen = Seen() with { Mirror = mirror, AgentImage = "registry.test/peili-agent:1", Bootstrap = new BootstrapStatus() };

        Of(seen with { DaemonSets = [SetOf("kubeadm", 2, 0)] }).ShouldContain("Degraded=False");
        Of(seen).ShouldContain("Degraded=True/BootstrapUnavailable");
    }

    [Fact]
    public void A_namespace_without_label_says_what_to_run()
    {
        Of(Seen() with { Enforce = "" }).ShouldContain("PodSecurityReady=Unknown/BeingSet", customMessage: "every installation would begin with a warning");
        var seen = Seen() with { Enforce = "", Mirror = new RegistryMirror { Metadata = new ObjectMeta { Name = "default", Generation = 7 }, Spec = new RegistryMirrorSpec { PodSecurity = PodSecurityMode.Report } } };
        Of(seen).ShouldContain("PodSecurityReady=False/NoLabel");
        MessageOf(seen, "PodSecurityReady").ShouldContain("kubectl label namespace peili-system pod-security.kubernetes.io/enforce=privileged");
    }

    [Fact]
    public void It_is_ready_once_rolled_out_and_stays_so_while_nodes_come_and_go()
    {
        var coming = Seen() with { DaemonSets = [Set(desired: 500, current: 400, updated: 400, available: 400)] };
        Of(coming).ShouldContain("Ready=False/RollingOut", customMessage: "it has not been rolled out yet");
        Of(coming with { DaemonSets = [Set(500, 490, 490, 460)] }).ShouldContain("Ready=True", customMessage: "of ten nodes one may be starting");

        var before = new RegistryMirrorStatus { Conditions = [new Condition { Type = "Ready", Status = "True", Reason = "Mirroring", ObservedGeneration = 7 }] };
        var standing = coming with { Mirror = coming.Mirror with { Status = before } };
        Of(standing).ShouldContain("Ready=True", customMessage: "100 nodes have just come");
        Of(standing with { DaemonSets = [Set(500, 500, 100, 450)] }).ShouldContain("Ready=False/RollingOut", customMessage: "a new revision is on its way");
        Of(standing with { DaemonSets = [Set(500, 500, 500, 100)] }).ShouldContain("Ready=False/RollingOut", customMessage: "most agents are away");
        Of(standing with { Mirror = standing.Mirror with { Metadata = new ObjectMeta { Name = "default", Generation = 8 } } }).ShouldContain("Ready=False/RollingOut", customMessage: "another spec");

        static DaemonSet Set(int desired, int current, int updated, int available) => s_done with
        {
            Status = new DaemonSetStatus { ObservedGeneration = 2, DesiredNumberScheduled = desired, CurrentNumberScheduled = current, UpdatedNumberScheduled = updated, NumberAvailable = available },
        };
    }

    [Fact]
    public void A_flavor_of_a_few_nodes_decides_nothing_for_the_others()
    {
        var before = new RegistryMirrorStatus { Conditions = [new Condition { Type = "Ready", Status = "True", Reason = "RolledOut", ObservedGeneration = 7 }] };
        var standing = Seen() with { Wanted = 2, DaemonSets = [SetOf("kubeadm", 500, 500)], Nodes = [.. Enumerable.Range(1, 500).Select(number => NodeOf($"n{number}", isReady: true)), NodeOf("k", isReady: false)] };
        var stood = standing with { Mirror = standing.Mirror with { Status = before } };
        Of(stood).ShouldStartWith("Ready=True", customMessage: "another pool scales from 0 to 1, and has no DaemonSet yet");
        Of(stood with { DaemonSets = [SetOf("kubeadm", 500, 500), s_done with { Status = null }] }).ShouldStartWith("Ready=True", customMessage: "nobody has seen its DaemonSet yet");
        Of(stood with { DaemonSets = [SetOf("kubeadm", 500, 500), SetOf("k3s", 1, 0)] }).ShouldStartWith("Ready=True", customMessage: "its only node is starting, or dead");

        Of(standing).ShouldStartWith("Ready=False/RollingOut", customMessage: "the first time every DaemonSet is waited for");
        Of(standing with { DaemonSets = [SetOf("kubeadm", 500, 500), SetOf("k3s", 1, 0)] }).ShouldStartWith("Ready=True", customMessage: "whoever edits the spec waits for no dead node");
    }

    [Fact]
    public void Nobody_waits_for_nodes_whose_kubelet_is_away()
    {
        var dead = NodeOf("dead", isReady: false);
        dead.Node = dead.Node with { Spec = new NodeSpec { Taints = [new Taint { Key = "node.kubernetes.io/unreachable", Effect = "NoExecute" }] } };
        var seen = Seen() with { DaemonSets = [SetOf("kubeadm", 3, 2)], Nodes = [NodeOf("a", isReady: true), NodeOf("b", isReady: true), dead] };
        Of(seen).ShouldStartWith("Ready=True/RolledOut");
        MessageOf(seen, "Ready").ShouldStartWith("2 of 3 nodes mirror. Not ready: dead.");
        Of(seen with { Nodes = [NodeOf("a", isReady: true), NodeOf("b", isReady: true), NodeOf("dead", isReady: false)] }).ShouldStartWith("Ready=False/RollingOut");
    }

    [Fact]
    public void A_small_cluster_that_doubles_stays_ready_and_its_new_nodes_have_five_minutes()
    {
        var before = new RegistryMirrorStatus { Conditions = [new Condition { Type = "Ready", Status = "True", Reason = "NoNodes", ObservedGeneration = 7 }] };
        var seen = Seen() with { DaemonSets = [SetOf("kubeadm", 3, 1)], Nodes = [NodeOf("a", isReady: true), Joined("b", minutesAgo: 1), Joined("c", minutesAgo: 4)] };
        seen = seen with { Mirror = seen.Mirror with { Status = before } };
        Of(seen).ShouldStartWith("Ready=True/RolledOut");
        Of(seen with { Nodes = [NodeOf("a", isReady: true), Joined("b", minutesAgo: 5), Joined("c", minutesAgo: 6)] }).ShouldStartWith("Ready=False/RollingOut");

        static (Node, Flavor, NodeMirrorStatusStatus?) Joined(string name, int minutesAgo) =>
            (new Node { Metadata = new ObjectMeta { Name = name, CreationTimestamp = s_now - TimeSpan.FromMinutes(minutesAgo) } }, s_flavor, null);
    }

    [Fact]
    public void What_is_refused_to_one_node_is_told_and_keeps_the_others_ready()
    {
        var seen = Seen() with { Refused = [new Refusal("Pod peili-system/peili-remediate-a: no", IsOfNodes: true)] };
        Of(seen).ShouldBe(
            "Ready=True/Mirroring Stalled=False/Accepted Progressing=False/RolledOut Degraded=True/Refused "
            + "Conflicted=False/NoConflict PodSecurityReady=True/Privileged UpstreamAvailable=True/NoOutage");
        MessageOf(seen, "Degraded").ShouldStartWith("The API server rejected Pod peili-system/peili-remediate-a: no. Exempt namespace");
        var waiting = seen with { DaemonSets = [SetOf("kubeadm", 2, 0)] };
        Of(waiting).ShouldStartWith("Ready=False/Refused", customMessage: "it is why nothing is rolled out");
        Of(Seen() with { Refused = [new Refusal("Secret peili-system/peili-agent: no", IsOfNodes: false)] }).ShouldStartWith("Ready=False/Refused");
    }

    [Fact]
    public void Startup_taints_that_nobody_may_remove_are_told_in_one_sentence_and_the_nodes_mirror_all_the_same()
    {
        var seen = Seen() with { Tainted = [.. Enumerable.Range(1, 7).Select(number => ($"n{number}", "taints of the node pool stay"))] };
        Of(seen).ShouldStartWith("Ready=True/Mirroring");
        Of(seen).ShouldContain("Degraded=True/StartupTaintStays");
        MessageOf(seen, "Degraded").ShouldBe("The API server refuses to remove the startup taint of n1, n2, n3, n4, n5 and 2 more: taints of the node pool stay");
    }

    [Fact]
    public void An_invalid_spec_is_stalled_as_kstatus_reads_it() =>
        Of(Seen() with { Errors = [new ValidationError("spec.filters[0]", "must be one")] }).ShouldStartWith("Ready=False/InvalidSpec Stalled=True/InvalidSpec ");

    [Fact]
    public void A_Secret_that_is_missing_is_named() => MessageOf(Seen() with { Missing = ["Secret peili-system/ca"] }, "Degraded").ShouldContain("Secret peili-system/ca");

    [Fact]
    public void Counts_are_by_flavor_and_verdict()
    {
        var status = MirrorStatusReport.Of(Seen() with { Nodes = [NodeOf("a", true), NodeOf("b", true), NodeOf("c", false, Verdict.NeedsConfiguration)] }, s_now);
        status.Nodes.ShouldBe(new NodeCounts { Selected = 3, Ready = 2, Compatible = 2, NeedsConfiguration = 1 });
        status.Flavors.Select(flavor => (flavor.Name, flavor.Nodes, flavor.Verdict, flavor.Reason)).ShouldBe(
            [("kubeadm", 2, Verdict.Compatible, ""), ("kubeadm", 1, Verdict.NeedsConfiguration, "LayersDiscarded")]);
    }

    [Theory]
    [InlineData(MirrorMode.Mirror, 0)]
    [InlineData(MirrorMode.Mirror, 1)]
    [InlineData(MirrorMode.Inspect, 1)]
    public void Node_with_a_plan_and_without_a_verdict_needs_configuration(MirrorMode mode, int available)
    {
        var node = NodeOf("a", isReady: false, Verdict.Unknown);
        var plan = new Condition { Type = "ContainerdCompatible", Status = "False", Reason = "ConfigurationNotVisible" };
        node.Status = node.Status! with { Conditions = [.. node.Status.Conditions, plan] };
        var mirror = Seen().Mirror with { Spec = new() { Mode = mode } };

        var conditions = Of(Seen() with { Mirror = mirror, Nodes = [node], DaemonSets = [SetOf("rke2", 1, available)] });

        conditions.ShouldStartWith("Ready=False/NeedsConfiguration");
        conditions.ShouldContain("Degraded=True/NeedsConfiguration");
    }

    private static DaemonSet SetOf(string flavor, int nodes, int available) => new()
    {
        Metadata = new ObjectMeta { Name = $"peili-default-{flavor}", Generation = 2 },
        Status = new DaemonSetStatus { ObservedGeneration = 2, DesiredNumberScheduled = nodes, CurrentNumberScheduled = nodes, UpdatedNumberScheduled = nodes, NumberAvailable = available },
    };

    private static MirrorObservation SeenReady()
    {
        var ready = new Condition { Type = "Ready", Status = "True", Reason = "Mirroring", ObservedGeneration = 7 };
        return Seen() with { Mirror = Seen().Mirror with { Status = new RegistryMirrorStatus { Conditions = [ready] } } };
    }

    private static MirrorObservation Seen() => new(
        new RegistryMirror { Metadata = new ObjectMeta { Name = "default", Generation = 7 } },
        [],
        [],
        [NodeOf("a", isReady: true), NodeOf("b", isReady: true)],
        [],
        [s_done],
        1,
        [],
        [],
        null,
        "peili-system",
        "privileged");

    private static (Node Node, Flavor Flavor, NodeMirrorStatusStatus? Status) NodeOf(string name, bool isReady, Verdict verdict = Verdict.Compatible) => (
        new Node { Metadata = new ObjectMeta { Name = name } },
        s_flavor,
        new NodeMirrorStatusStatus
        {
            Verdict = verdict,
            Findings = verdict == Verdict.Compatible ? [] : [new NodeFinding { Reason = "LayersDiscarded", Severity = FindingSeverity.Error }],
            Conditions = [new Condition { Type = "Ready", Status = isReady ? "True" : "False", Reason = "Any" }],
        });

    private static string Of(MirrorObservation seen) => string.Join(' ', MirrorConditions.Of(seen, s_now).Select(condition => $"{condition.Type}={condition.Status}/{condition.Reason}"));

    private static string MessageOf(MirrorObservation seen, string type) => MirrorConditions.Of(seen, s_now).Single(condition => condition.Type == type).Message;
}
