using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.Delivery;

namespace Peili.Operator.Tests.Features.Delivery;

public sealed class DeliveryPlanTests
{
    private const string UsualDigest = "sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
    private const string OddDigest = "sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";

    private const string Image = "registry.example/peili-agent:1";

    private static readonly AgentSpec s_onRequest = new() { ImageDelivery = ImageDeliveryMode.OnPullFailure };

    private static readonly OwnImages s_own = new(
        "new", new Dictionary<string, string> { ["peili-agent.amd64"] = "sha256:a", ["peili-operator.amd64"] = "sha256:b" });

    [Fact]
    public void Own_images_come_from_nodes_of_the_same_architecture_and_version()
    {
        Node[] nodes = [NodeOf("target", "old"), NodeOf("old", "old"), NodeOf("arm", "new", "arm64"), NodeOf("source", "new")];

        var plan = DeliveryPlan.For(nodes[0], new AgentSpec(), s_own, nodes, _ => null).ShouldNotBeNull();

        plan.Sources.Select(node => node.Name).ShouldBe(["source"]);
        plan.Images.ShouldBe(
            [new("install.peili.invalid/peili-agent:new", "sha256:a"), new("install.peili.invalid/peili-operator:new", "sha256:b")]);
    }

    [Fact]
    public void Labelled_node_gets_the_images_again_only_if_its_agent_lacks_them()
    {
        var node = NodeOf("target", "new");
        var image = s_own.NameOf(OwnImages.Agent);

        DeliveryPlan.For(node, s_onRequest, s_own, [node], _ => PodOf(image, "sha256:c")).ShouldBeNull();
        DeliveryPlan.For(node, new AgentSpec(), s_own, [node], _ => PodOf(image, id: null)).ShouldNotBeNull();
    }

    [Fact]
    public void Image_of_a_registry_is_copied_on_request_in_the_version_that_most_agents_run()
    {
        var pods = new Dictionary<string, Pod>
        {
            ["target"] = PodOf(Image, id: null),
            ["odd"] = PodOf(Image, "registry.example/peili-agent@" + OddDigest),
            ["one"] = PodOf(Image, "registry.example/peili-agent@" + UsualDigest),
            ["two"] = PodOf(Image, "registry.example/peili-agent@" + UsualDigest),
            ["other"] = PodOf("registry.example/peili-agent:0", "registry.example/peili-agent@" + UsualDigest),
        };
        Node[] nodes = [.. pods.Keys.Select(name => NodeOf(name, tag: ""))];

        DeliveryPlan.For(nodes[0], new AgentSpec(), own: null, nodes, pods.GetValueOrDefault).ShouldBeNull();
        var plan = DeliveryPlan.For(nodes[0], s_onRequest, own: null, nodes, pods.GetValueOrDefault).ShouldNotBeNull();

        plan.Images.ShouldBe([new(Image, UsualDigest)]);
        plan.Sources.Select(node => node.Name).ShouldBe(["one", "two"]);
    }

    [Theory]
    [InlineData("agent", "docker.io/library/agent:latest")]
    [InlineData("agent:1", "docker.io/library/agent:1")]
    [InlineData("team/agent:1", "docker.io/team/agent:1")]
    [InlineData("index.docker.io/team/agent:1", "docker.io/team/agent:1")]
    [InlineData("localhost/agent", "localhost/agent:latest")]
    [InlineData("host:5000/agent:1@" + UsualDigest, "host:5000/agent@" + UsualDigest)]
    [InlineData("host:5000/agent@" + UsualDigest, "host:5000/agent@" + UsualDigest)]
    public void References_are_spelled_as_containerd_stores_them(string reference, string name)
    {
        var plan = DeliveryPlan.For(NodeOf("target", tag: ""), s_onRequest, own: null, [], _ => PodOf(reference, id: null));

        plan.ShouldNotBeNull().Images[0].Name.ShouldBe(name);
    }

    private static Node NodeOf(string name, string tag, string architecture = "amd64") => new()
    {
        Metadata = new ObjectMeta { Name = name, Labels = new Dictionary<string, string> { [OwnImages.NodeLabel] = tag } },
        Status = new NodeStatus { NodeInfo = new NodeSystemInfo { Architecture = architecture } },
    };

    /// <summary>Without an ID the pod waits for its image.</summary>
    private static Pod PodOf(string image, string? id)
    {
        var state = new ContainerState { Waiting = id is null ? new ContainerWaiting { Reason = "ErrImagePull" } : null };
        return new Pod
        {
            Spec = new PodSpec { Containers = [new Container { Image = image }] },
            Status = new PodStatus { ContainerStatuses = [new ContainerStatus { ImageID = id, State = state }] },
        };
    }
}
