using Peili.AgentApi.Reports.Coverage;
using Peili.Kubectl.Common.Workloads;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>A DaemonSet without which a node does not work, such as the network plugin.</summary>
/// <param name="Workload">Its pod.</param>
/// <param name="ArePodsForbidden">True if its real pods were needed as evidence, but the user may not list them.</param>
internal sealed record CriticalDaemonSet(Workload Workload, bool ArePodsForbidden = false)
{
    public string Name => $"{Workload.Namespace}/{Workload.Name}";

    /// <summary>True if the template stands in for the pod, because there is neither a dry run nor a real pod to look at.</summary>
    public bool IsTemplateAssumed => Workload is { Evidence: PodEvidence.Template, IsOnlyDryRunRefused: true };

    /// <summary>Judges one pull. The user did not select this DaemonSet, so missing rights to it must not worsen the verdict.</summary>
    public CoverageFinding Judge(ImageUse use, NodeGroup nodes, ImageCopies? copies)
    {
        if (copies?.Grant == ImageGrant.Credentials && (ArePodsForbidden || IsTemplateAssumed))
        {
            copies = copies with { Grant = null };
        }

        var pod = IsTemplateAssumed ? Workload with { Evidence = PodEvidence.Pod } : Workload;
        return PullJudge.Judge(pod, use, nodes, copies);
    }
}
