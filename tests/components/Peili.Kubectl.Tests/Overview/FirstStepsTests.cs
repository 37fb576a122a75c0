using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Overview;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Overview;

/// <summary>The advice of the status fits the installation, and calls nothing well or off that is not.</summary>
public sealed class FirstStepsTests
{
    private const string Denied = "pull access denied: no basic auth credentials";

    private static readonly DateTimeOffset s_now = DateTimeOffset.UnixEpoch.AddYears(50);
    private static readonly OperatorOverview s_operator = new(1, 1, "peili-operator-a", s_now.AddHours(-1), s_now, 15, []);
    private static readonly Dictionary<string, string> s_release = new() { ["meta.helm.sh/release-name"] = "peili" };

    [Fact]
    public void Under_Helm_the_values_create_the_RegistryMirror()
    {
        var advice = Find(s_operator with { IsFromHelm = true }, [], []).ShouldHaveSingleItem().Next;

        advice.ShouldContain("--set registryMirrors.default.mode=Mirror");
        advice.ShouldNotContain("kubectl apply");
    }

    [Theory]
    [InlineData(true, "imagePullSecrets in your Helm values")]
    [InlineData(false, "imagePullSecrets of the Deployment")]
    public void Operator_that_cannot_pull_gets_no_advice_to_read_its_log(bool isFromHelm, string advice)
    {
        var metadata = new ObjectMeta { Name = "peili-operator", Annotations = isFromHelm ? s_release : null };
        var @operator = new OperatorOverview(new Deployment { Metadata = metadata }, null, [Unpulled("peili-operator-a")]);

        var problem = Find(@operator, [Mirror("default")], []).ShouldHaveSingleItem();

        problem.What.ShouldMatch($"cannot pull.*peili-operator-a.*{Denied}");
        problem.Next.ShouldContain(advice);
    }

    [Theory]
    [InlineData(true, "registryMirrors.default.agent.imagePullSecrets in your Helm values")]
    [InlineData(false, "spec.agent.imagePullSecrets")]
    public void Agent_that_cannot_pull_is_named(bool isFromHelm, string advice)
    {
        var mirror = Mirror("default");
        mirror = mirror with { Metadata = mirror.Metadata with { Annotations = isFromHelm ? s_release : null } };

        var problem = Find(s_operator, [mirror], [Node("default", "NotStarted")], Unpulled("agent-a")).ShouldHaveSingleItem();

        problem.What.ShouldMatch($"agent-a cannot pull.*{Denied}");
        problem.Next.ShouldContain(advice);
    }

    [Theory]
    [InlineData(MirrorMode.Inspect, "The agents only report")]
    [InlineData(MirrorMode.Mirror, "RegistryMirror default has the mode Inspect, but these mirror: gpu.")]
    public void Agents_only_report_if_no_pool_mirrors(MirrorMode otherMode, string text)
    {
        RegistryMirror[] mirrors = [Mirror("default", MirrorMode.Inspect), Mirror("gpu", otherMode)];

        Find(s_operator, mirrors, [Node("default", "HostsNotWritten")]).ShouldHaveSingleItem().What.ShouldStartWith(text);
    }

    [Fact]
    public void Nodes_that_need_configuration_hide_no_wrong_setting()
    {
        var message = $"containerd needs configuration on a. {RemedyHint.Text} No image matches dokcer.io.";
        var degraded = new Condition { Type = "Degraded", Status = "True", Reason = "NeedsConfiguration", Message = message };
        var mirror = Mirror("default") with { Status = new RegistryMirrorStatus { Conditions = [degraded] } };

        Find(s_operator, [mirror], []).ShouldHaveSingleItem().What.ShouldBe("RegistryMirror default: No image matches dokcer.io.");
    }

    [Fact]
    public void Node_that_mirrors_but_breaks_at_its_boot_is_wrong()
    {
        var node = Node("default", "Mirroring");
        var harmful = new NodeFinding { Reason = "NodeConfigHarmful", Severity = FindingSeverity.Information, Remedy = "Delete it." };
        var ready = new Condition { Type = "Ready", Status = "True", Reason = "Mirroring" };
        node = node with { Status = node.Status! with { Conditions = [ready], Findings = [harmful] } };

        var problem = Find(s_operator, [Mirror("default")], [node]).ShouldHaveSingleItem();

        (problem.IsWrong, problem.Next).ShouldBe((true, "Delete it."));
    }

    private static IReadOnlyList<Problem> Find(
        OperatorOverview @operator, RegistryMirror[] mirrors, NodeMirrorStatus[] nodes, params Pod[] pods) =>
        ProblemFinder.Find("peili-system", @operator, [], mirrors, [], nodes, s_now, pods);

    private static RegistryMirror Mirror(string name, MirrorMode mode = MirrorMode.Mirror) => new()
    {
        Metadata = new ObjectMeta { Name = name },
        Spec = new RegistryMirrorSpec { Mode = mode },
        Status = new RegistryMirrorStatus { Conditions = [new Condition { Type = "Ready", Status = "True", Reason = "RolledOut" }] },
    };

    private static NodeMirrorStatus Node(string mirror, string reason) => new()
    {
        Metadata = new ObjectMeta { Name = "a", CreationTimestamp = s_now.AddDays(-1) },
        Status = new NodeMirrorStatusStatus
        {
            Mirror = mirror,
            Conditions = [new Condition { Type = "Ready", Status = "False", Reason = reason }],
        },
    };

    private static Pod Unpulled(string name)
    {
        var state = new ContainerState { Waiting = new ContainerWaiting { Reason = "ErrImagePull", Message = Denied } };
        return new Pod
        {
            Metadata = new ObjectMeta { Name = name, CreationTimestamp = s_now },
            Spec = new PodSpec { NodeName = "a" },
            Status = new PodStatus { ContainerStatuses = [new ContainerStatus { State = state }] },
        };
    }
}
