using System.Text.Json;
using Peili.AgentApi.Reports.Coverage;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Commands;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubectl.Features.Coverage;
using Peili.Kubernetes.Models;
using Peili.Terminal;

namespace Peili.Kubectl.Tests.Features.Coverage;

/// <summary>The nodes that count for a workload. In these tests the agents have every image for amd64, and none for arm64.</summary>
public sealed class CoveragePlanTests
{
    private const string Required =
        """{"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms":""";

    private static readonly Workload s_web =
        new("shop", "Deployment", "web", new Placement(null, null, null, null), [new ImageUse("web", "web:1")]);

    private static readonly Node[] s_nodes =
    [
        NodeOf("plain", "amd64", "default", new Taint { Key = "node.kubernetes.io/unschedulable", Effect = "NoSchedule" }),
        NodeOf("arm", "arm64", "default", Dedicated("arm")),
        NodeOf("outside", "amd64", null, Dedicated("outside")),
        NodeOf("inspected", "amd64", "inspect", Dedicated("inspected")),
        NodeOf("broken", "amd64", "default", Dedicated("broken")),
        NodeOf("no-udp", "amd64", "default", Dedicated("no-udp")),
    ];

    [Theory]
    [InlineData("{}", "linux/amd64 Safe")]
    [InlineData("""{"tolerations": [{"key": "pool", "value": "arm"}]}""", "linux/amd64 Safe, linux/arm64 Incomplete")]
    [InlineData("""{"tolerations": [{"key": "pool", "value": "arm", "effect": "NoExecute"}]}""", "linux/amd64 Safe")]
    [InlineData("""{"tolerations": [{"key": "pool", "value": "outside"}]}""", "linux/amd64 NotMirrored")]
    [InlineData("""{"tolerations": [{"key": "pool", "value": "broken"}]}""", "linux/amd64 NotMirrored")]
    [InlineData("""{"tolerations": [{"key": "pool", "value": "no-udp"}]}""", "linux/amd64 NotMirrored")]
    [InlineData("""{"tolerations": [{"operator": "Exists"}], "nodeSelector": {"kubernetes.io/arch": "arm64"}}""", "linux/arm64 Incomplete")]
    [InlineData("""{"nodeName": "arm"}""", "linux/arm64 Incomplete")]
    [InlineData("""{"nodeSelector": {"pool": "at-size-zero"}}""", "linux/amd64 Safe, linux/arm64 Incomplete")]
    [InlineData("""{"nodeSelector": {"pool": "at-size-zero", "kubernetes.io/arch": "amd64"}}""", "linux/amd64 Safe")]
    [InlineData("""{"nodeSelector": {"kubernetes.io/os": "windows"}}""", "")]
    [InlineData(Required + """[{"matchExpressions": [{"key": "kubernetes.io/arch", "operator": "NotIn", "values": ["amd64"]}]}]}}}}""",
        "linux/arm64 Incomplete")]
    [InlineData(Required + """[{}, {"matchExpressions": [{"key": "cores", "operator": "Gt", "values": ["4"]}]}]}}}}""", "linux/amd64 Safe")]
    public void A_workload_gets_the_worst_verdict_of_each_platform_that_it_may_run_on(string placement, string expected)
    {
        var report = Evaluate(JsonSerializer.Deserialize(placement, WorkloadJson.Default.Placement)!, "Deployment", s_nodes);

        string.Join(", ", report.Workloads.SelectMany(workload => workload.Images).Select(image => $"{image.Platform} {image.Verdict}"))
            .ShouldBe(expected);
    }

    [Fact]
    public void A_platform_without_nodes_is_assumed_for_a_Deployment_but_not_for_a_DaemonSet()
    {
        var placement = new Placement(null, new Dictionary<string, string> { ["kubernetes.io/arch"] = "arm64" }, null, null);

        var deployment = Evaluate(placement, "Deployment", s_nodes[..1]);
        var daemonSet = Evaluate(placement, "DaemonSet", s_nodes[..1]);

        deployment.Workloads.ShouldHaveSingleItem().Verdict.ShouldBe(CoverageVerdict.Incomplete);
        daemonSet.Workloads.ShouldBeEmpty();
        daemonSet.Notes.ShouldHaveSingleItem().ShouldContain("left out: DaemonSet shop/web");
        (CoverageCommand.StatusOf(deployment, isStrict: false), CoverageCommand.StatusOf(daemonSet, isStrict: false)).ShouldBe((1, 0));
    }

