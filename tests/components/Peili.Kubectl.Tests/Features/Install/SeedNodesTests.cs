using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubectl.Features.Install;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Features.Install;

public sealed class SeedNodesTests
{
    [Fact]
    public void Nodes_that_admit_the_operator_come_first_and_those_that_cannot_run_Peili_are_left_out() => Choose(
        NodeOf("a-gpu", taint: "gpu"),
        NodeOf("b-starting", taint: "node.kubernetes.io/not-ready"),
        NodeOf("c-down", taint: "node.kubernetes.io/unreachable"),
        NodeOf("d-crio", runtime: "cri-o://1.30.0"),
        NodeOf("e-control", taint: "node-role.kubernetes.io/control-plane"),
        NodeOf("f-arm", architecture: "arm64", taint: "arm"),
        NodeOf("g-power", architecture: "ppc64le")).ShouldBe(["e-control b-starting a-gpu", "f-arm"]);

    [Fact]
    public void Upgrade_needs_no_images_for_an_architecture_without_agents() =>
        Choose(NodeOf("a", architecture: "arm64"), NodeOf("b"), NodeOf("c", mirror: "mine")).ShouldBe(["c b"]);

    [Fact]
    public void Cluster_without_a_place_for_the_operator_is_refused() =>
        Should.Throw<IOException>(() => Choose(NodeOf("a", taint: "gpu"))).Message.ShouldEndWith("(a: gpu). Add --tolerate gpu");

    [Fact]
    public void Node_without_routes_for_pods_admits_the_operator() =>
        Choose(NodeOf("a", taint: "node.kubernetes.io/network-unavailable")).ShouldBe(["a"]);

    private static string[] Choose(params Node[] nodes) =>
    [
        .. SeedNodes.Choose(nodes, Manifests.OperatorPodOf(Manifests.For("v1.34.1", "peili-system")), FlavorCatalog.BuiltIn)
            .Select(group => string.Join(' ', group.Select(node => node.Name))),
    ];

    private static Node NodeOf(
        string name, string architecture = "amd64", string runtime = "containerd://2.1.4", string? taint = null, string? mirror = null)
    {
        var labels = mirror is null ? null : new Dictionary<string, string> { [Node.MirrorLabel] = mirror };
        return new Node
        {
            Metadata = new ObjectMeta { Name = name, Labels = labels },
            Spec = new NodeSpec { Taints = taint is null ? [] : [new Taint { Key = taint, Effect = "NoSchedule" }] },
            Status = new NodeStatus { NodeInfo = new NodeSystemInfo { Architecture = architecture, ContainerRuntimeVersion = runtime } },
        };
    }
}
