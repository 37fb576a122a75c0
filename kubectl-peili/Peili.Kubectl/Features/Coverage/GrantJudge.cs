using Peili.AgentApi.Reports.Coverage;
using Peili.Kubectl.Common.Workloads;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Predicts whether a pod's pull has a grant. The plugin reads no Secrets, so pods that have pulled are the evidence.</summary>
internal static class GrantJudge
{
    /// <summary>An agent records a grant in the background, so a small image may start before that.</summary>
    private static readonly TimeSpan s_recordingTime = TimeSpan.FromSeconds(10);

    /// <summary>Returns null if the pull has a grant, or needs none.</summary>
    public static CoverageFinding? Judge(Workload workload, ImageUse use, NodeGroup nodes, ImageCopies copies)
    {
        var pulls = workload.Pulls.Where(pull => pull.Image is null || pull.Image == use.Image).ToList();
        return copies.Grant switch
        {
            // Once agents mirror, they find out by themselves what a pod without secrets can pull.
            ImageGrant.None when nodes.IsInspected => workload.PullSecrets.Count == 0 ? null : new(
                CoverageVerdict.Unknown, "its pull secret may need a grant, and agents record none in the mode Inspect",
                "Run the command again in the mode Mirror."),
            ImageGrant.None => NeedsPull(CoverageVerdict.RefusedByPolicy, "privateImages is Verified, and the image has no grant"),
            ImageGrant.Credentials when workload.PullSecrets.Count == 0 => new(
                CoverageVerdict.RefusedByPolicy, "its grant is for certain credentials, and the pod has no pull secret",
                "Give the pod or its service account the pull secret. "
                + "If kubelet pulls it with the node's identity, the grant follows within minutes while the registry is up."),
            ImageGrant.Credentials when pulls.Count == 0 =>
                NeedsPull(CoverageVerdict.Unknown, "its grant is for certain credentials, and no pod shows that the workload has these"),
            ImageGrant.Credentials when pulls.TrueForAll(pull => pull.Time + s_recordingTime < copies.GrantedSince) =>
                NeedsPull(CoverageVerdict.Unknown, "its pod pulled before the repository had grants, so its pull secret may have none"),
            _ => null,
        };

        CoverageFinding NeedsPull(CoverageVerdict verdict, string reason) => new(
            verdict, reason,
            "While the registry is up, get the grant with a pod that pulls and exits. Keep that pod, because this check reads it:\n"
            + $"    {GrantCommand.Create(workload, use.Image, nodes)}");
    }
}