    [Theory]
    [InlineData("crashing", null, "NotMirrored")]
    [InlineData("starting", null, "Unknown")]
    [InlineData("without-agent", null, "Unknown")]
    [InlineData("cut-off", null, "Unknown")]
    [InlineData("crashing", "node.kubernetes.io/unschedulable", "Safe")]
    [InlineData("starting", Node.StartupTaint, "Safe")]
    [InlineData("crashing", "node.kubernetes.io/unreachable", "Safe")]
    public void A_node_without_a_working_agent_counts_while_it_takes_pods(string name, string? taint, string expected)
    {
        var effect = taint is null ? "PreferNoSchedule" : "NoSchedule";
        var node = NodeOf(name, "amd64", "default", new Taint { Key = taint ?? "soft", Effect = effect });

        Evaluate(s_web, [s_nodes[0], node]).Workloads.ShouldHaveSingleItem().Verdict.ToString().ShouldBe(expected);
    }

    [Theory]
    [InlineData("plain", "MissingBlobs", true)]
    [InlineData("arm", "MissingBlobs", false)]
    [InlineData("plain", "NoHolder", false)]
    public void A_full_disk_is_named_if_layers_of_its_platform_are_missing(string fullNode, string obstacle, bool isNamed)
    {
        var full = new NodeMirrorStatus
        {
            Metadata = new ObjectMeta { Name = fullNode },
            Status = new() { Conditions = [new Condition { Type = "LayersKept", Status = "False", Reason = "DiskFull" }] },
        };
        var mirror = new RegistryMirror { Metadata = new ObjectMeta { Name = "default" } };
        var nodes = new NodeGroups(s_nodes[..2], [mirror], [full], s_nodes[..2].Select(AgentOf)).All[0];

        var finding = PullJudge.Judge(s_web, s_web.Images[0], nodes, ImageCopies.Of("web:1", Enum.Parse<PullObstacle>(obstacle)));

        finding.Verdict.ShouldBe(CoverageVerdict.Incomplete);
        finding.Reason!.EndsWith("the disk is too full to keep layers on plain", StringComparison.Ordinal).ShouldBe(isNamed);
        finding.Remedy!.StartsWith("Free disk space", StringComparison.Ordinal).ShouldBe(isNamed);
    }

    [Fact]
    public void A_cordoned_node_without_a_working_agent_counts_for_a_DaemonSet()
    {
        var node = NodeOf("crashing", "amd64", "default", new Taint { Key = "node.kubernetes.io/unschedulable", Effect = "NoSchedule" });

        var report = Evaluate(s_web with { Kind = "DaemonSet" }, [s_nodes[0], node]);

        report.Workloads.ShouldHaveSingleItem().Verdict.ShouldBe(CoverageVerdict.NotMirrored);
    }

    [Fact]
    public void In_the_mode_Inspect_the_verdicts_are_those_of_mirroring_and_the_exit_status_is_not()
    {
        var report = Evaluate(s_web with { Placement = Placement.Anywhere }, [s_nodes[3]]);

        report.Workloads.ShouldHaveSingleItem().Verdict.ShouldBe(CoverageVerdict.Safe);
        report.Warnings.ShouldHaveSingleItem().ShouldContain("mode Inspect");
        CoverageCommand.StatusOf(report, isStrict: false).ShouldBe(1);
    }

