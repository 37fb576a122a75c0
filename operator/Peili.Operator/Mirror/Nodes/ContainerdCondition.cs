using Peili.Crds;
using Peili.Kubernetes.Models;
using static Peili.Operator.Mirror.Nodes.NodeConditions;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>The condition <c>ContainerdCompatible</c> of a NodeMirrorStatus.</summary>
internal static class ContainerdCondition
{
    private const string RestartMessage = "containerd's configuration is repaired, and takes effect at the next reboot. The operator does "
        + "not restart containerd on the only control plane, because that can stop the API server. To mirror sooner, restart it yourself.";

    public static Condition Of(NodeObservation seen, Verdict verdict, IReadOnlyList<NodeFinding> findings)
    {
        var awaitsRestart = seen.IsRestartDeferred && verdict == Verdict.NeedsConfiguration
            && findings.Any(finding => finding.Reason == nameof(Flavors.Finding.EditedSinceStart));
        return awaitsRestart
            ? False(ContainerdCompatible, NodeReasons.RestartPending, RestartMessage)
            : Containerd(verdict, findings);
    }

    private static Condition Containerd(Verdict verdict, IReadOnlyList<NodeFinding> findings)
    {
        var (reason, message) = findings.Count > 0 ? (findings[0].Reason, $"{findings[0].Message.TrimEnd('.')}. {findings[0].Remedy}".TrimEnd()) : (verdict.ToString(), "The configuration of containerd allows mirroring.");
        return verdict switch
        {
            Verdict.Compatible => True(ContainerdCompatible, nameof(Verdict.Compatible), "The configuration of containerd allows mirroring."),
            Verdict.Unknown => Unknown(ContainerdCompatible, "NotChecked", "The agent has not checked containerd yet."),
            _ => False(ContainerdCompatible, reason, message),
        };
    }
}
