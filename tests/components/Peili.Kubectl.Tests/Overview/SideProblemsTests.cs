using Peili.Crds;
using Peili.Kubectl.Features.Install;
using Peili.Kubectl.Status.Checks;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubernetes.Models;
using Peili.Terminal;
using static Peili.Kubectl.Tests.Support.Statuses;

namespace Peili.Kubectl.Tests.Overview;

/// <summary>A fault that <c>status</c> reports for a ready node also appears in <c>nodes</c>, <c>check</c> and <c>install</c>.</summary>
public sealed class SideProblemsTests
{
    [Theory]
    [InlineData("JobFailing")]
    [InlineData("HostsLeftOver")]
    [InlineData("SomePeersUnreachable")]
    [InlineData("DiskFull")]
    [InlineData("AgentTooOld")]
    [InlineData("NotSwitchedOff")]
    public void Every_command_shows_the_fault(string reason)
    {
        var (mirror, node) = WithFault(reason);
        var fault = SideProblems.Find([mirror], [node]).Where(problem => problem.IsWrong).ShouldHaveSingleItem();
        var check = new NodeCheckup(node, null, null, "no pod") { SideFaults = SideProblems.FindFaults([mirror], node) };
        var rollout = new Rollout([mirror], [node], [], new HashSet<string>());

        Print(report => NodesTable.Write(report, [node], [mirror], 1, Now)).ShouldMatch($"a +unknown +Compatible +True +{reason} ");
        Print(report => Verdicts.Write(report, rollout, "peili-system", Now)).ShouldContain(fault.Next);
        var checkup = Print(report => CheckupTable.Write(report, check, Now));
        checkup.Split($"What to do: {fault.Next}").Length.ShouldBe(2, checkup);
        checkup.ShouldEndWith("The node is ready, but needs the steps above.\n");
    }

    [Fact]
    public void The_table_has_all_faults_of_a_node_even_if_it_is_not_ready()
    {
        var (mirror, full) = WithFault("DiskFull");
        var status = full.Status! with
        {
            Conditions = [NodeOf("a", "NoPeers").Status!.Conditions[0], full.Status.Conditions[1]],
            Findings = WithFault("JobFailing").Node.Status!.Findings,
        };

        Print(report => NodesTable.Write(report, [full with { Status = status }], [mirror], 1, Now))
            .ShouldContain(" NoPeers,DiskFull,JobFailing ");
    }

    [Fact]
    public void A_note_is_no_fault()
    {
        var (mirror, node) = WithFault("HostsDirectoryUnused");

        SideProblems.Find([mirror], [node]).ShouldHaveSingleItem();
        Print(report => NodesTable.Write(report, [node], [mirror], 1, Now)).ShouldMatch("True +Mirroring ");
    }

    private static (RegistryMirror Mirror, NodeMirrorStatus Node) WithFault(string reason)
    {
        var node = ReadyNode("a");
        var status = node.Status!;
        var condition = new Condition { Type = "LayersKept", Status = "False", Reason = reason, Message = "Its cause." };
        var finding = new NodeFinding { Reason = reason, Severity = FindingSeverity.Warning, Message = "its cause", Remedy = "Repair it." };
        var spec = new RegistryMirrorSpec { Mode = reason == "NotSwitchedOff" ? MirrorMode.Inspect : MirrorMode.Mirror };
        status = reason switch
        {
            "AgentTooOld" => status with { Agent = new() { Version = "0.8.0" } },
            "NotSwitchedOff" => status with { Registries = [new() { Host = "docker.io", State = RegistryState.Mirrored }] },
            "DiskFull" => status with { Conditions = [.. status.Conditions, condition] },
            "SomePeersUnreachable" => status with { Conditions = [.. status.Conditions, condition with { Type = "PeersReachable" }] },
            _ => status with { Findings = [finding] },
        };
        return (RollingMirror() with { Spec = spec }, node with { Status = status });
    }

    private static string Print(Action<TextReport> write)
    {
        var report = new TextReport(color: false, width: null);
        write(report);
        return report.ToString();
    }
}
