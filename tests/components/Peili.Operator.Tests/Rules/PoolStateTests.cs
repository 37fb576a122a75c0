using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Tests.Rules;

/// <summary>The ordinary states of a pool raise no alarm, and hide none.</summary>
public sealed class PoolStateTests
{
    private const string PortsInUse = "0/3 nodes are available: 1 node(s) didn't have free ports for the requested pod ports.";

    private static readonly DateTimeOffset s_now = DateTimeOffset.UnixEpoch.AddYears(50);

    [Theory]
    [InlineData(PortsInUse, 80, false, "AsExpected")]
    [InlineData(PortsInUse, 100, false, "RolloutStopped")]
    [InlineData(PortsInUse, 100, true, "AsExpected")]
    [InlineData("0/3 nodes are available: 1 Insufficient cpu.", 1, false, "RolloutStopped")]
    public void New_agent_may_wait_for_the_ports_of_the_former_one(string message, int ageSeconds, bool isOff, string reason)
    {
        var name = new Affinity.Requirement("metadata.name", "In", ["b"]);
        var rejected = new PodCondition { Type = "PodScheduled", Status = "False", Reason = "Unschedulable", Message = message };
        var pending = new Pod
        {
            Metadata = new() { Name = "agent-b", CreationTimestamp = s_now.AddSeconds(-ageSeconds) },
            Spec = new() { Affinity = new(new(new([new(null, [name])]))) },
            Status = new() { Conditions = [rejected] },
        };

        var degraded = ConditionOf(Observe(isOff, updated: 2, available: 1, PodOn("a", "2", isReady: true), pending), "Degraded");

        degraded.Reason.ShouldBe(reason);
        degraded.Message.ShouldBe(reason == "AsExpected" ? "No problems." : $"Agents do not become ready on b: Unschedulable: {message}");
    }

    [Theory]
    [InlineData("2", true, "2", "RolledOut")]
    [InlineData("2", true, "1", "RolledOut")]
    [InlineData("1", true, "2", "RollingOut")]
    [InlineData("2", false, "2", "RollingOut")]
    public void Node_that_is_off_is_not_a_rollout(string revisionOfA, bool isAReady, string revisionOfOff, string reason)
    {
        var updated = new[] { revisionOfA, revisionOfOff }.Count(revision => revision == "2");
        Pod[] pods = [PodOn("a", revisionOfA, isAReady), PodOn("b", revisionOfOff, isReady: false)];

        ConditionOf(Observe(isBOff: true, updated, available: isAReady ? 1 : 0, pods), "Progressing").Reason.ShouldBe(reason);
    }

    [Fact]
    public void Empty_pool_need_not_know_the_digest_for_new_nodes()
    {
        var spec = new RegistryMirrorSpec { Bootstrap = new() { Address = "bootstrap.test" } };
        var seen = new MirrorObservation(new() { Spec = spec }, [], [], [], [], [], 0, [], [], null, "peili-system", "privileged")
        {
            AgentImage = "registry.test/agent:1",
            Bootstrap = new BootstrapStatus(),
        };

        ConditionOf(seen, "Degraded").Reason.ShouldBe("AsExpected");
    }

    private static Pod PodOn(string node, string revision, bool isReady) => new()
    {
        Metadata = new() { Name = $"agent-{node}", Labels = new Dictionary<string, string> { ["pod-template-generation"] = revision } },
        Spec = new() { NodeName = node },
        Status = new() { Conditions = [new() { Type = "Ready", Status = isReady ? "True" : "False" }] },
    };

    /// <summary>Observes the nodes a and b, and their DaemonSet, whose latest revision is 2.</summary>
    private static MirrorObservation Observe(bool isBOff, int updated, int available, params Pod[] pods)
    {
        var flavor = FlavorCatalog.BuiltIn.Get("kubeadm");
        var labels = new Dictionary<string, string> { [Node.FlavorLabel] = flavor.Name };
        var annotations = new Dictionary<string, string> { ["deprecated.daemonset.template.generation"] = "2" };
        var set = new DaemonSet
        {
            Metadata = new() { Name = "peili-gpu-kubeadm", Generation = 2, Labels = labels, Annotations = annotations },
            Status = new()
            {
                ObservedGeneration = 2,
                DesiredNumberScheduled = 2,
                UpdatedNumberScheduled = updated,
                NumberAvailable = available,
            },
        };
        var a = new Node { Metadata = new() { Name = "a", Labels = labels } };
        var b = new Node
        {
            Metadata = new() { Name = "b", Labels = labels },
            Spec = new() { Taints = isBOff ? [new Taint { Key = "node.kubernetes.io/unreachable" }] : [] },
        };
        return new(new RegistryMirror(), [], [], [(a, flavor, null), (b, flavor, null)], [], [set], 1, pods, [], null, "peili-system", "");
    }

    private static Condition ConditionOf(MirrorObservation seen, string type) =>
        MirrorConditions.Of(seen, s_now).Single(condition => condition.Type == type);
}
