using System.Globalization;
using Peili.AgentApi.Reports.Status;
using Peili.Kubectl.Common;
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
            var shown = WriteRows(report, headings, rows);
            var reasons = list.Nodes.SelectMany(node => node.Pulls).SelectMany(pull => pull.UpstreamReasons.Keys);
            PullsLegend.Write(report, [.. shown.Select(heading => heading.Text)], reasons.ToHashSet(StringComparer.Ordinal));
        }
        else if (list.Nodes.Any(node => node.Error is null) && list.Nodes.All(node => node.Refusals.Count == 0))
        {
            report.Paragraph(
                "no pull is recorded: an agent keeps the last 100 pulls that downloaded something, until it restarts. "
                + "It records none in the mode Inspect, or for images that spec.registries or spec.filters exclude.");
        }

        WriteRefusals(report, list, now);
        foreach (var node in list.Nodes.Where(node => node.Error is not null))
        {
            report.Paragraph($"node {node.Node}: {node.Error}");
        }

        if (list.OmittedNodes > 0)
        {
            report.Line($"{list.OmittedNodes} more nodes were not queried: select one with --node or --pod");
        }

        if (list is { Pod: { } pod, Nodes: [var only, ..] })
        {
            report.Paragraph($"This is for the images of pod {pod}, on node {only.Node}.");
        }

        if (list.Namesake is { } namesake)
        {
            report.Paragraph(new Cell($"Another namespace has a pod of the same name. For that one, use --pod {namesake}", Tint.Yellow));
        }
    }

    private static void WriteRefusals(TextReport report, PullList list, DateTimeOffset now)
    {
        List<string> lines =
        [
            .. from node in list.Nodes
               from refusal in node.Refusals
               orderby refusal.Time descending
               let cause = refusal.HasCredentials ? "the pull's credentials have no grant" : "the pull had no credentials"
               select $"{refusal.Image} on {node.Node}, {Age.Of(refusal.Time, now)} ago: nodes have the image, but {cause}.",
        ];
        if (lines.Count > 0)
        {
            report.Line(new Cell("refused in an outage", Tint.Red));
            report.Instructions(string.Join('\n', [.. lines, $"What to do: {RefusalAdvice.Remedy}"]), indent: 2);
        }
    }

    /// <summary>In a narrow terminal, omits the columns of zeros. If that is not enough, each pull gets several lines.</summary>
    /// <returns>The headings of the columns that it has written.</returns>
    private static Cell[] WriteRows(TextReport report, Cell[] headings, List<Cell[]> rows)
    {
        Cell[][] all = [headings, .. rows];
        var used = Enumerable.Range(0, headings.Length).Where(column => rows.Exists(row => HasValue(row[column]))).ToArray();
        var table = report.Fits(all) ? all : Array.ConvertAll(all, row => Array.ConvertAll(used, column => row[column]));
        report.UncutTable(table, HasValue);
        return table[0];
    }

    private static bool HasValue(Cell cell) => cell.Text != "-" && cell.Text != ByteCount.Format(0) && cell.Text != Seconds(0);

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
