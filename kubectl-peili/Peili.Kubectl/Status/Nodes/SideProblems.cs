using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Nodes;

/// <summary>
/// The problems of nodes that their condition Ready does not show. <c>status</c>, <c>nodes</c>, <c>check</c> and <c>install</c> all
/// take them from here, so that no command shows a node as well that another one reports.
/// </summary>
internal static class SideProblems
{
    public static IEnumerable<Problem> Find(IReadOnlyList<RegistryMirror> mirrors, IReadOnlyList<NodeMirrorStatus> nodes) =>
    [
        .. OffSwitchProblems.Find(mirrors, nodes),
        .. UnreachablePeers.Find(mirrors, nodes),
        .. OfFullDisks(nodes),
        .. SideFindings.OfFailingJobs(nodes),
        .. SideFindings.OfLeftoverHosts(nodes),
        .. SideFindings.OfBoots(nodes),
        .. SideFindings.OfPullRoutes(nodes),
        .. UnsupportedAgents.Find(nodes),
    ];

    /// <summary>Returns those that make <c>status</c> fail.</summary>
    public static IReadOnlyList<Problem> FindFaults(IReadOnlyList<RegistryMirror> mirrors, params IReadOnlyList<NodeMirrorStatus> nodes) =>
        [.. Find(mirrors, nodes).Where(problem => problem.IsWrong)];

    private static IEnumerable<Problem> OfFullDisks(IReadOnlyList<NodeMirrorStatus> nodes)
    {
        var full = (
            from node in nodes
            from condition in node.Status?.Conditions ?? []
            where condition is { Type: "LayersKept", Status: "False" }
            select (node.Key.Name, Condition: condition)).OrderBy(node => node.Name, StringComparer.Ordinal).ToList();
        if (full is [var (first, cause), ..])
        {
            var names = NameList.Join(full.ConvertAll(node => node.Name), maxNames: 1);
            yield return new(true, $"Node {names}, {cause.Reason}: {cause.Message}", $"kubectl describe node {first}")
            {
                Reason = cause.Reason,
            };
        }
    }
}
