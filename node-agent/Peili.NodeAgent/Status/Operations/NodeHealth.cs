using System.Diagnostics.Metrics;
using Peili.AgentApi.Reports.Checks;
using Peili.AgentApi.Reports.Status;
using Peili.Flavors;
using Peili.Hosting;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.PullApi;

namespace Peili.NodeAgent.Status.Operations;

/// <summary>Joins the node's check and the table of failures, for every report. A failure changes neither verdict nor probes.</summary>
internal sealed class NodeHealth(NodeChecker checker, FailureTable failures, Starvation starvation, HostsKeeper? hosts = null)
    : IMetricsSource
{
    private static readonly NodeFinding s_starved = new(
        Finding.AgentStarved,
        FindingSeverity.Warning,
        "the agent has recently had too little CPU, and left pulls to their registries",
        null,
        "Raise the CPU limit in spec.agent.resources; a LimitRange can set one too. If there is no limit, raise the CPU request, "
        + "which is the agent's share of a full node.");

    /// <summary>Returns the last check, with a finding for each job that fails; null before the first check has ended.</summary>
    public CheckReport? ReadCheck() => checker.Report is { } report ? report with { Findings = [.. WithFailures(report.Findings)] } : null;

    /// <summary>Returns all that needs a person, in the order of the node's plan.</summary>
    public IReadOnlyList<ProblemReport> ReadProblems()
    {
        var problems = WithFailures(checker.Report?.Findings ?? []).Select(finding => finding.ToStep()).Where(step => !step.IsNote)
            .Select(step => new ProblemReport(step.Reason, step.Message, step.Evidence, step.Remedy)).ToList();
        if (hosts?.State is { Step: HostsStep.Failed or HostsStep.Reverted, Reason: { } reason } state)
        {
            problems.Add(new ProblemReport($"Hosts{state.Step}", reason, "", ""));
        }

        return problems;
    }

    public void AddInstruments(Meter meter) => meter.CreateObservableGauge(
        "peili.agent.jobs.failing",
        () => failures.Read().DistinctBy(failure => failure.Job).Count(),
        "{job}",
        "Jobs of the agent that are failing, as a whole or for some items.");

    private static NodeFinding ToFinding(IGrouping<string, Failure> job)
    {
        var oldest = job.First();
        var others = job.Skip(1).Any() ? ". The log names more" : "";
        return new NodeFinding(Finding.JobFailing, FindingSeverity.Warning, oldest.Message + others, null, oldest.Remedy);
    }

    private IEnumerable<NodeFinding> WithFailures(IEnumerable<NodeFinding> findings)
    {
        var failing = failures.Read().GroupBy(failure => failure.Job, StringComparer.Ordinal).Select(ToFinding);
        return NodePlan.Order(findings.Concat(failing).Concat(starvation.IsRecent ? [s_starved] : []), finding => finding.ToStep());
    }
}
