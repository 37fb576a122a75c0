using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common;
using Peili.Kubectl.Status.Nodes;
using LiveReport = Peili.AgentApi.Reports.Checks.CheckReport;

namespace Peili.Kubectl.Status.Checks;

/// <summary>What is known of one node.</summary>
/// <param name="Node">What the operator saw last.</param>
/// <param name="Pod">The agent's pod; null where there is none, or it may not be read.</param>
/// <param name="Live">What the agent says now; null where it could not be asked.</param>
/// <param name="WhyNotLive">Why it could not be asked; null where it was.</param>
internal sealed record NodeCheckup(NodeMirrorStatus Node, Pod? Pod, LiveReport? Live, string? WhyNotLive)
{
    /// <summary>The faults that <c>status</c> reports for this node besides its readiness.</summary>
    public IReadOnlyList<Problem> SideFaults { get; init; } = [];

    /// <summary>True if the agents' pods could not be listed, so that a missing <see cref="Pod"/> means nothing.</summary>
    public bool IsPodUnread { get; init; }

    /// <summary>The agent's verdict, else the operator's.</summary>
    public Verdict Verdict => Live is null ? Seen : Enum.Parse<Verdict>(Live.Verdict.ToString());

    /// <summary>The operator's verdict.</summary>
    public Verdict Seen => Node.Status?.Verdict ?? Verdict.Unknown;

    public bool IsReady => NodeRow.IsReady(Node);

    /// <summary>The agent's findings, else those that the operator was told last.</summary>
    public IReadOnlyList<NodeFinding> Findings => (Live?.Findings.Select(Convert) ?? Node.Status?.Findings ?? []).InPlanOrder();

    public CheckupResult ToResult() => new(Node.Metadata.Name ?? "", Verdict, IsReady, Findings, Node.Status, Live is not null, WhyNotLive);

    private static NodeFinding Convert(AgentApi.Reports.Checks.NodeFinding finding) => new()
    {
        Reason = finding.Reason.ToString(),
        Severity = Enum.Parse<FindingSeverity>(finding.Severity.ToString()),
        Message = finding.Message,
        Evidence = finding.Evidence ?? "",
        Remedy = Flavors.FindingRemedies.WithoutAgentCommand(string.Join('\n', new[] { finding.Remedy, finding.Snippet }.OfType<string>())),
    };
}
