using System.Text.Json;
using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Features.ImageSets;
using Peili.Kubectl.Features.Install;
using Peili.Kubectl.Status.Overview;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Overview;

public sealed class ProblemFinderTests
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.UnixEpoch.AddYears(50);

    private static readonly OperatorOverview s_operator = new(2, 2, "peili-operator-a", s_now.AddHours(-1), s_now.AddSeconds(-2), 15, []);

    private static readonly RegistryMirror s_mirror = Mirror(("Ready", "True", "Mirroring"), ("Progressing", "False", "RolledOut"), ("Degraded", "False", "AsExpected"), ("Conflicted", "False", "NoConflict"), ("PodSecurityReady", "True", "Privileged"));

    [Fact]
    public void Where_everything_is_as_it_should_be_there_is_none() => Find(s_operator, [s_mirror], Node("a", Verdict.Compatible, "True", "Mirroring")).ShouldBeEmpty();

    [Theory]
    [InlineData(PrivateImages.Serve, "without a grant: 1. In an outage privateImages: Verified would refuse them: reg.test/app")]
    [InlineData(PrivateImages.Serve, "served without a grant: 3")]
    [InlineData(PrivateImages.Verified, "without a grant: 1. In an outage the nodes refuse them: reg.test/app")]
    public void What_Verified_refuses_is_named(PrivateImages value, string text)
    {
        var node = Node("a", Verdict.Compatible, "True", "Mirroring");
        string[] repositories =
            ["peili.dev/peili-agent", "placeholder.peili.invalid/peili-agent", "install.peili.invalid/peili-agent", "reg.test/app"];
        var grants = new GrantsStatus { None = 4, WithoutGrant = [.. repositories], UnverifiedPulls = 3 };
        var status = node.Status! with { Mirror = s_mirror.Metadata.Name!, Grants = grants };
        var mirror = s_mirror with { Spec = new RegistryMirrorSpec { PrivateImages = value } };

        var problems = Find(s_operator, [mirror], node with { Status = status });

        problems.ShouldContain(problem => problem.What.Contains(text, StringComparison.Ordinal));
        problems.ShouldNotContain(problem => problem.IsWrong);
    }

    [Fact]
    public void Repositories_without_a_grant_are_counted_beyond_the_names_of_a_node()
    {
        var node = Node("a", Verdict.Compatible, "True", "Mirroring");
        var grants = new GrantsStatus { None = 40, WithoutGrant = [.. Enumerable.Range(0, 10).Select(number => $"reg.test/app{number}")] };
        var status = node.Status! with { Mirror = s_mirror.Metadata.Name!, Grants = grants };

        var problem = Find(s_operator, [s_mirror], node with { Status = status }).ShouldHaveSingleItem();

        problem.What.ShouldContain("without a grant: at least 40.");
        problem.Next.ShouldNotContain("nodeCredentials");
    }

    [Fact]
    public void A_refused_image_is_named_with_its_node_and_a_remedy()
    {
        var node = Node("a", Verdict.Compatible, "True", "Mirroring");
        var status = node.Status! with { Grants = new GrantsStatus { RefusedImages = ["reg.test/app:1"] } };

        var problem = Find(s_operator, [s_mirror], node with { Status = status }).ShouldHaveSingleItem();

        problem.What.ShouldBe("Nodes have reg.test/app:1, but refused it in an outage to pulls without a grant, on a.");
        problem.Next.ShouldContain("pull secret");
    }

    [Theory]
    [InlineData("0.1.0")]
    [InlineData("0.8.3-rc.1+5f3a")]
    public void An_agent_below_the_oldest_supported_release_is_wrong(string version)
    {
        var problem = Find(s_operator, [s_mirror], NodeWithAgent(version)).ShouldHaveSingleItem();

        problem.IsWrong.ShouldBeTrue();
        problem.What.ShouldEndWith("has agents older than 0.9.0, which are not supported: a.");
        problem.Next.ShouldContain("spec.agent.image");
    }

    [Theory]
    [InlineData("0.9.0")]
    [InlineData("0.9.0+5f3a")]
    [InlineData("0.10.0")]
    [InlineData("")]
    public void An_agent_of_a_supported_or_unknown_release_is_no_problem(string version) =>
        Find(s_operator, [s_mirror], NodeWithAgent(version)).ShouldBeEmpty();

    [Fact]
    public void The_last_agent_of_a_node_without_a_RegistryMirror_is_no_problem()
    {
        var node = NodeWithAgent("0.1.0");

        var problems = Find(s_operator, [s_mirror], node with { Status = node.Status! with { Mirror = "" } });

        problems.ShouldNotContain(problem => problem.Reason == "AgentTooOld");
    }

    [Fact]
    public void A_missing_operator_is_wrong()
    {
        var problem = Find(new OperatorOverview(null, null, null), [s_mirror])[0];

        problem.IsWrong.ShouldBeTrue();
        problem.What.ShouldContain("There is no operator in namespace");
    }

    [Fact]
    public void A_failing_job_of_a_ready_node_is_wrong_and_has_its_remedy()
    {
        var finding = new NodeFinding { Reason = "JobFailing", Severity = FindingSeverity.Warning, Message = "full", Remedy = "Do so." };
        var node = Node("a", Verdict.Compatible, "True", "Mirroring");

        var problems = Find(s_operator, [s_mirror], node with { Status = node.Status! with { Findings = [finding] } });

        problems.ShouldHaveSingleItem()
            .ShouldBe(new Problem(true, "On a, a job of the agent fails: full.", "Do so.") { Reason = "JobFailing" });
    }

    [Theory]
    [InlineData("HostsLeftOver", true)]
    [InlineData("HostsDirectoryUnused", false)]
    [InlineData("AgentBypassed", false)]
    public void Notes_on_the_hosts_files_of_ready_nodes_are_named_once(string reason, bool isWrong)
    {
        var finding = new NodeFinding { Reason = reason, Severity = FindingSeverity.Information, Message = "it stays", Remedy = "Do so." };
        var one = Node("b", Verdict.Compatible, "True", "Mirroring");
        one = one with { Status = one.Status! with { Findings = [finding] } };

        var problems = Find(s_operator, [s_mirror], one, one with { Metadata = new ObjectMeta { Name = "a" } });

        problems.ShouldHaveSingleItem().ShouldBe(new Problem(isWrong, "On a, b, it stays.", "Do so.") { Reason = reason });
    }

    [Fact]
    public void An_operator_that_is_not_there_or_does_not_lead_comes_first()
    {
        var wrong = Node("a", Verdict.Compatible, "False", "NoPeers");
        Find(s_operator with { Replicas = null }, [s_mirror], wrong)[0].ShouldSatisfyAllConditions(problem => problem.What.ShouldStartWith("There is no operator"), problem => problem.Next.ShouldContain("kubectl peili install"));
        Find(s_operator with { Renewed = s_now.AddMinutes(-5) }, [s_mirror], wrong)[0].What.ShouldStartWith("The operator has no leader");
        Find(s_operator with { Leader = null }, [s_mirror], wrong)[0].What.ShouldStartWith("The operator has no leader");
        var down = Find(s_operator with { Ready = 1, Troubles = ["peili-operator-b: CrashLoopBackOff: exit status 1"] }, [s_mirror], wrong)[0];
        down.What.ShouldBe("1 of 2 replicas of the operator are ready. peili-operator-b: CrashLoopBackOff: exit status 1.");
        down.Next.ShouldBe("kubectl -n peili-system logs deployment/peili-operator");
    }

    [Fact]
    public void A_stuck_rollout_of_the_operator_is_wrong_although_the_former_pods_are_ready()
    {
        var stuck = s_operator with { IsRolloutStuck = true, Troubles = ["peili-operator-c: ErrImageNeverPull"] };

        var problem = Find(stuck, [s_mirror]).ShouldHaveSingleItem();

        problem.IsWrong.ShouldBeTrue();
        problem.What.ShouldEndWith("peili-operator-c: ErrImageNeverPull.");
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(60, true)]
    public void A_spec_that_the_operator_has_not_acted_on_is_wrong_after_a_while(int secondsAgo, bool isWrong)
    {
        var managers = $$$"""[{"time": "{{{s_now.AddSeconds(-secondsAgo):O}}}", "fieldsV1": {"f:spec": {} }}, {"time": "{{{s_now:O}}}"}]""";
        var metadata = s_mirror.Metadata with { Generation = 2 };
        metadata.Unknown = new Dictionary<string, JsonElement> { ["managedFields"] = JsonElement.Parse(managers) };
        var mirror = s_mirror with { Metadata = metadata, Status = s_mirror.Status! with { ObservedGeneration = 1 } };

        Find(s_operator, [mirror]).ShouldHaveSingleItem().IsWrong.ShouldBe(isWrong);
    }

    [Fact]
    public void A_node_that_waits_for_its_restart_fails_neither_status_nor_install()
    {
        var waiting = Node("a", Verdict.NeedsConfiguration, "False", "RestartPending");
        var broken = Node("b", Verdict.NeedsConfiguration, "False", "ConfigPathUnset");

        Find(s_operator, [s_mirror], waiting).ShouldHaveSingleItem().IsWrong.ShouldBeFalse();
        new Rollout([s_mirror], [waiting], [], new HashSet<string>()).IsSuccess.ShouldBeTrue();
        new Rollout([s_mirror], [waiting, broken], [], new HashSet<string>()).IsSuccess.ShouldBeFalse();
    }

    [Fact]
    public void What_may_not_be_read_is_no_problem_of_the_operator() =>
        ProblemFinder.Find("peili-system", s_operator with { Replicas = null, Leader = null }, ["the operator's Deployment: forbidden", "the operator's Lease: forbidden"], [s_mirror], [], [], s_now).ShouldBeEmpty();

    [Fact]
    public void Nodes_are_grouped_by_what_is_wrong_the_most_first_and_five_are_named()
    {
        var problems = Find(
            s_operator,
            [s_mirror],
            [Node("z", Verdict.NeedsConfiguration, "False", "LayersDiscarded"), .. Enumerable.Range(1, 7).Select(number => Node($"n{number}", Verdict.Compatible, "False", "UdpBlocked")), Node("ok", Verdict.Compatible, "True", "Mirroring")]);
        problems.Select(problem => (problem.What, problem.Next)).ShouldBe(
        [
            ("7 nodes do not mirror (n1, n2, n3, n4, n5 and 2 more), UdpBlocked. said of n1", "kubectl peili check n1"),
            ("Node z does not mirror, LayersDiscarded. said of z", "kubectl peili check z"),
        ]);
    }

    [Theory]
    [InlineData("kubeadm", "ConfigPathUnset", MirrorMode.Mirror, false, """-p '{"spec":{"containerd":{"remediation":"Restart"}}}'""")]
    [InlineData("kubeadm", "ConfigPathUnset", MirrorMode.Inspect, true, """{"mode":"Mirror","containerd":{"remediation":"Restart"}}}'""")]
    [InlineData("kubeadm", "ConfigPathUnset", MirrorMode.Mirror, true, "kubectl peili check a")]
    [InlineData("kubeadm", "ConfigPathUnset LegacyMirrors", MirrorMode.Mirror, false, "kubectl peili check a")]
    [InlineData("kubeadm", "LazySnapshotter FromALaterVersion", MirrorMode.Mirror, false, "kubectl peili check a")]
    [InlineData("talos", "LayersDiscarded", MirrorMode.Mirror, false, "kubectl peili check a")]
    public void Remediation_is_offered_where_it_would_help(string flavor, string findings, MirrorMode mode, bool isOn, string next)
    {
        var node = Node("a", Verdict.NeedsConfiguration, "False", "ConfigPathUnset");
        var status = node.Status! with
        {
            Mirror = "default",
            Flavor = flavor,
            Findings = [.. findings.Split(' ').Select(reason => new NodeFinding { Reason = reason, Severity = FindingSeverity.Error })],
        };
        var containerd = isOn ? new ContainerdSpec { Remediation = RemediationMode.Restart } : new ContainerdSpec();
        var mirror = s_mirror with { Spec = new RegistryMirrorSpec { Mode = mode, Containerd = containerd } };

        Find(s_operator, [mirror], node with { Status = status }).ShouldHaveSingleItem().Next.ShouldEndWith(next);
    }

    [Fact]
    public void A_loss_of_containers_is_wrong_and_has_the_command_that_continues()
    {
        const string command = "kubectl -n peili-system delete pod peili-remediate-a";
        var message = ConditionCommand.Append("x/y/z.", command);
        var lost = new Condition { Type = "Degraded", Status = "True", Reason = "ContainersLost", Message = message };

        var problem = Find(s_operator, [s_mirror with { Status = s_mirror.Status! with { Conditions = [lost] } }]).ShouldHaveSingleItem();

        (problem.IsWrong, problem.Next).ShouldBe((true, command));
        problem.What.ShouldContain("ContainersLost: x/y/z.");
    }

    [Fact]
    public void Nodes_that_cannot_mirror_are_good_to_know_and_not_wrong() =>
        Find(s_operator, [s_mirror], Node("a", Verdict.Unsupported, "False", "NotContainerd")).ShouldHaveSingleItem().IsWrong.ShouldBeFalse();

    [Fact]
    public void RegistryMirrors_say_what_is_wrong_themselves()
    {
        Find(s_operator, []).ShouldHaveSingleItem().Next.ShouldEndWith("| kubectl apply -f -");
        Find(s_operator, [Mirror(("Degraded", "True", "RolloutStopped"))]).ShouldHaveSingleItem().What.ShouldBe("RegistryMirror default, RolloutStopped: said of Degraded");
        Find(s_operator, [Mirror(("PodSecurityReady", "False", "TooStrict"))]).ShouldHaveSingleItem().IsWrong.ShouldBeTrue();
        Find(s_operator, [Mirror(("Ready", "True", "NoNodes"))]).ShouldHaveSingleItem().IsWrong.ShouldBeTrue();
        Find(s_operator, [Mirror(("Progressing", "True", "RollingOut"))]).ShouldHaveSingleItem().IsWrong.ShouldBeFalse();
        Find(s_operator, [Mirror(("Degraded", "True", "NeedsConfiguration"))]).ShouldBeEmpty("its nodes say it");
        Find(s_operator, [Mirror()]).ShouldHaveSingleItem().What.ShouldContain("has not reconciled it yet");
        Find(s_operator, [s_mirror with { Metadata = s_mirror.Metadata with { Annotations = new Dictionary<string, string> { ["peili.dev/paused"] = "true" } } }])
            .ShouldHaveSingleItem().Next.ShouldBe("kubectl annotate registrymirror default peili.dev/paused-");
    }

    [Fact]
    public void An_ImageSet_whose_pulls_fail_is_wrong_with_the_words_of_the_registry()
    {
        var set = new ImageSet { Metadata = new ObjectMeta { Name = "base" }, Status = new ImageSetStatus { Conditions = [new Condition { Type = "Degraded", Status = "True", Reason = "ErrImagePull", Message = "redis:7: 401" }] } };

        var sets = ImageSetProblems.Find([set, new ImageSet { Metadata = new ObjectMeta { Name = "new" } }], [s_mirror]);
        var problem = ProblemFinder.Find("peili-system", s_operator, [], [s_mirror], [sets], [], s_now).ShouldHaveSingleItem();

        (problem.IsWrong, problem.What, problem.Next).ShouldBe((true, "ImageSet base, ErrImagePull: redis:7: 401", "kubectl describe imageset base"));
    }

    [Theory]
    [InlineData("TooFewNodes", true)]
    [InlineData("Pulling", false)]
    public void An_ImageSet_that_is_not_ready_is_wrong_unless_it_is_still_pulling(string reason, bool isWrong)
    {
        var ready = new Condition { Type = "Ready", Status = "False", Reason = reason, Message = "1 of 2 nodes" };
        var set = new ImageSet { Metadata = new ObjectMeta { Name = "base" }, Status = new ImageSetStatus { Conditions = [ready] } };

        var problem = ProblemFinder.Find("peili-system", s_operator, [], [s_mirror], [ImageSetProblems.Find([set], [s_mirror])], [], s_now)
            .ShouldHaveSingleItem();

        (problem.IsWrong, problem.What).ShouldBe((isWrong, $"ImageSet base, {reason}: 1 of 2 nodes"));
    }

    [Fact]
    public void An_expired_Lease_is_reported_without_the_right_to_read_the_Deployment()
    {
        var stopped = s_operator with { Replicas = null, Renewed = s_now.AddMinutes(-5) };

        var problems = ProblemFinder.Find("peili-system", stopped, ["the operator's Deployment: forbidden"], [s_mirror], [], [], s_now);

        problems.ShouldHaveSingleItem().What.ShouldContain("no leader");
    }

    [Theory]
    [InlineData(2, 2, "", "is not applied yet")]
    [InlineData(1, 1, "", "1 of 2 nodes")]
    [InlineData(1, 2, "AwaitingPod", "night:1")]
    public void The_gaps_of_a_ready_ImageSet_are_noted(long generation, int readyNodes, string imageReason, string text)
    {
        var ready = new Condition
        {
            Type = "Ready",
            Status = "True",
            Reason = readyNodes == 2 ? "Complete" : "RolledOut",
            Message = $"{readyNodes} of 2 nodes",
        };
        var set = new ImageSet
        {
            Metadata = new ObjectMeta { Name = "base", Generation = generation },
            Status = new() { ObservedGeneration = 1, Conditions = [ready], Images = [new() { Name = "night:1", Reason = imageReason }] },
        };

        var problem = ProblemFinder.Find("peili-system", s_operator, [], [s_mirror], [ImageSetProblems.Find([set], [s_mirror])], [], s_now)
            .ShouldHaveSingleItem();

        problem.What.ShouldContain(text);
        problem.IsWrong.ShouldBeFalse();
    }

    [Theory]
    [InlineData("True", "NotStarted", 4, false)]
    [InlineData("True", "NotStarted", 5, true)]
    [InlineData("True", "NoPeers", 1, true)]
    [InlineData("False", "NotStarted", 1, true)]
    public void Node_that_joins_a_ready_RegistryMirror_is_only_noted(string ready, string reason, int minutesAgo, bool isWrong)
    {
        var node = Node("a", Verdict.Unknown, "False", reason);
        node = node with
        {
            Metadata = node.Metadata with { CreationTimestamp = s_now.AddMinutes(-minutesAgo) },
            Status = node.Status! with { Mirror = "default" },
        };

        Find(s_operator, [Mirror(("Ready", ready, "Any"))], node).ShouldHaveSingleItem().IsWrong.ShouldBe(isWrong);
    }

    [Fact]
    public void Outage_is_reported_with_its_nodes_age_and_cause()
    {
        var outage = new RegistryOutage
        {
            Host = "docker.io",
            Nodes = 2,
            Since = s_now.AddMinutes(-20),
            Reason = "RateLimited",
            Message = "a: 429",
        };
        var mirror = s_mirror with { Status = s_mirror.Status! with { Nodes = new NodeCounts { Selected = 3 }, Outages = [outage] } };

        Find(s_operator, [mirror]).ShouldHaveSingleItem().ShouldBe(new Problem(
            true,
            "Registry docker.io is down for 2 of 3 nodes of RegistryMirror default, for 20m (RateLimited). a: 429",
            "Pull with credentials, or add a mirror. To see which workloads can still start, run: kubectl peili coverage -A"));
    }

    [Theory]
    [InlineData("True", "IneffectiveSetting", true)]
    [InlineData("False", "UnusedSetting", false)]
    public void Setting_without_effect_is_named(string status, string reason, bool isWrong)
    {
        var problem = Find(s_operator, [Mirror(("Degraded", status, reason))]).ShouldHaveSingleItem();

        problem.IsWrong.ShouldBe(isWrong);
        problem.What.ShouldBe($"RegistryMirror default, {reason}: said of Degraded");
    }

    private static IReadOnlyList<Problem> Find(OperatorOverview @operator, RegistryMirror[] mirrors, params NodeMirrorStatus[] nodes) =>
        ProblemFinder.Find("peili-system", @operator, [], mirrors, [], nodes, s_now);

    private static RegistryMirror Mirror(params (string Type, string Status, string Reason)[] conditions) => new()
    {
        Metadata = new ObjectMeta { Name = "default" },
        Status = new RegistryMirrorStatus { Conditions = [.. conditions.Select(each => new Condition { Type = each.Type, Status = each.Status, Reason = each.Reason, Message = $"said of {each.Type}" })] },
    };

    private static NodeMirrorStatus NodeWithAgent(string version)
    {
        var node = Node("a", Verdict.Compatible, "True", "Mirroring");
        return node with { Status = node.Status! with { Mirror = s_mirror.Key.Name, Agent = new AgentStatus { Version = version } } };
    }

    private static NodeMirrorStatus Node(string name, Verdict verdict, string ready, string reason) => new()
    {
        Metadata = new ObjectMeta { Name = name },
        Status = new NodeMirrorStatusStatus { Verdict = verdict, Conditions = [new Condition { Type = "Ready", Status = ready, Reason = reason, Message = $"said of {name}" }] },
    };
}
