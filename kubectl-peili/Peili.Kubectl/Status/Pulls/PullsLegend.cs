using Peili.Terminal;

namespace Peili.Kubectl.Status.Pulls;

/// <summary>Explains the columns and the reasons in a table of pulls.</summary>
internal static class PullsLegend
{
    /// <summary>The meaning of each reason that agents report. A test compares the names with docs/reference/reasons.md.</summary>
    public static readonly IReadOnlyDictionary<string, string> Reasons = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        ["NotInCluster"] = "no node had the blob, which is normal for the first pull of an image",
        ["PeerFailed"] = "the nodes that had the blob failed, or did not respond",
        ["PeersTooSlow"] = "other nodes were so slow that the registry was likely to be faster",
        ["OriginTooSlow"] = "another node was downloading the blob, but too slowly",
        ["WaitLimit"] = "the pull had waited too long for another node's download",
        ["CorruptCopy"] = "another node had sent corrupt data",
        ["SearchIncomplete"] = "too few agents answered the search in time, which is normal while agents start",
        ["AgentStarved"] = "the node's agent got too little CPU: raise the CPU limit in spec.agent.resources, or else the CPU request",
    };

    private static readonly (string Heading, string Meaning)[] s_columns =
    [
        ("DURATION", "time of the downloads, without unpacking"),
        ("FROM PEERS", "bytes from nodes that had the image"),
        ("RELAYED", "bytes from nodes that were still downloading it"),
        ("FROM UPSTREAM", "bytes from the registry"),
        ("WAITED", "time spent waiting for another node's download"),
        ("LOST", "time lost to slow or failed nodes"),
        ("WHY UPSTREAM", "number of blobs (layers, manifests and configs) from the registry, by reason:"),
    ];

    /// <summary>Explains only the columns and reasons that the table has.</summary>
    public static void Write(TextReport report, IReadOnlyCollection<string> headings, IReadOnlyCollection<string> reasons)
    {
        var columns = s_columns.Where(column => headings.Contains(column.Heading))
            .Where(column => column.Heading != "WHY UPSTREAM" || reasons.Count > 0)
            .Select(column => (column.Heading, new Cell(column.Meaning)));
        var meanings = reasons.Order(StringComparer.Ordinal)
            .Select(reason => ($"  {reason}", new Cell(Reasons.GetValueOrDefault(reason, "see docs/reference/reasons.md#pulls"))));
        if (columns.Concat(meanings).ToList() is [_, ..] facts)
        {
            report.Facts(facts);
        }

        report.Paragraph("The bytes count only downloads: not layers that the node already had, or that an ImageSet had staged.");
        report.Paragraph("A pull is listed even if it has failed afterwards. The pod's events show its result.");
    }
}
