using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Workloads;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>The node-critical DaemonSets that would run on a new node like those of a group. They pull through its agent.</summary>
/// <remarks>Nothing in the cluster shows what a machine image contains, so a new node is assumed to pull all their images.</remarks>
internal sealed class NewNodeDaemonSets
{
    /// <summary>No real node can have this name, so no rule names it.</summary>
    private const string NewName = "(new)";

    private readonly NodeGroup _group;
    private readonly List<CriticalDaemonSet> _sets;

    /// <param name="group">Nodes that mirror.</param>
    /// <param name="nodes">All nodes, including those that are assumed to be gone: a new node would replace them.</param>
    /// <param name="sets">All node-critical DaemonSets.</param>
    public NewNodeDaemonSets(NodeGroup group, IEnumerable<Node> nodes, IEnumerable<CriticalDaemonSet> sets)
    {
        var agentSet = group.AgentSet!;
        var alike = nodes
            .Where(node => node.Mirror == agentSet.Mirror && node.FlavorVariant == agentSet.Flavor && node.Architecture == group.Architecture)
            .ToList();
        if (alike.Exists(node => !node.IsControlPlane))
        {
            // Clusters grow by workers.
            alike.RemoveAll(node => node.IsControlPlane);
        }

        var newNodes = alike.ConvertAll(NewNodeLike);
        _sets = [.. sets.Where(set => newNodes.Exists(set.Workload.Placement.Fits))];

        // A new node has an agent of its own.
        _group = group with { Health = AgentHealth.Serving };
    }

    public IEnumerable<ImageQuestion> ListQuestions() => _sets.SelectMany(set => set.Workload.Images).Select(QuestionOf);

    /// <summary>Returns the finding of the worst image, and names the other images that fail.</summary>
    /// <param name="answer">The agents' answer; null if it was not asked.</param>
    public CoverageFinding Judge(AgentSetAnswer? answer)
    {
        var problems = (
            from set in _sets
            from use in set.Workload.Images
            let finding = set.Judge(use, _group, answer?.Images.GetValueOrDefault(QuestionOf(use)))
            where finding.Verdict != CoverageVerdict.Safe
            orderby finding.Verdict descending
            select (DaemonSet: set.Name, use.Image, Finding: finding)).DistinctBy(problem => problem.Image).ToList();
        if (problems is not [var worst, .. var others])
        {
            return new CoverageFinding(CoverageVerdict.Safe);
        }

        var reason = $"the node-critical DaemonSet {worst.DaemonSet} needs {worst.Image}: {worst.Finding.Reason}";
        var failing = others.Where(other => other.Finding.Verdict > CoverageVerdict.Unknown).Select(other => other.Image).ToList();
        if (failing.Count > 0)
        {
            reason += $". The node would also lack {NameList.Join(failing)} (see --all-namespaces)";
        }

        return worst.Finding with { Reason = reason };
    }

    /// <summary>It has the same labels and taints, but another name, and is not being removed.</summary>
    private static Node NewNodeLike(Node node)
    {
        var labels = node.Metadata.Labels!.ToDictionary(StringComparer.Ordinal);
        labels["kubernetes.io/hostname"] = NewName;
        return node with
        {
            Metadata = node.Metadata with { Name = NewName, Labels = labels },
            Spec = new NodeSpec { Taints = [.. node.Taints.Where(taint => !Node.IsRemovalTaint(taint))] },
        };
    }

    private ImageQuestion QuestionOf(ImageUse use) => new(_group.Architecture, use.Image, use.IsVolume);
}
