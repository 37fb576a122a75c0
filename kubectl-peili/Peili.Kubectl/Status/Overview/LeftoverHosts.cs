using Peili.Crds;
using Peili.Flavors;
using Peili.Kubectl.Common;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Names hosts files from the past of nodes that are otherwise ready. Those that containerd still reads are wrong.</summary>
internal static class LeftoverHosts
{
    private const int MaxNames = 5;

    public static IEnumerable<Problem> Find(IReadOnlyList<NodeMirrorStatus> nodes) =>
        from node in nodes
        from finding in node.Status?.Findings ?? []
        where finding.Reason is nameof(Finding.HostsLeftOver) or nameof(Finding.HostsDirectoryUnused)
        group node.Key.Name by (finding.Reason, finding.Message, finding.Remedy) into same
        let names = NameList.Join([.. same.Order(StringComparer.Ordinal)], MaxNames)
        select new Problem(same.Key.Reason == nameof(Finding.HostsLeftOver), $"On {names}, {same.Key.Message}.", same.Key.Remedy);
}
