using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Mirror.Nodes;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Tests.Rules;

/// <summary>The plan in the resources' status, from findings in another order.</summary>
public sealed class NodePlanTests
{
    private const string Steps = "1. Mend LegacyMirrors.\n    paste\n2. Mend ConfigPathUnset.\n    paste";

    private static readonly Flavor s_flavor = FlavorCatalog.BuiltIn.Get("kubeadm");
    private static readonly Node s_node = new() { Metadata = new ObjectMeta { Name = "a" } };

    [Fact]
    public void The_node_and_its_flavor_have_all_steps_with_the_obstacle_first()
    {
        var status = StatusOf(Verdict.NeedsConfiguration, Finding.ConfigPathUnset, Finding.LegacyMirrors);

        status.Findings[0].Reason.ShouldBe("LegacyMirrors");
        ConditionOf(status).Message.ShouldBe($"LegacyMirrors is seen (/file:1). ConfigPathUnset is seen (/file:1).\n{Steps}");
        FlavorOf(status).Remedy.ShouldBe(Steps);
    }

    [Fact]
    public void A_flavor_shows_no_step_that_would_harm_one_of_its_nodes()
    {
        var plain = StatusOf(Verdict.NeedsConfiguration, Finding.ConfigPathUnset);

        var flavor = FlavorOf(plain, plain, StatusOf(Verdict.NeedsConfiguration, Finding.ConfigPathUnset, Finding.LegacyMirrors));

        flavor.Reason.ShouldBe("ConfigPathUnset");
        flavor.Remedy.ShouldContain("LegacyMirrors");
        flavor.Remedy.ShouldNotContain("Mend");
    }

    [Theory]
    [InlineData(Finding.ConfigurationNotVisible, "False")]
    [InlineData(Finding.ContainerdUnreachable, "Unknown")]
    public void A_node_without_a_verdict_shows_its_step_and_fails_if_waiting_does_not_help(Finding finding, string expected)
    {
        var condition = ConditionOf(StatusOf(Verdict.Unknown, finding));

        condition.Status.ShouldBe(expected);
        condition.Message.ShouldContain($"Mend {finding}.");
    }

    private static Condition ConditionOf(NodeMirrorStatusStatus status) =>
        status.Conditions.Single(condition => condition.Type == NodeConditions.ContainerdCompatible);

    private static FlavorStatus FlavorOf(params NodeMirrorStatusStatus?[] nodes)
    {
        var mirror = new RegistryMirror { Metadata = new ObjectMeta { Name = "default" } };
        var seen = new MirrorObservation(
            mirror, [], [], [.. nodes.Select(status => (s_node, s_flavor, status))], [], [], 1, [], [], null, "peili-system", "privileged");
        return MirrorStatusReport.Of(seen, DateTimeOffset.UnixEpoch).Flavors.ShouldHaveSingleItem();
    }

    private static NodeMirrorStatusStatus StatusOf(Verdict verdict, params Finding[] findings)
    {
        var reply = new StatusReply { Check = new() { Verdict = verdict.ToString() } };
        reply.Check.Findings.AddRange(findings.Select(finding => new CheckFinding
        {
            Reason = finding.ToString(),
            Severity = "Error",
            Message = $"{finding} is seen",
            Evidence = "/file:1",
            Remedy = $"Mend {finding}.",
            Snippet = "paste\n",
        }));
        return NodeStatusReport.Of(NodeConditionsTests.Seen(new AgentReport { Reply = reply }), null, DateTimeOffset.UnixEpoch);
    }
}
