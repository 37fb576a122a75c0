using Peili.Crds;
using Peili.Kubectl.Features.Install;
using Peili.Terminal;
using static Peili.Kubectl.Tests.Support.Statuses;

namespace Peili.Kubectl.Tests.Features.Install;

public sealed class InstallSummaryTests
{
    [Fact]
    public void A_working_installation_leads_to_the_first_pull() =>
        Print(SummaryOf(MirrorMode.Mirror, ReadyNode("a"), ReadyNode("b")))
            .ShouldMatch(@"Peili 1 is installed\. Mirroring: 2 of 2 nodes\.\n.*: kubectl peili pulls\n$");

    [Fact]
    public void A_node_that_does_not_mirror_leads_to_status() =>
        Print(SummaryOf(MirrorMode.Mirror, ReadyNode("a"), NodeWithPlan("b", Verdict.NeedsConfiguration)))
            .ShouldMatch(@"Mirroring: 1 of 2 nodes\.\nFollow the steps above.*: kubectl peili status\n$");

    [Fact]
    public void A_timeout_is_no_success_even_if_all_nodes_mirror()
    {
        var summary = SummaryOf(MirrorMode.Mirror, ReadyNode("a")) with { IsSettled = false };

        Print(summary).ShouldEndWith("The rollout is not complete. To follow it, run: kubectl peili status --watch\n");
        summary.IsSuccess.ShouldBeFalse();
    }

    [Fact]
    public void A_rollout_that_has_stopped_at_a_fault_leads_to_no_further_waiting() =>
        Print(SummaryOf(MirrorMode.Mirror, NodeOf("a", "NotStarted")) with { IsSettled = false })
            .ShouldEndWith("Follow the steps above, and then run: kubectl peili status\n");

    [Fact]
    public void The_command_that_turns_mirroring_on_names_the_same_cluster_and_namespace()
    {
        var summary = SummaryOf(MirrorMode.Inspect, NodeOf("a", "HostsNotWritten")) with
        {
            Namespace = "tools",
            KubectlArguments = ["--context", "my $cluster"],
        };

        Print(summary).ShouldEndWith(
            "Able to mirror: 1 of 1 node.\n"
            + "To mirror, run: kubectl peili install --mode Mirror --namespace tools --context 'my $cluster'\n");
    }

    private static InstallSummary SummaryOf(MirrorMode mode, params NodeMirrorStatus[] nodes)
    {
        var rollout = new Rollout([RollingMirror() with { Spec = new() { Mode = mode } }], nodes, [], new HashSet<string>());
        return new InstallSummary(rollout, "1", "peili-system", [], IsSettled: true);
    }

    private static string Print(InstallSummary summary)
    {
        var report = new TextReport(color: false, width: null);
        summary.Write(report);
        return report.ToString();
    }
}
