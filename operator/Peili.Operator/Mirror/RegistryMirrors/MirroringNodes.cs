using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Decides which nodes count against the condition Ready of their RegistryMirror.</summary>
internal static class MirroringNodes
{
    public static bool Mirrors(NodeMirrorStatusStatus? status) => ReadyOf(status)?.Status == "True";

    public static bool NeedsConfiguration(NodeMirrorStatusStatus? status) =>
        status?.Verdict == Verdict.NeedsConfiguration || CannotBeChecked(status);

    /// <summary>Returns true if the node gets no verdict until an administrator acts, as when containerd's paths have moved.</summary>
    public static bool CannotBeChecked(NodeMirrorStatusStatus? status) =>
        status?.Verdict == Verdict.Unknown
        && status.Conditions.Any(condition => condition is { Type: NodeConditions.ContainerdCompatible, Status: "False" });

    /// <summary>Returns true if a node that does not mirror has just joined or restarted, and is expected to mirror by itself.</summary>
    public static bool IsStarting(Node node, NodeMirrorStatusStatus? status, RegistryMirrorSpec spec, DateTimeOffset now)
    {
        if (status is null)
        {
            return true;
        }

        return status.Verdict == Verdict.NeedsConfiguration
            ? MirrorState.AwaitsRemediation(node, spec, now)
            : now - ReadyOf(status)?.LastTransitionTime < Node.StartupGrace;
    }

    private static Condition? ReadyOf(NodeMirrorStatusStatus? status) =>
        status?.Conditions.FirstOrDefault(condition => condition.Type == NodeConditions.Ready);
}
