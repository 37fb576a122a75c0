using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Kubectl.Common.Workloads;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>An operator that runs only on nodes which are assumed to be gone. No new node gets an agent until it starts again.</summary>
/// <param name="pod">One of its pods.</param>
/// <param name="image">Its image.</param>
internal sealed class DisplacedOperator(Pod pod, string image)
{
    private const string Container = "operator";

    /// <summary>Returns null if a replica remains, or if the operator's image was copied to every node.</summary>
    public static DisplacedOperator? Find(IEnumerable<Pod> operators, IEnumerable<Node> remaining)
    {
        var nodes = remaining.Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        var running = operators.Where(pod => pod.IsRunning && pod.Metadata.DeletionTimestamp is null).ToList();
        if (running.Count == 0 || running.Exists(pod => nodes.Contains(pod.Spec!.NodeName!)))
        {
            return null;
        }

        var image = running[0].Spec!.Containers?.FirstOrDefault(container => container.Name == Container)?.Image;
        return image is null || OwnImages.IsOwn(image) ? null : new DisplacedOperator(running[0], image);
    }

    public ImageQuestion QuestionFor(NodeGroup group) => new(group.Architecture, image);

    /// <summary>Judges the pull of its image on a remaining node of the group.</summary>
    public CoverageFinding Judge(NodeGroup group, AgentSetAnswer? answer)
    {
        var use = new ImageUse(Container, image);
        var workload = new Workload(pod.Metadata.Namespace!, "Pod", pod.Metadata.Name!, Placement.Anywhere, [use])
        {
            Evidence = PodEvidence.Pod,
            PullSecrets = [.. (pod.Spec?.ImagePullSecrets ?? []).Select(secret => secret.Name)],
            Pulls = [new PodPull(pod.Metadata.Uid, pod.Metadata.CreationTimestamp)],
        };
        var finding = PullJudge.Judge(workload, use, group, answer?.Images.GetValueOrDefault(QuestionFor(group)));
        if (finding.Verdict == CoverageVerdict.Safe)
        {
            return finding;
        }

        return finding with { Reason = $"no operator remains to give it an agent, and a new one needs {image}: {finding.Reason}" };
    }
}
