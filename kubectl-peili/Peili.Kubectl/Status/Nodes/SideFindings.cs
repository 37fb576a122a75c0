using Peili.Crds;
using Peili.Flavors;
using Peili.Kubectl.Common;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Nodes;

/// <summary>Names the findings that change no verdict, each once for all nodes that have it.</summary>
internal static class SideFindings
{
    private const int MaxNames = 5;

    /// <summary>The work that fails on nodes whose containerd is compatible. Any other node has it in its plan.</summary>
    public static IEnumerable<Problem> OfFailingJobs(IEnumerable<NodeMirrorStatus> nodes) =>
        from found in Group(nodes.Where(node => node.Status?.Verdict == Verdict.Compatible), nameof(Finding.JobFailing))
        select new Problem(true, $"On {found.Names}, a job of the agent fails: {found.Message}.", found.Remedy) { Reason = found.Reason };

    /// <summary>Hosts files from the past of a node. Those that containerd still reads are wrong.</summary>
    public static IEnumerable<Problem> OfLeftoverHosts(IEnumerable<NodeMirrorStatus> nodes) =>
        from found in Group(nodes, nameof(Finding.HostsLeftOver), nameof(Finding.HostsDirectoryUnused))
        select new Problem(found.Reason == nameof(Finding.HostsLeftOver), $"On {found.Names}, {found.Message}.", found.Remedy)
        {
            Reason = found.Reason,
        };

    /// <summary>What breaks a node at its boot.</summary>
    public static IEnumerable<Problem> OfBoots(IEnumerable<NodeMirrorStatus> nodes) =>
        from found in Group(nodes, nameof(Finding.NodeConfigHarmful))
        select new Problem(true, $"On {found.Names}, {found.Message}.", found.Remedy) { Reason = found.Reason };

    /// <summary>What leads pulls past the agent, or only to it.</summary>
    public static IEnumerable<Problem> OfPullRoutes(IEnumerable<NodeMirrorStatus> nodes) =>
        from found in Group(nodes, nameof(Finding.AgentBypassed), nameof(Finding.AgentStarved), nameof(Finding.FallbackMissing))
        select new Problem(false, $"On {found.Names}, {found.Message}.", found.Remedy) { Reason = found.Reason };

    private static IEnumerable<SharedFinding> Group(IEnumerable<NodeMirrorStatus> nodes, params string[] reasons) =>
        from node in nodes
        from finding in node.Status?.Findings ?? []
        where reasons.Contains(finding.Reason, StringComparer.Ordinal)
        group node.Key.Name by (finding.Reason, finding.Message, finding.Remedy) into same
        let names = NameList.Join([.. same.Order(StringComparer.Ordinal)], MaxNames)
        select new SharedFinding(names, same.Key.Reason, same.Key.Message, same.Key.Remedy);

    private sealed record SharedFinding(string Names, string Reason, string Message, string Remedy);
}
