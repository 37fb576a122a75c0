using Peili.AgentApi.Reports.Coverage;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubectl.Features.Coverage;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Features.Coverage;

/// <summary>New nodes of an installation without a registry.</summary>
public sealed class NewNodePlanTests
{
    private const string Image = OwnImages.Prefix + "peili-agent:new";

    private static readonly Node[] s_nodes =
    [
        NodeOf("a", "amd64", "new"),
        NodeOf("b", "amd64", "new"),
        NodeOf("arm", "arm64", "new"),
        NodeOf("outdated", "amd64", "old"),
        NodeOf("down", "amd64", "new", new Taint { Key = "node.kubernetes.io/unreachable", Effect = "NoExecute" }),
    ];

    [Theory]
    [InlineData("Safe", "a", "b")]
    [InlineData("OneCopy", "a", "down")]
    [InlineData("Incomplete", "arm", "outdated", "down")]
    [InlineData("Incomplete")]
    public void A_reachable_node_of_the_architecture_must_have_the_image(string verdict, params string[] holders) =>
        Evaluate(HeldBy(holders)).Verdict.ToString().ShouldBe(verdict);

    [Fact]
    public void The_labels_decide_if_the_image_is_not_mirrored() =>
        Evaluate(ImageCopies.Of(Image, PullObstacle.RegistryNotMirrored)).Verdict.ShouldBe(CoverageVerdict.Safe);

    [Theory]
    [InlineData("Always", false, "false", "admission")]
    [InlineData("Never", true, "false", "no leader")]
    [InlineData("Never", false, "true", "paused")]
    public void Copies_do_not_help_a_node_that_gets_no_agent(string pullPolicy, bool isOperatorDown, string paused, string reason)
    {
        var node = Evaluate(HeldBy("a", "b"), pullPolicy, isOperatorDown, paused);

        node.Verdict.ShouldBe(CoverageVerdict.NotMirrored);
        node.Reason.ShouldNotBeNull().ShouldContain(reason);
    }

    [Theory]
    [InlineData("talos")]
    [InlineData("talos" + Node.NoResolvConfSuffix)]
    public void A_Talos_node_also_needs_the_image_of_kubelet(string variant)
    {
        var node = Evaluate(HeldBy("a", "b"), variant: variant);

        node.Verdict.ShouldBe(CoverageVerdict.Unknown);
        node.Reason.ShouldNotBeNull().ShouldContain("kubelet's image");
        node.Remedy.ShouldNotBeNull().ShouldContain("image cache");
        Evaluate(HeldBy(), variant: variant).Verdict.ShouldBe(CoverageVerdict.Incomplete);
    }

    [Theory]
    [InlineData("talos", false)]
    [InlineData("kind", true)]
    public void Only_a_node_that_has_ctr_is_told_to_fetch_layers_with_it(string flavor, bool hasCtr)
    {
        var group = new NodeGroup("linux", "amd64", new AgentSet("default", flavor), null, []);

        var remedy = CoverageFinding.Of(ImageCopies.Of("redis:7", PullObstacle.MissingBlobs), "default", group).Remedy.ShouldNotBeNull();

        remedy.Contains("ctr --namespace", StringComparison.Ordinal).ShouldBe(hasCtr);
        remedy.Contains("talosctl", StringComparison.Ordinal).ShouldBe(!hasCtr);
    }

    private static ImageCopies HeldBy(params string[] nodes) => nodes.Length == 0
        ? ImageCopies.Of(Image, PullObstacle.NoHolder)
        : ImageCopies.Of(Image, PullObstacle.None) with { Digest = "sha256:1", Copies = [.. nodes.Select(one => new ImageCopy(one, ""))] };

    private static NewNodeCoverage Evaluate(
        ImageCopies copies, string pullPolicy = "Never", bool isOperatorDown = false, string paused = "false", string variant = "kubeadm")
    {
        var mirror = new RegistryMirror
        {
            Metadata = new ObjectMeta { Name = "default", Annotations = new Dictionary<string, string> { ["peili.dev/paused"] = paused } },
            Status = new RegistryMirrorStatus { AgentImage = Image },
        };
        var group = new NodeGroup("linux", "amd64", new AgentSet("default", variant), null, []);
        var plan = new NewNodePlan(group, mirror, [new ImageUse("agent", Image, pullPolicy)], needsSandbox: false)
        {
            Nodes = s_nodes,
            DaemonSets = new NewNodeDaemonSets(group, s_nodes, []),
            IsOperatorDown = isOperatorDown,
        };
        return plan.Evaluate(new AgentSetAnswer(plan.ListQuestions().ToDictionary(question => question, _ => copies), SandboxImage: null));
    }

    private static Node NodeOf(string name, string architecture, string tag, params Taint[] taints) => new()
    {
        Metadata = new ObjectMeta { Name = name, Labels = new Dictionary<string, string> { [OwnImages.NodeLabel] = tag } },
        Spec = new NodeSpec { Taints = taints },
        Status = new NodeStatus { NodeInfo = new NodeSystemInfo { Architecture = architecture } },
    };
}