    [Theory]
    [InlineData("Everybody", false, false, "Safe")]
    [InlineData("None", true, true, "RefusedByPolicy")]
    [InlineData("Credentials", false, true, "RefusedByPolicy")]
    [InlineData("Credentials", true, false, "Unknown")]
    [InlineData("Credentials", true, true, "Safe")]
    public void The_grant_is_shown_and_counts(string grant, bool hasPullSecrets, bool hasPod, string expected)
    {
        var workload = s_web with { PullSecrets = hasPullSecrets ? ["login"] : [], Pulls = hasPod ? [new PodPull("uid", null)] : [] };

        var report = Evaluate(workload, s_nodes, Enum.Parse<ImageGrant>(grant));

        var image = report.Workloads.ShouldHaveSingleItem().Images.ShouldHaveSingleItem();
        $"{image.Grant} {image.Verdict}".ShouldBe($"{grant} {expected}");
    }

    [Fact]
    public void A_sandbox_image_of_another_platform_is_a_setting_of_the_nodes()
    {
        var sandbox = s_web with { Kind = CoveragePlan.SandboxKind };
        var nodes = new NodeGroup("linux", "arm64", new AgentSet("default", "kubeadm"), null, []);

        var finding = PullJudge.Judge(sandbox, sandbox.Images[0], nodes, ImageCopies.Of("pause:1", PullObstacle.PlatformNotBuilt));

        finding.Remedy.ShouldNotBeNull().ShouldContain("sandbox_image");
    }

    [Theory]
    [InlineData(false, 12)]
    [InlineData(true, 64)]
    public void The_table_shortens_digests_unless_it_is_wide(bool isWide, int digits)
    {
        var report = Evaluate(s_web with { Images = [new ImageUse("web", $"web@sha256:{new string('a', 64)}")] }, s_nodes);
        var text = new TextReport(color: false, width: null) { IsWide = isWide };

        CoverageTable.Write(text, report, hidesSafe: false);

        text.ToString().ShouldContain($"web@sha256:{new string('a', digits)} ");
    }

    [Fact]
    public void A_narrow_terminal_gets_whole_names()
    {
        const string image = "registry.corp.example/payments/invoicing-service:2026.11.3";
        var report = Evaluate(s_web with { Name = "invoicing", Images = [new ImageUse("web", image)] }, s_nodes);
        var text = new TextReport(color: false, width: 80);

        CoverageTable.Write(text, report, hidesSafe: false);

        text.ToString().ShouldMatch($@"WORKLOAD +\w+/invoicing\nIMAGE +{image}\n");
    }

    [Theory]
    [InlineData("a b", "Safe")]
    [InlineData("a b cordoned", "Safe")]
    [InlineData("a cordoned", "OneCopy")]
    [InlineData("cordoned removed", "OneCopy")]
    [InlineData("a cordoned", "Unknown", true)]
    [InlineData("a b cordoned", "Safe", true)]
    public void Holders_that_are_leaving_lower_Safe_to_OneCopy_unless_they_are_a_sample(
        string holders, string expected, bool isSample = false)
    {
        Node[] nodes =
        [
            NodeOf("a", "amd64", "default", Dedicated("a")),
            NodeOf("cordoned", "amd64", "default", Dedicated("a")) with { Spec = new NodeSpec { Unschedulable = true } },
            NodeOf("removed", "amd64", "default", new Taint { Key = "karpenter.sh/disrupted", Effect = "NoSchedule" }),
        ];
        var group = new NodeGroups(nodes, [new RegistryMirror { Metadata = new() { Name = "default" } }], [], nodes.Select(AgentOf)).All[0];
        ImageCopy[] held = [.. holders.Split(' ').Select(node => new ImageCopy(node, Zone: ""))];
        var copies = ImageCopies.Of("web:1", PullObstacle.None) with { Copies = held, IsSample = isSample };

        CoverageFinding.Of(copies, "default", group).Verdict.ToString().ShouldBe(expected);
    }

    [Fact]
    public void A_node_that_cannot_reach_some_peers_makes_the_verdict_unknown()
    {
        var node = NodeOf("partly", "amd64", "default", Dedicated("a")) with { Spec = null };

        var image = Evaluate(s_web, [node]).Workloads.ShouldHaveSingleItem().Images.ShouldHaveSingleItem();

        image.Verdict.ShouldBe(CoverageVerdict.Unknown);
        image.Reason.ShouldNotBeNull().ShouldContain("partly, which cannot reach");
    }

