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
    private const int MaxNames = 5;

    public static IEnumerable<Problem> Find(IReadOnlyList<RegistryMirror> mirrors, IReadOnlyList<NodeMirrorStatus> nodes) =>
    [
        .. OffSwitchProblems.Find(mirrors, nodes),
        .. UnreachablePeers.Find(mirrors, nodes),
        .. OfFullDisks(nodes),
        .. SideFindings.OfFailingJobs(nodes),
        .. SideFindings.OfLeftoverHosts(nodes),
        .. SideFindings.OfPlatformHosts(nodes),
        .. OfAgentsBeforeGrants(mirrors, nodes),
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

    private static IEnumerable<Problem> OfAgentsBeforeGrants(IReadOnlyList<RegistryMirror> mirrors, IReadOnlyList<NodeMirrorStatus> nodes)
    {
        var old = nodes.Where(node => IsBeforeGrants(node.Status?.Agent?.Version))
            .ToLookup(node => node.Status!.Mirror, node => node.Key.Name, StringComparer.Ordinal);
        return
            from mirror in mirrors
            where mirror.Spec.PrivateImages == PrivateImages.Verified && old.Contains(mirror.Key.Name)
            let names = NameList.Join([.. old[mirror.Key.Name].Order(StringComparer.Ordinal)], MaxNames)
            select new Problem(
                true,
                $"RegistryMirror {mirror.Key.Name} has privateImages: Verified, but agents before 0.4.0 cannot check grants: {names}. "
                + "In an outage they serve their own and other old agents' private images to every pod.",
                "Finish the rollout, or set spec.agent.image to 0.4.0 or newer.")
            {
                Reason = "AgentTooOld",
            };
    }

    private static bool IsBeforeGrants(string? version) =>
        Version.TryParse(version?.Split('-', '+')[0], out var release) && release < new Version(0, 4);
}
