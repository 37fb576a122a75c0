using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Status.Checks;
using Peili.Kubernetes.Models;
using Peili.Terminal;

namespace Peili.Kubectl.Tests.Overview;

public sealed class CheckupTableTests
{
    [Fact]
    public void The_error_of_an_agent_that_cannot_start_is_printed_once()
    {
        const string Error = "the port is taken";
        var ready = new Condition { Type = "Ready", Status = "False", Reason = "NotStarted", Message = $"Agent pod: {Error}." };
        var node = new NodeMirrorStatus
        {
            Metadata = new ObjectMeta { Name = "a" },
            Status = new() { Verdict = Verdict.Unknown, Conditions = [ready, ready with { Type = "AgentReachable" }] },
        };
        var pod = new Pod { Metadata = new ObjectMeta { Name = "agent-a" }, Status = new() { Phase = "Failed", Message = Error } };
        var report = new TextReport(color: false, width: null);

        CheckupTable.Write(report, new NodeCheckup(node, pod, null, "the agent does not run"), DateTimeOffset.UnixEpoch);

        report.ToString().Split(Error).Length.ShouldBe(2, report.ToString());
    }
}