    private static CoverageReport Evaluate(Placement placement, string kind, Node[] nodes) =>
        Evaluate(s_web with { Kind = kind, Placement = placement }, nodes);

    private static CoverageReport Evaluate(Workload workload, Node[] nodes, ImageGrant? grant = null)
    {
        RegistryMirror[] mirrors =
        [
            new() { Metadata = new ObjectMeta { Name = "default" } },
            new() { Metadata = new ObjectMeta { Name = "inspect" }, Spec = new RegistryMirrorSpec { Mode = MirrorMode.Inspect } },
        ];
        var cutOff = new NodeMirrorStatus
        {
            Metadata = new ObjectMeta { Name = "cut-off" },
            Status = new() { Conditions = [new Condition { Type = "AgentReachable", Status = "False", Reason = "Unreachable" }] },
        };
        var withoutUdp = new NodeMirrorStatus
        {
            Metadata = new ObjectMeta { Name = "no-udp" },
            Status = new() { Conditions = [new Condition { Type = "PeersReachable", Status = "False", Reason = "UdpBlocked" }] },
        };
        var partly = new NodeMirrorStatus
        {
            Metadata = new ObjectMeta { Name = "partly" },
            Status = new() { Conditions = [new Condition { Type = "PeersReachable", Status = "True", Reason = "SomePeersUnreachable" }] },
        };
        NodeMirrorStatus[] statuses =
            [StatusOf("broken", FindingSeverity.Error), StatusOf("plain", FindingSeverity.Warning), cutOff, withoutUdp, partly];
        var agents = nodes.Where(node => node.Name != "without-agent").Select(AgentOf);
        var plan = new CoveragePlan([workload], new NodeGroups(nodes, mirrors, statuses, agents), hasSandbox: false);
        return plan.Evaluate(plan.ListQuestions().Distinct().GroupBy(entry => entry.AgentSet, entry => entry.Question)
            .ToDictionary(set => set.Key, set => new AgentSetAnswer(set.ToDictionary(question => question, Answer), SandboxImage: null)));

        ImageCopies Answer(ImageQuestion question)
        {
            var obstacle = question.Architecture == "amd64" ? PullObstacle.None : PullObstacle.PlatformNotHeld;
            return ImageCopies.Of(question.Image, obstacle) with { Digest = "sha256:1", Grant = grant };
        }
    }

    private static Pod AgentOf(Node node)
    {
        var status = node.Name switch
        {
            "crashing" => """{"containerStatuses": [{"name": "agent", "state": {"waiting": {"reason": "CrashLoopBackOff"}}}]}""",
            "starting" => """{"phase": "Pending"}""",
            _ => """{"conditions": [{"type": "Ready", "status": "True"}]}""",
        };
        return JsonSerializer.Deserialize($$"""{"spec": {"nodeName": "{{node.Name}}"}, "status": {{status}} }""", PluginJson.Default.Pod)!;
    }

    private static NodeMirrorStatus StatusOf(string node, FindingSeverity severity) => new()
    {
        Metadata = new ObjectMeta { Name = node },
        Status = new NodeMirrorStatusStatus { Findings = [new NodeFinding { Reason = "Any", Severity = severity, Message = "" }] },
    };

    private static Taint Dedicated(string pool) => new() { Key = "pool", Value = pool, Effect = "NoSchedule" };

    private static Node NodeOf(string name, string architecture, string? mirror, Taint taint) => new()
    {
        Metadata = new ObjectMeta
        {
            Name = name,
            Labels = new Dictionary<string, string>
            {
                ["kubernetes.io/arch"] = architecture,
                ["cores"] = "16",
                [mirror is null ? "other" : Node.MirrorLabel] = mirror ?? "",
            },
        },
        Spec = new NodeSpec { Taints = [taint] },
        Status = new NodeStatus { NodeInfo = new NodeSystemInfo { Architecture = architecture } },
    };
}
