using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Mirrors;

namespace Peili.Operator.Tests.Rules;

/// <summary><c>spec.bootstrap</c> in the agents' pods and in the status.</summary>
public sealed class BootstrapTests
{
    private static readonly FlavorCatalog s_flavors = FlavorCatalog.Load();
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

    private static RegistryMirror MirrorOf(RegistryMirrorSpec spec) =>
        new() { Metadata = new ObjectMeta { Name = "default" }, Spec = spec };

    private static JsonNode Container(RegistryMirrorSpec spec, string image) =>
        AgentDaemonSet.Render(MirrorOf(spec), s_flavors.Unknown, s_flavors.Unknown, image, "peili-system", null)
            ["spec"]!["template"]!["spec"]!["containers"]![0]!;

    private static IEnumerable<string> Arguments(JsonNode container) => container["args"]!.AsArray()
        .Select(argument => (string)argument!).Where(argument => argument.StartsWith("--bootstrap", StringComparison.Ordinal));

    private static Condition DegradedOf(RegistryMirrorSpec spec, string image)
    {
        var seen = new MirrorObservation(MirrorOf(spec), [], [], [], [], [], 0, [], [], null, "peili-system", "privileged");
        var status = MirrorStatusReport.Of(seen with { AgentImage = image }, DateTimeOffset.UnixEpoch);
        status.AgentImage.ShouldBe(image);
        return status.Conditions.Single(condition => condition.Type == MirrorConditions.Degraded);
    }
}
