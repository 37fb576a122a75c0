using System.Text.Json;
using Peili.Crds;
using Peili.Kubectl.Commands;
using Peili.Kubectl.Coverage;
using Peili.Kubectl.Workloads;
using Peili.Kubernetes.Models;
using Peili.NodeAgent.Operations.Copies;
using Peili.Operator.Resources;

namespace Peili.Kubectl.Tests.Coverage;

/// <summary>The nodes that count for a workload. In these tests the agents have every image for amd64, and none for arm64.</summary>
public sealed class CoveragePlanTests
{
    private const string Required =
        """{"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms":""";

    private static readonly Node[] s_nodes =
    [
        NodeOf("plain", "amd64", "default", new Taint { Key = "node.kubernetes.io/unschedulable", Effect = "NoSchedule" }),
        NodeOf("arm", "arm64", "default", Dedicated("arm")),
        NodeOf("outside", "amd64", null, Dedicated("outside")),
        NodeOf("inspected", "amd64", "inspect", Dedicated("inspected")),
        NodeOf("broken", "amd64", "default", Dedicated("broken")),
    ];

    [Theory]
    [InlineData("{}", "linux/amd64 Safe")]
    [InlineData("""{"tolerations": [{"key": "pool", "value": "arm"}]}""", "linux/amd64 Safe, linux/arm64 Incomplete")]
    [InlineData("""{"tolerations": [{"key": "pool", "value": "arm", "effect": "NoExecute"}]}""", "linux/amd64 Safe")]
    [InlineData("""{"tolerations": [{"key": "pool", "value": "outside"}]}""", "linux/amd64 NotMirrored")]
    [InlineData("""{"tolerations": [{"key": "pool", "value": "inspected"}]}""", "linux/amd64 NotMirrored")]
    [InlineData("""{"tolerations": [{"key": "pool", "value": "broken"}]}""", "linux/amd64 NotMirrored")]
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

    private static CoverageReport Evaluate(Placement placement, string kind, Node[] nodes)
    {
        RegistryMirror[] mirrors =
        [
            new() { Metadata = new ObjectMeta { Name = "default" } },
            new() { Metadata = new ObjectMeta { Name = "inspect" }, Spec = new RegistryMirrorSpec { Mode = MirrorMode.Inspect } },
        ];
        var plan = new CoveragePlan(
            [new Workload("shop", kind, "web", placement, [new ImageUse("web", "web:1", IsNeverPulled: false)])],
            new NodeGroups(nodes, mirrors, [StatusOf("broken", FindingSeverity.Error), StatusOf("plain", FindingSeverity.Warning)]),
            hasSandbox: false);
        return plan.Evaluate(plan.ListQuestions().ToDictionary(pool => pool.Key, pool => new PoolAnswer(
            pool.Value.SelectMany(images => images.Value, (images, image) => (Architecture: images.Key, Image: image)).ToDictionary(
                key => key,
                key => ImageCopies.Of(key.Image, key.Architecture == "amd64" ? PullObstacle.None : PullObstacle.PlatformNotHeld)),
            SandboxImage: null)));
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
