using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Nodes;

/// <summary>Names the nodes that mirror, but cannot reach some of the others.</summary>
internal static class UnreachablePeers
{
    private const int MaxGroups = 5;
    private const int MaxNames = 5;

    public static IEnumerable<Problem> Find(IReadOnlyList<RegistryMirror> mirrors, IReadOnlyList<NodeMirrorStatus> nodes)
    {
        // A closed node is alone with its message, and the most telling, so the smallest groups come first.
        var groups = nodes.Where(node => NodeRow.FindUnreachablePeers(node) is not null)
            .GroupBy(node => NodeRow.FindUnreachablePeers(node)!.Message, node => node.Key.Name, StringComparer.Ordinal)
            .OrderBy(group => group.Count()).ThenBy(group => group.Key, StringComparer.Ordinal).ToList();
        var ports = string.Join(", ", mirrors.Select(mirror => mirror.Spec.Ports.Peer).Distinct());
        var remedy = $"Open TCP and UDP {ports} between all nodes. Sites that cannot reach each other are not supported: "
            + "select the nodes of one site by spec.nodeSelector. See docs/install.md#firewall";
        foreach (var group in groups.Take(MaxGroups))
        {
            var names = NameList.Join([.. group.Order(StringComparer.Ordinal)], MaxNames);
            yield return new Problem(true, $"On {names}: {group.Key}", remedy) { Reason = NodeRow.SomePeersUnreachable };
        }

        var others = groups.Skip(MaxGroups).Sum(group => group.Count());
        if (others > 0)
        {
            yield return new Problem(true, $"{others} more nodes cannot reach some peers; kubectl peili nodes lists them.", remedy);
        }

        var limited = nodes.Where(node => NodeRow.FindTcpLimit(node) is not null).OrderBy(node => node.Key.Name, StringComparer.Ordinal);
        foreach (var group in limited.GroupBy(node => NodeRow.FindTcpLimit(node)!.Message, node => node.Key.Name, StringComparer.Ordinal))
        {
            yield return new Problem(false, $"On {NameList.Join([.. group], MaxNames)}: {group.Key}", "See docs/install.md#firewall");
        }
    }
}
