using System.Text.Json.Nodes;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Tests.Features.Bootstrap;

/// <summary><c>spec.bootstrap</c> in the agents' pods and in the status.</summary>
public sealed class BootstrapTests
{
    private static readonly FlavorCatalog s_flavors = FlavorCatalog.BuiltIn;
    private static readonly string s_digest = $"sha256:{new string('a', 64)}";
    private static readonly string s_agent = $"registry.test/peili-agent:1@{s_digest}";
    private static readonly RegistryMirrorSpec s_on = new()
    {
        Bootstrap = new BootstrapSpec { Address = "lb.test", SandboxImage = $"docker.io/pause:3@{s_digest}" },
    };

    public static TheoryData<string> Obstacles => ["a digest", "spec.registries", "spec.filters", "spec.mode"];

    [Fact]
    public void Without_an_address_the_pod_is_as_before() =>
        Container(s_on with { Bootstrap = s_on.Bootstrap with { Address = "", Rate = "1M" } }, s_agent).ToJsonString()
            .ShouldNotContain("bootstrap");

    [Fact]
    public void The_agent_gets_both_images_and_what_differs_from_the_defaults()
    {
        string[] images =
            [$"--bootstrap-image=registry.test/peili-agent@{s_digest}", $"--bootstrap-image=docker.io/library/pause@{s_digest}"];
        var changed = Container(s_on with { Bootstrap = s_on.Bootstrap with { Port = 5000, Rate = "10M" } }, s_agent);

        Arguments(Container(s_on, s_agent)).ShouldBe(images);
        Arguments(changed).ShouldBe([.. images, "--bootstrap-address=[::]:5000", "--bootstrap-rate=10M"]);
        ((int)changed["ports"]!.AsArray().Single(port => (string?)port!["name"] == "bootstrap")!["hostPort"]!).ShouldBe(5000);
        DegradedOf(s_on, s_agent).Status.ShouldBe("False");
    }

    [Theory]
    [MemberData(nameof(Obstacles))]
    public void An_obstacle_is_reported_and_the_agents_run_without_the_listener(string remedy)
    {
        var (spec, image) = remedy switch
        {
            "a digest" => (s_on, "registry.test/peili-agent:1"),
            "spec.registries" => (s_on with { Registries = ["registry.test"] }, s_agent),
            "spec.filters" => (s_on with { Filters = ["peili-agent"] }, s_agent),
            _ => (s_on with { Mode = MirrorMode.Inspect }, s_agent),
        };

        var degraded = DegradedOf(spec, image);

        (degraded.Status, degraded.Reason).ShouldBe(("True", "BootstrapUnavailable"));
        degraded.Message.ShouldContain(remedy);
        Container(spec, image).ToJsonString().ShouldNotContain("bootstrap");
    }

    [Theory]
    [InlineData("registry.test/agent:1", "registry.test/agent", "registry.test/agent")]
    [InlineData("cache.test/agent:1", "cache.test/agent", "cache.test/agent")]
    [InlineData("team/agent:1", "docker.io/team/agent", "docker.io/team/agent")]
    [InlineData("registry.test/agent:1", "docker.io/library/import-2026-01-01", null)]
    public void The_agents_digest_is_that_of_a_pod_under_its_admitted_name(string admitted, string pulled, string? served)
    {
        const string Requested = "registry.test/agent:1";
        var pod = new Pod
        {
            Metadata = new ObjectMeta { Annotations = new Dictionary<string, string> { [BootstrapDiscovery.RequestedImage] = Requested } },
            Spec = new PodSpec { Containers = [new Container { Name = "agent", Image = admitted }] },
            Status = new PodStatus { ContainerStatuses = [new ContainerStatus { Name = "agent", ImageID = $"{pulled}@{s_digest}" }] },
        };

        var found = BootstrapDiscovery.Of(MirrorOf(s_on), Requested, [pod], [])!;

        var container = Container(s_on, Requested, found);
        ((string?)container["image"]).ShouldBe(served is null ? Requested : $"{Requested}@{s_digest}");
        Arguments(container).FirstOrDefault().ShouldBe(served is null ? null : $"--bootstrap-image={served}@{s_digest}");

        // The digest outlasts the pods, but not an upgrade.
        var later = MirrorOf(s_on) with { Status = new RegistryMirrorStatus { AgentImage = Requested, Bootstrap = found } };
        BootstrapDiscovery.Of(later, Requested, [], [])!.AgentImage.ShouldBe(found.AgentImage);
        BootstrapDiscovery.Of(later, "registry.test/agent:2", [pod], [])!.AgentImage.ShouldBe("");
    }

