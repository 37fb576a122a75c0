using System.Text.Json;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Overview;

namespace Peili.Kubectl.Tests.Overview;

public sealed class PlaceholderImagesTests
{
    [Theory]
    [InlineData("peili.dev/peili-operator:1", "IfNotPresent", "reg.test/peili-agent:1", "peili.dev/peili-operator:1")]
    [InlineData("reg.test/peili-operator:1", "IfNotPresent", "peili.dev/peili-agent:1", "peili.dev/peili-agent:1")]
    [InlineData("peili.dev/peili-operator:1", "Never", "reg.test/peili-agent:1", null)]
    [InlineData("reg.test/peili.dev/peili-operator:1", "Always", "peili.dev.test/peili-agent:1", null)]
    public void The_operators_template_counts_with_its_default_agent(string image, string policy, string agent, string? named)
    {
        var deployment = JsonSerializer.Deserialize(
            $$"""
            {"spec": {"template": {"spec": {"containers": [
              {"image": "{{image}}", "imagePullPolicy": "{{policy}}", "env": [{"name": "PEILI_AGENT_IMAGE", "value": "{{agent}}"}]}
            ] } } } }
            """,
            PluginJson.Default.Deployment);

        var problems = PlaceholderImages.Find(deployment, [], []).ToList();

        problems.Select(problem => problem.What.Split(": ")[^1]).ShouldBe(named is null ? [] : [$"{named}."]);
        problems.ShouldAllBe(problem => !problem.IsWrong);
    }

    [Fact]
    public void Pods_and_RegistryMirrors_count_without_the_right_to_read_the_Deployment()
    {
        var pod = new Pod { Spec = new PodSpec { Containers = [new Container { Image = "peili.dev/peili-agent:1" }] } };
        var mirror = new RegistryMirror { Status = new RegistryMirrorStatus { AgentImage = "peili.dev/peili-agent:2" } };

        PlaceholderImages.Find(null, [pod], [mirror]).ShouldHaveSingleItem().What
            .ShouldEndWith("peili.dev/peili-agent:1, peili.dev/peili-agent:2.");
    }
}
