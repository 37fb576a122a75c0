using System.Globalization;
using Peili.Crds;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Nodes;

/// <summary>The nodes for people.</summary>
internal static class NodesTable
{
    private static readonly NodeMirrorStatusStatus s_unseen = new();

    /// <summary>Writes them.</summary>
    /// <param name="report">To where.</param>
    /// <param name="nodes">The nodes to show.</param>
    /// <param name="mirrors">All RegistryMirrors.</param>
    /// <param name="all">How many there are.</param>
    /// <param name="now">The time to count ages from.</param>
    public static void Write(
        TextReport report, IReadOnlyList<NodeMirrorStatus> nodes, IReadOnlyList<RegistryMirror> mirrors, int all, DateTimeOffset now)
    {
        if (nodes.Count == 0)
        {
            report.Line(all == 0 ? "no node is selected: run kubectl peili status for the reason" : $"none of the {all} nodes matches");
            return;
        }

        report.Table([Headings(report.IsWide), .. nodes.Select(node => Row(node, mirrors, report.IsWide, now))]);
    }

    /// <summary>Returns the sentences that explain the table of these nodes, out of so many.</summary>
    public static IEnumerable<string> Explain(IReadOnlyList<NodeMirrorStatus> nodes, int all)
    {
        if (nodes.Count > 0)
        {
            yield return $"FROM PEERS counts since the agent's start, and is up to {Age.Of(CounterLag.MaxAge(all))} old.";
        }

        foreach (var sentence in NodeRow.ExplainFlavors(nodes.Select(node => node.Status?.Flavor)))
        {
            yield return sentence;
        }
    }

    private static Cell[] Headings(bool isWide) =>
    [
        "NODE", "FLAVOR", "VERDICT", "READY", "REASON", "PEERS", "FROM PEERS",
        .. isWide
            ? new Cell[]
            {
                "MIRROR", "DIGESTS", "LAST", "CONTAINERD", "AGENT", "ADDRESS", "TO PEERS", "IMAGES", "REFUSED", "SINCE", "MESSAGE",
            }
            : [],
    ];

    private static Cell[] Row(NodeMirrorStatus node, IReadOnlyList<RegistryMirror> mirrors, bool isWide, DateTimeOffset now)
    {
        var status = node.Status ?? s_unseen;
        var ready = NodeRow.ReadyOf(node);
        var isInspected = NodeRow.IsInspected(node);
        var (reason, message) = ReasonOf(node, mirrors);
        return
        [
            node.Metadata.Name ?? "",
            NodeRow.OrDash(status.Flavor),
            NodeRow.VerdictOf(status.Verdict),
            isInspected ? "-" : NodeRow.StatusOf(ready),
            reason,
            status.Overlay is { } overlay && !NodeRow.IsAgentSilent(node) ? Number(Math.Max(0, overlay.Alive - 1)) : "-",
            status.Bytes is { } bytes ? ByteCount.Format(bytes.FromPeers) : "-",
            .. isWide
                ? new Cell[]
                {
                    NodeRow.OrDash(status.Mirror),
                    status.Overlay is { } known ? Number(known.Digests) : "-",
                    Age.Of(status.LastMirroredAt, now),
                    NodeRow.OrDash(status.ContainerdVersion),
                    NodeRow.OrDash(status.Agent?.Version ?? ""),
                    NodeRow.OrDash(status.Agent?.Address ?? ""),
                    status.Bytes is { } given ? ByteCount.Format(given.ToPeers) : "-",
                    status.Overlay is { } store ? Number(store.Images) : "-",
                    status.RefusedRequests is { } refused ? Number(refused) : "-",
                    Age.Of(ready?.LastTransitionTime, now),
                    message.Split('\n')[0],
                }
                : [],
        ];
    }

    /// <summary>Returns the reasons of all faults, with the message of the first. Without a fault, returns the node's state.</summary>
    private static (string Reason, string Message) ReasonOf(NodeMirrorStatus node, IReadOnlyList<RegistryMirror> mirrors)
    {
        if (NodeRow.ReadyOf(node) is not { } ready)
        {
            return ("NotSeenYet", "");
        }

        var isInspected = NodeRow.IsInspected(node);
        var faults = SideProblems.FindFaults(mirrors, node).Select(fault => (fault.Reason, Message: fault.What)).ToList();
        if (!isInspected && !NodeRow.IsReady(node))
        {
            faults.Insert(0, (ready.Reason, ready.Message));
        }

        if (faults.Count > 0)
        {
            return (string.Join(',', faults.Select(fault => fault.Reason).Distinct(StringComparer.Ordinal)), faults[0].Message);
        }

        if (isInspected)
        {
            return ("Inspecting", ready.Message);
        }

        var condition = NodeRow.FindTcpLimit(node) ?? ready;
        return (condition.Reason, condition.Message);
    }

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);
}