    [Fact]
    public void The_sandbox_image_is_that_of_most_nodes_and_stays()
    {
        var mirror = MirrorOf(s_on with { Bootstrap = new BootstrapSpec { Address = "lb.test" } });

        var found = Find(mirror, "localhost/pause", "localhost/pause", "localhost/pause", "a.test/pause", "b.test/pause", "b.test/pause");

        found.SandboxImage.ShouldBe($"b.test/pause@{s_digest}");
        Find(mirror with { Status = new RegistryMirrorStatus { Bootstrap = found } }, "a.test/pause").ShouldBe(found);

        static BootstrapStatus Find(RegistryMirror mirror, params string[] images) => BootstrapDiscovery.Of(
            mirror, s_agent, [], [.. images.Select(image => (new Node(), new StatusReply { SandboxImage = $"{image}@{s_digest}" }))])!;
    }

    [Theory]
    [InlineData(true, "", "False")]
    [InlineData(false, "", "False")]
    [InlineData(false, "answered 401", "True")]
    public void Missing_layers_are_reported_once_every_agent_has_given_up(bool isComplete, string error, string degraded)
    {
        var spec = s_on with { Bootstrap = new BootstrapSpec { Address = "lb.test" } };

        var found = BootstrapDiscovery.Of(MirrorOf(spec), s_agent, [], [ReplyOf(false, "answered 401"), ReplyOf(isComplete, error)])!;

        found.Complete.ShouldBe(isComplete);
        DegradedOf(spec, s_agent, found).Status.ShouldBe(degraded);

        static (Node, StatusReply) ReplyOf(bool isComplete, string error) => (new Node(), new StatusReply
        {
            BootstrapImages = { new BootstrapImage { Image = $"{BootstrapImages.ParsePinned(s_agent)}", Complete = isComplete, Error = error } },
        });
    }

    [Theory]
    [InlineData("talos", false)]
    [InlineData("kubeadm", true)]
    public void Missing_layers_are_fetched_with_ctr_only_if_a_node_has_it(string secondFlavor, bool hasCtr)
    {
        var spec = s_on with { Bootstrap = new BootstrapSpec { Address = "lb.test" } };
        var image = new BootstrapImage { Image = $"{BootstrapImages.ParsePinned(s_agent)}", Error = "answered 401" };
        var lacking = new StatusReply { BootstrapImages = { image } };

        var found = BootstrapDiscovery.Of(MirrorOf(spec), s_agent, [], [(NodeOf("talos"), lacking), (NodeOf(secondFlavor), lacking)])!;

        found.Message.ShouldContain(hasCtr ? "ctr --namespace" : "Talos has no command");

        static Node NodeOf(string flavor) =>
            new() { Metadata = new() { Labels = new Dictionary<string, string> { [Node.FlavorLabel] = flavor } } };
    }

    [Fact]
    public void An_agent_that_has_not_restarted_with_the_images_yet_may_have_their_layers()
    {
        var spec = s_on with { Bootstrap = new BootstrapSpec { Address = "lb.test" } };
        var image = new BootstrapImage { Image = $"{BootstrapImages.ParsePinned(s_agent)}", Error = "answered 401" };
        var lacking = new StatusReply { BootstrapImages = { image } };

        var found = BootstrapDiscovery.Of(MirrorOf(spec), s_agent, [], [(new Node(), lacking), (new Node(), new StatusReply())])!;

        (found.Complete, found.Message).ShouldBe((false, ""));
    }

    private static RegistryMirror MirrorOf(RegistryMirrorSpec spec) =>
        new() { Metadata = new ObjectMeta { Name = "default" }, Spec = spec };

    private static JsonNode Container(RegistryMirrorSpec spec, string image, BootstrapStatus? found = null) =>
        AgentDaemonSet.Render(MirrorOf(spec), s_flavors.Unknown, s_flavors.Unknown, image, "peili-system", null, found)
            ["spec"]!["template"]!["spec"]!["containers"]![0]!;

    private static IEnumerable<string> Arguments(JsonNode container) => container["args"]!.AsArray()
        .Select(argument => (string)argument!).Where(argument => argument.StartsWith("--bootstrap", StringComparison.Ordinal));

    private static Condition DegradedOf(RegistryMirrorSpec spec, string image, BootstrapStatus? found = null)
    {
        var seen = new MirrorObservation(MirrorOf(spec), [], [], [], [], [], 0, [], [], null, "peili-system", "privileged");
        var status = MirrorStatusReport.Of(seen with { AgentImage = image, Bootstrap = found }, DateTimeOffset.UnixEpoch);
        status.AgentImage.ShouldBe(image);
        return status.Conditions.Single(condition => condition.Type == MirrorConditions.Degraded);
    }
}
