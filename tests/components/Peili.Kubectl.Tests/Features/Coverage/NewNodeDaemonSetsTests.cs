using System.Text.Json;
using Peili.AgentApi.Reports.Coverage;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubectl.Features.Coverage;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Features.Coverage;

public sealed class NewNodeDaemonSetsTests
{
    private static readonly Workload s_network = new("kube-system", "DaemonSet", "network", Placement.Anywhere, [new("main", "net:1")]);

    private static readonly Node[] s_nodes =
    [
        NodeOf("plain"),
        NodeOf("arm", architecture: "arm64"),
        NodeOf("k3s", flavor: "k3s"),
        NodeOf("gpu", taint: "gpu"),
        NodeOf("starting", taint: Node.StartupTaint),
        NodeOf("leaving", taint: "karpenter.sh/disrupted"),
        NodeOf("control-plane"),
    ];

    [Theory]
    [InlineData(true, "{}")]
    [InlineData(true, """{"nodeSelector": {"node-role.kubernetes.io/starting": ""}}""")]
    [InlineData(true, """{"nodeSelector": {"node-role.kubernetes.io/leaving": ""}}""")]
    [InlineData(true, """{"nodeSelector": {"node-role.kubernetes.io/gpu": ""}, "tolerations": [{"key": "gpu"}]}""")]
    [InlineData(false, """{"nodeSelector": {"node-role.kubernetes.io/gpu": ""}}""")]
    [InlineData(false, """{"nodeSelector": {"node-role.kubernetes.io/arm": ""}}""")]
    [InlineData(false, """{"nodeSelector": {"node-role.kubernetes.io/k3s": ""}}""")]
    [InlineData(false, """{"nodeSelector": {"node-role.kubernetes.io/control-plane": ""}}""")]
    [InlineData(false, """{"nodeSelector": {"kubernetes.io/os": "windows"}}""")]
    [InlineData(false, """{"nodeSelector": {"kubernetes.io/hostname": "plain"}}""")]
    [InlineData(false, """{"nodeName": "plain"}""")]
    public void Only_a_DaemonSet_that_would_run_on_a_new_worker_counts(bool counts, string spec)
    {
        var placement = JsonSerializer.Deserialize(spec, WorkloadJson.Default.Placement)!;

        var finding = Judge(new(s_network with { Placement = placement }), PullObstacle.NoHolder);

        finding.Verdict.ShouldBe(counts ? CoverageVerdict.Incomplete : CoverageVerdict.Safe);
    }

    [Theory]
    [InlineData("In", "Safe")]
    [InlineData("NotIn", "Incomplete")]
    public void A_new_node_has_none_of_the_names_in_an_affinity(string comparison, string verdict)
    {
        var names = new Affinity.Requirement("metadata.name", comparison, [.. s_nodes.Select(node => node.Name)]);
        var selector = new Affinity.Selector([new Affinity.Term(MatchExpressions: null, [names])]);
        var placement = Placement.Anywhere with { Affinity = new Affinity(new Affinity.NodeRules(selector)) };

        Judge(new(s_network with { Placement = placement }), PullObstacle.NoHolder).Verdict.ToString().ShouldBe(verdict);
    }

    [Fact]
    public void The_worst_image_is_explained_and_the_others_are_named()
    {
        ImageUse[] images = [new("init", "wire:1"), new("main", "net:1", "Never")];

        var finding = Judge(new(s_network with { Images = images }), PullObstacle.NoHolder);

        finding.Verdict.ShouldBe(CoverageVerdict.RefusedByPolicy);
        finding.Reason.ShouldNotBeNull().ShouldMatch("kube-system/network needs net:1: .*Never.* also lack wire:1");
    }

    [Theory]
    [InlineData(true, "Safe")]
    [InlineData(false, "Unknown")]
    public void The_template_counts_unless_a_real_pod_may_be_refused_too(bool isOnlyDryRunRefused, string verdict)
    {
        var template = s_network with { Evidence = PodEvidence.Template, IsOnlyDryRunRefused = isOnlyDryRunRefused };

        Judge(new(template), PullObstacle.None).Verdict.ToString().ShouldBe(verdict);
    }

    [Theory]
    [InlineData(true, "Credentials", "Safe")]
    [InlineData(false, "Credentials", "Unknown")]
    [InlineData(true, "None", "RefusedByPolicy")]
    public void A_pull_secret_is_assumed_to_work_if_pods_are_forbidden(bool arePodsForbidden, string grant, string verdict)
    {
        var set = new CriticalDaemonSet(s_network with { PullSecrets = ["login"] }, arePodsForbidden);

        Judge(set, PullObstacle.None, Enum.Parse<ImageGrant>(grant)).Verdict.ToString().ShouldBe(verdict);
    }

    private static CoverageFinding Judge(CriticalDaemonSet set, PullObstacle obstacle, ImageGrant? grant = null)
    {
        var agentSet = new AgentSet("default", "kubeadm");
        var group = new NodeGroup("linux", "amd64", agentSet, null, s_nodes[..1]) { Health = AgentHealth.Unconfirmed };
        var sets = new NewNodeDaemonSets(group, s_nodes, [set]);
        var answers = sets.ListQuestions()
            .ToDictionary(question => question, question => ImageCopies.Of(question.Image, obstacle) with { Grant = grant });
        return sets.Judge(new AgentSetAnswer(answers, SandboxImage: null));
    }

    private static Node NodeOf(string name, string architecture = "amd64", string flavor = "kubeadm", string? taint = null) => new()
    {
        Metadata = new ObjectMeta
        {
            Name = name,
            Labels = new Dictionary<string, string>
            {
                [Node.MirrorLabel] = "default",
                [Node.FlavorLabel] = flavor,
                ["kubernetes.io/hostname"] = name,
                [$"node-role.kubernetes.io/{name}"] = "",
            },
        },
        Spec = new NodeSpec { Taints = taint is null ? [] : [new Taint { Key = taint, Effect = "NoSchedule" }] },
        Status = new NodeStatus { NodeInfo = new NodeSystemInfo { Architecture = architecture } },
    };
}
