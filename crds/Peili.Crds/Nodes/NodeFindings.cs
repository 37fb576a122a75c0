using Peili.Flavors;

namespace Peili.Crds;

/// <summary>Reads the findings of a status as a <see cref="NodePlan"/>.</summary>
public static class NodeFindings
{
    /// <summary>Returns the node's plan.</summary>
    public static NodePlan ToPlan(this IEnumerable<NodeFinding> findings) => new(findings.Select(ToStep));

    /// <summary>Sorts the findings as the plan has them. Agents append some findings after they have sorted the others.</summary>
    public static IReadOnlyList<NodeFinding> InPlanOrder(this IEnumerable<NodeFinding> findings) => [.. NodePlan.Order(findings, ToStep)];

    private static PlanStep ToStep(NodeFinding finding) =>
        new(finding.Reason, finding.Severity == FindingSeverity.Information, finding.Message, finding.Evidence, finding.Remedy);
}
