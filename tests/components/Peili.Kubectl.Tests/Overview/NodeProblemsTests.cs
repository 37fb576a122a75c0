using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubectl.Status.Overview;
using Peili.Terminal;
using static Peili.Kubectl.Tests.Support.Statuses;

namespace Peili.Kubectl.Tests.Overview;

public sealed class NodeProblemsTests
{
    private static readonly OperatorOverview s_operator = new(1, 1, "leader", Now, Now, 15, []);

    [Theory]
    [InlineData("Unreachable", true)]
    [InlineData("NoPeers", true)]
    [InlineData("HostsNotWritten", false)]
    public void Rollout_is_shown_as_waiting_and_keeps_its_exit_status(string reason, bool isWrong)
    {
        var problems = Find(RollingMirror(), NodeOf("a", reason, "Check the firewall, or set spec.mode."));

        Print(problems).ShouldContain("waiting\n");
        Print(problems).ShouldNotMatch("firewall|set spec.mode|wrong\n");
        problems.Any(problem => problem.IsWrong).ShouldBe(isWrong);
    }

    [Theory]
    [InlineData(Verdict.NeedsConfiguration, null)]
    [InlineData(Verdict.NeedsConfiguration, "UdpBlocked")]
    [InlineData(Verdict.Unsupported, null)]
    [InlineData(Verdict.Unknown, null)]
    public void Each_plan_is_printed_whole_and_once(Verdict verdict, string? otherFault)
    {
        var text = Print(Find(
            RollingMirror(),
            NodeWithPlan("a", verdict, Plan, otherFault),
            NodeWithPlan("b", verdict, Plan, otherFault),
            NodeWithPlan("c", verdict, "The path is unset.\n1. Edit another file.", otherFault)));

        text.Split($"  1. Remove the tables.\n  2. Add this:\n{Paste}\n  3. Restart containerd.\n").Length.ShouldBe(2, text);
        text.ShouldContain("1. Edit another file.");
    }

    [Fact]
    public void Inspected_node_reads_as_healthy_and_is_not_its_own_peer()
    {
        var report = new TextReport(color: false, width: 80);

        NodesTable.Write(report, [NodeOf("a", "HostsNotWritten")], [], 1, Now);

        report.ToString().ShouldMatch("a +unknown +Compatible +- +Inspecting +2 ");
    }

    [Theory]
    [InlineData(5, null, true)]
    [InlineData(100, "ContainerCreating", true)]
    [InlineData(100, null, false)]
    [InlineData(400, "ContainerCreating", false)]
    [InlineData(5, "CrashLoopBackOff", false)]
    public void Rollout_excuses_no_pod_that_fails_or_is_overdue(int ageSeconds, string? waiting, bool isWaiting) =>
        new AgentStartup([RollingMirror()], [PodOn("a", ageSeconds, waiting)], Now).IsWaiting(NodeOf("a", "Unreachable"))
            .ShouldBe(isWaiting);

    [Fact]
    public void Containerd_that_does_not_respond_has_its_steps()
    {
        var node = NodeWithPlan("a", Verdict.Unknown, otherFault: "AgentNotReady");
        var containerd = node.Status!.Conditions[1] with { Status = "Unknown", Reason = "NotChecked" };
        node = node with { Status = node.Status with { Conditions = [node.Status.Conditions[0], containerd] } };

        Print(Find(RollingMirror("RolloutStopped"), node)).ShouldContain(Paste);
    }

    private static IReadOnlyList<Problem> Find(RegistryMirror mirror, params NodeMirrorStatus[] nodes) =>
        ProblemFinder.Find("peili-system", s_operator, [], [mirror], [], nodes, Now);

    private static string Print(IReadOnlyList<Problem> problems)
    {
        var report = new TextReport(color: false, width: 80);
        OverviewTable.WriteProblems(report, problems);
        return report.ToString();
    }
}
