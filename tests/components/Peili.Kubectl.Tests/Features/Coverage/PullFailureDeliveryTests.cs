using Peili.AgentApi.Reports.Coverage;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubectl.Features.Coverage;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Features.Coverage;

/// <summary>New nodes of an installation from a registry, with <c>imageDelivery: OnPullFailure</c>.</summary>
public sealed class PullFailureDeliveryTests
{
    /// <summary>The agent's image after a webhook has renamed it.</summary>
    private const string Image = "proxy.test/peili-agent:new";

    private static readonly ImageUse s_agent = new("agent", Image);

    private static readonly Node[] s_nodes =
    [
        NodeOf("a", "amd64"),
        NodeOf("b", "amd64"),
        NodeOf("arm", "arm64"),
        NodeOf("outdated", "amd64"),
        NodeOf("down", "amd64", new Taint { Key = "node.kubernetes.io/unreachable", Effect = "NoExecute" }),
    ];

    [Theory]
    [InlineData("Safe", "None", "a", "b")]
    [InlineData("Safe", "NotPublic", "a", "b")]
    [InlineData("Safe", "TagNotResolved", "a", "b")]
    [InlineData("OneCopy", "None", "a", "down")]
    [InlineData("Incomplete", "None", "arm", "outdated", "down")]
    [InlineData("Incomplete", "None")]
    [InlineData("Incomplete", "MissingBlobs")]
    [InlineData("Unknown", "Unsure")]
    [InlineData("Unknown", "RegistryNotMirrored")]
    public void A_reachable_node_must_run_the_image_and_have_all_layers(string verdict, string obstacle, params string[] holders)
    {
        var copies = HeldBy(holders) with { Obstacle = Enum.Parse<PullObstacle>(obstacle) };

        Evaluate(copies, [s_agent]).Verdict.ToString().ShouldBe(verdict);
    }

    [Theory]
    [InlineData(Image, "Always")]
    [InlineData("sidecar:1", "IfNotPresent")]
    public void A_copy_does_not_help_a_pod_that_still_pulls(string image, string policy) =>
        Evaluate(HeldBy("a", "b"), [new ImageUse("init", image, policy), s_agent]).Reason.ShouldEndWith($"pod pull {image}");

    [Fact]
    public void The_sandbox_image_is_not_copied() =>
        Evaluate(HeldBy("a", "b"), [s_agent], needsSandbox: true).Reason.ShouldEndWith("not the sandbox image");

    [Fact]
    public void The_copy_counts_if_the_bootstrap_address_serves_nothing() =>
        Evaluate(HeldBy("a", "b"), [s_agent], address: "peers.test").Verdict.ShouldBe(CoverageVerdict.Safe);

    private static ImageCopies HeldBy(params string[] nodes) =>
        ImageCopies.Of(Image, PullObstacle.None) with { Copies = [.. nodes.Select(node => new ImageCopy(node, ""))] };

    private static NewNodeCoverage Evaluate(ImageCopies copies, ImageUse[] agentImages, bool needsSandbox = false, string address = "")
    {
        var mirror = new RegistryMirror
        {
            Metadata = new ObjectMeta { Name = "default" },
            Spec = new() { Agent = new() { ImageDelivery = ImageDeliveryMode.OnPullFailure }, Bootstrap = new() { Address = address } },
            Status = new RegistryMirrorStatus { AgentImage = "registry.test/peili-agent:new" },
        };
        var group = new NodeGroup("linux", "amd64", new AgentSet("default", "kubeadm"), null, []);
        var plan = new NewNodePlan(group, mirror, agentImages, needsSandbox)
        {
            Nodes = s_nodes,
            Agents = [.. s_nodes.Select(AgentOf)],
            DaemonSets = new NewNodeDaemonSets(group, s_nodes, []),
        };
        var answers = plan.ListQuestions().ToDictionary(question => question, question => copies with { Image = question.Image });
        return plan.Evaluate(new AgentSetAnswer(answers, SandboxImage: "pause:3"));
    }

    private static Pod AgentOf(Node node)
    {
        var image = node.Name == "outdated" ? "proxy.test/peili-agent:old" : Image;
        return new Pod { Spec = new() { NodeName = node.Name, Containers = [new() { Name = "agent", Image = image }] } };
    }

    private static Node NodeOf(string name, string architecture, params Taint[] taints) => new()
    {
        Metadata = new ObjectMeta { Name = name },
        Spec = new NodeSpec { Taints = taints },
        Status = new NodeStatus { NodeInfo = new NodeSystemInfo { Architecture = architecture } },
    };
}
