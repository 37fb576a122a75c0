using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Features.Install;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Features.Install;

public sealed class RolloutTests
{
    [Theory]
    [InlineData("PeersReachable", "a b", "a: Open the port.")]
    [InlineData("PeersReachable", "a", null)]
    [InlineData("PeersReachable", "a down", null)]
    [InlineData("AgentReachable", "a", "a: Open the port.")]
    [InlineData("AgentReachable", "b", null)]
    [InlineData("Ready", "a b", null)]
    public void Network_is_blamed_only_when_both_ends_run(string failedCondition, string running, string? expected)
    {
        var condition = new Condition { Type = failedCondition, Status = "False", Reason = "Any", Message = "Open the port." };
        var node = new NodeMirrorStatus { Metadata = new ObjectMeta { Name = "a" }, Status = new() { Conditions = [condition] } };
        var pods = running.Split(' ').Select(name => new Pod
        {
            Spec = new() { NodeName = name },
            Status = new() { ContainerStatuses = [new() { State = new() }] },
        });

        var rollout = new Rollout([], [node], [.. pods], new HashSet<string>(StringComparer.Ordinal) { "down" });

        rollout.FindIsolatedAgent().ShouldBe(expected);
    }
}
