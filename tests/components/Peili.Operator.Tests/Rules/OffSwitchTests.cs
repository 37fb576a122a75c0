using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Tests.Rules;

public sealed class OffSwitchTests
{
    [Theory]
    [InlineData(MirrorMode.Inspect, true, "serve", "100%")]
    [InlineData(MirrorMode.Inspect, true, "serve --inspect", "10%")]
    [InlineData(MirrorMode.Mirror, true, "serve", "10%")]
    [InlineData(MirrorMode.Mirror, true, "serve --inspect", "10%")]
    [InlineData(MirrorMode.Inspect, false, "serve", "10%")]
    [InlineData(MirrorMode.Inspect, true, "serve --no-upstream", "10%")]
    public void Only_the_change_to_Inspect_with_a_fallback_replaces_all_agents_at_once(
        MirrorMode mode, bool hasFallback, string runningArguments, string expected)
    {
        var rendered = JsonNode.Parse("""{"spec": {"updateStrategy": {"rollingUpdate": {"maxUnavailable": "10%"}}}}""")!.AsObject();
        var pod = new Pod { Spec = new PodSpec { Containers = [new Container { Args = runningArguments.Split(' ') }] } };

        OffSwitch.Apply(rendered, new RegistryMirrorSpec { Mode = mode, UpstreamFallback = hasFallback }, [AgentFlags.DropOthers(pod)]);

        ((string?)rendered["spec"]!["updateStrategy"]!["rollingUpdate"]!["maxUnavailable"]).ShouldBe(expected);
    }
}
