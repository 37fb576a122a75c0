using Peili.Crds;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Common;
using static Peili.Operator.Mirror.Nodes.NodeConditions;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>The condition <c>ContainerdCompatible</c> of a NodeMirrorStatus. Its message is the node's plan.</summary>
internal static class ContainerdCondition
{
    private const string RestartMessage = "containerd's configuration is repaired, and takes effect at the next reboot. The operator does "
        + "not restart containerd on the only control plane, because that can stop the API server. To mirror sooner, restart it yourself.";

    /// <summary>The message of a condition may have 32,768 characters.</summary>
    private const int MaxPlanLength = 16_384;

    public static Condition Of(NodeObservation seen, Verdict verdict, IReadOnlyList<NodeFinding> findings)
    {
        if (verdict == Verdict.Compatible)
        {
            return True(ContainerdCompatible, nameof(Verdict.Compatible), "The configuration of containerd allows mirroring.");
        }

        var plan = findings.ToPlan();

        // Until a new agent has checked, the findings are those of its predecessor.
        var isUnchecked = verdict == Verdict.Unknown && seen.Report?.Reply is { Check: null };
        if (isUnchecked || plan.Steps is not [var first, ..])
        {
            return verdict == Verdict.Unknown
                ? Unknown(ContainerdCompatible, NodeReasons.NotChecked, "The agent has not checked containerd yet.")
                : False(ContainerdCompatible, verdict.ToString(), "The agent names no finding.");
        }

        var message = plan.ToString();
        if (message.Length > MaxPlanLength)
        {
            message = $"The node has {plan.Steps.Count} findings. kubectl peili check {seen.Node.Name} prints their steps.";
        }

        // A containerd that does not respond may be restarting.
        if (verdict == Verdict.Unknown && !plan.Has(finding => finding == Finding.ConfigurationNotVisible))
        {
            return Unknown(ContainerdCompatible, NodeReasons.NotChecked, message);
        }

        var needsOnlyRestart = plan.Has(finding => finding == Finding.EditedSinceStart) && !plan.Has(FindingRemedies.IsObstacle);
        return seen.IsRestartDeferred && needsOnlyRestart
            ? False(ContainerdCompatible, NodeReasons.RestartPending, RestartMessage)
            : False(ContainerdCompatible, first.Reason, message);
    }
}
