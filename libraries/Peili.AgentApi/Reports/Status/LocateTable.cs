using Peili.Flavors;
using Peili.Terminal;

namespace Peili.AgentApi.Reports.Status;

/// <summary>The report of <c>locate</c> for people.</summary>
internal static class LocateTable
{
    /// <summary>The algorithm and twelve digits.</summary>
    private const int ShortDigest = 19;

    public static void Write(LocateReport report, TextReport page, FlavorTools tools)
    {
        var withheldWarning =
            $"Nodes that filter it may have it on their disks without being listed. Check with {tools.ListImages} on those nodes.";
        if (report is { Holders.Count: 0, IsSample: true })
        {
            page.Paragraph($"no node that was asked offers {report.Reference}, but not all could be asked. Try again in a minute.");
            return;
        }

        if (report is { Holders.Count: 0, MayMissWithheld: true })
        {
            page.Paragraph($"no node offers {report.Reference}");
            page.Paragraph(withheldWarning);
            return;
        }

        if (report.Holders.Count == 0)
        {
            page.Paragraph($"no node holds {report.Reference}");
            page.Paragraph($"What to do: compare the name, including registry and tag, with the images of a node ({tools.ListImages}). "
                + "An image that no node has is pulled from its registry, and shared afterwards.");
            return;
        }

        if (page.IsWide)
        {
            page.Line($"{report.Reference}");
        }

        page.Table(
        [
            ["NODE", "ADDRESS", "ZONE", "DIGEST", "HOLDS IT"],
            .. report.Holders.Select(holder =>
                (Cell[])[holder.Node, holder.Address, holder.Zone, DigestOf(holder, page), Holding(holder, report)]),
        ]);
        var lacksEntry = report.Holders.Any(holder => holder.LacksOtherEntry);
        if (lacksEntry)
        {
            page.Paragraph("The index has several entries for this platform. containerd 2.1 and later fetch all, and some are incomplete.");
        }

        var hasWholeCopy = report.Holders.Any(holder => holder is { Holds: true, LacksOtherEntry: false });
        if (!hasWholeCopy && (lacksEntry || report.Holders.Any(holder => holder.Lacks == "layers")))
        {
            var remedy = tools.WithoutCtr ?? "On one of these nodes, run:";
            page.Paragraph($"What to do: another pull fetches no layer that is already unpacked. {remedy}");
            if (tools.WithoutCtr is null)
            {
                page.Verbatim($"ctr --namespace k8s.io content fetch {report.Reference}", 2);
            }

            if (lacksEntry)
            {
                page.Paragraph("If it is a loaded image, load it again instead, from an archive with all entries of its index.");
            }
        }

        if (report.MayMissWithheld)
        {
            page.Paragraph(withheldWarning);
        }

        if (report.IsSample)
        {
            page.Paragraph("(the holders are only sampled, so there may be more)");
        }
    }

    private static string DigestOf(HolderReport holder, TextReport page) =>
        holder.Digest is not { } digest ? "-" : page.IsWide ? digest : string.Concat(digest.Take(ShortDigest));

    private static Cell Holding(HolderReport holder, LocateReport report) => holder switch
    {
        { IsWithheld: true } => new Cell("yes, but filtered", Tint.Yellow),
        { LacksOtherEntry: true } => new Cell("only for containerd before 2.1", Tint.Yellow),
        { Holds: true, Announced: true } => new Cell("yes", Tint.Green),
        { Holds: true } => new Cell("yes, not announced yet", Tint.Green),
        { Lacks: { } part } => new Cell($"no, lacks {part}", Tint.Yellow),
        { Holds: false } when report.MayMissWithheld => "does not offer it",
        { Holds: false } => "no more",
        _ => new Cell("does not answer", Tint.Yellow),
    };
}
