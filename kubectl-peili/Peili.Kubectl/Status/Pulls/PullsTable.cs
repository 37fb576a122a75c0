using System.Globalization;
using Peili.AgentApi.Reports.Status;
using Peili.Kubectl.Status.Nodes;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Pulls;

/// <summary>Writes pulls as a table, the newest first.</summary>
internal static class PullsTable
{
    public static void Write(TextReport report, PullList list, DateTimeOffset now)
    {
        Cell[] headings = ["NODE", "IMAGE", "AGE", "DURATION", "FROM PEERS", "RELAYED", "FROM UPSTREAM", "WAITED", "LOST", "WHY UPSTREAM"];
        List<Cell[]> rows =
        [
            .. from node in list.Nodes
               from pull in node.Pulls
               orderby pull.Started descending
               select Row(node.Node, pull, now),
        ];
        if (rows.Count > 0)
        {
            report.Table([headings, .. rows]);
            report.Line("bytes count only downloads of the pull: not layers that the node already had, or that an ImageSet had staged");
        }
        else if (list.Nodes.Any(node => node.Error is null))
        {
            report.Line("no pull is recorded: an agent keeps the last 100 pulls that downloaded something, until it restarts");
        }

        foreach (var node in list.Nodes.Where(node => node.Error is not null))
        {
            report.Paragraph($"node {node.Node}: {node.Error}");
        }

        if (list.OmittedNodes > 0)
        {
            report.Line($"{list.OmittedNodes} more nodes were not queried: select one with --node or --pod");
        }
    }

    private static Cell[] Row(string node, PullReport pull, DateTimeOffset now) =>
    [
        node,
        pull.Image,
        Age.Of(pull.Started, now),
        Seconds(pull.Seconds) + (pull.IsRunning ? " (running)" : ""),
        ByteCount.Format(pull.PeerBytes),
        ByteCount.Format(pull.RelayBytes),
        ByteCount.Format(pull.UpstreamBytes),
        Seconds(pull.WaitedSeconds),
        Seconds(pull.LostSeconds),
        pull.UpstreamReasons.Count > 0 ? pull.DescribeReasons() : "-",
    ];

    private static string Seconds(double seconds) => string.Create(CultureInfo.InvariantCulture, $"{seconds:0.0}s");
}
