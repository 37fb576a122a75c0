using Peili.AgentApi.Reports.Coverage;
using Peili.Crds.BuiltIn;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Predicts <c>imageDelivery: OnPullFailure</c>, by which the operator copies the agent's image from one other node.</summary>
/// <param name="group">The nodes that the new one is like.</param>
/// <param name="nodes">All nodes that remain.</param>
/// <param name="agents">The pods of all agents.</param>
internal sealed class PullFailureDelivery(NodeGroup group, IReadOnlyList<Node> nodes, IReadOnlyList<Pod> agents)
{
    /// <summary>A source must run the image, and have all its layers. The policies for pulls do not apply.</summary>
    public CoverageFinding Judge(ImageCopies copies)
    {
        var running = agents.Where(pod => pod.Spec?.Containers is [var agent, ..] && agent.Image == copies.Image)
            .Select(pod => pod.Spec!.NodeName).ToHashSet(StringComparer.Ordinal);
        var candidates = nodes.Where(node => node.Architecture == group.Architecture && !node.IsUnreachable && running.Contains(node.Name))
            .Select(node => node.Name).ToList();
        if (candidates.Count == 0)
        {
            return new(
                CoverageVerdict.Incomplete, $"no reachable {group.Architecture} node runs {copies.Image}", "See kubectl peili status.");
        }

        var sources = copies.Copies.Select(copy => copy.Node).Intersect(candidates, StringComparer.Ordinal).ToList();
        return sources switch
        {
            [] => JudgeWithoutSource(copies),
            [var only] => new(CoverageVerdict.OneCopy, $"only {only} has all layers of {copies.Image}", CoverageFinding.KeepCopies),
            _ => new(CoverageVerdict.Safe),
        };
    }

    private CoverageFinding JudgeWithoutSource(ImageCopies copies)
    {
        if (copies.Obstacle is PullObstacle.RegistryNotMirrored or PullObstacle.Filtered)
        {
            var exclusion = CoverageFinding.Of(copies, group.AgentSet!.Mirror, group);
            return new(CoverageVerdict.Unknown, $"the layers of {copies.Image} are not counted: {exclusion.Reason}", exclusion.Remedy);
        }

        var mayHaveOthers = copies.IsSample || copies.Silent.Count > 0 || copies.Obstacle == PullObstacle.Unsure;
        if (mayHaveOthers && copies.Obstacle != PullObstacle.MissingBlobs)
        {
            return new(CoverageVerdict.Unknown, $"not every node was asked for the layers of {copies.Image}", CoverageFinding.Retry);
        }

        return new(
            CoverageVerdict.Incomplete, $"no reachable {group.Architecture} node has all layers of {copies.Image}",
            CoverageFinding.FetchLayers(copies, group));
    }
}
