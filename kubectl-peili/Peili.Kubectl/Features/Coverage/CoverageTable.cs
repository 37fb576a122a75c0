using Peili.AgentApi.Reports.Coverage;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Writes a <see cref="CoverageReport"/> for people.</summary>
internal static class CoverageTable
{
    /// <summary>The most images under one remedy, unless the output is wide.</summary>
    private const int MaxExplained = 10;

    /// <summary>The length of "sha256:" and twelve digits.</summary>
    private const int ShortDigest = 19;

    public static void Write(TextReport report, CoverageReport coverage, bool hidesSafe)
    {
        var rows = coverage.Workloads.SelectMany(workload => workload.Images, (workload, image) => (Workload: workload, Image: image))
            .Where(row => !hidesSafe || row.Image.Verdict != CoverageVerdict.Safe).ToList();
        if (rows.Count > 0)
        {
            var hasGrants = rows.Exists(row => row.Image.Grant is { } grant && (report.IsWide || grant != ImageGrant.Everybody));
            Cell[] headings = ["NAMESPACE", "WORKLOAD", "IMAGE", "PLATFORM", "COPIES", "ZONES", "VERDICT"];
            Cell[][] table =
            [
                [.. headings, .. If(hasGrants, "GRANT"), .. If(report.IsWide, "NODES", "DIGEST")],
                .. rows.Select(row => Row(row.Workload, row.Image, hasGrants, report.IsWide)),
            ];
            report.UncutTable(table, cell => cell.Text != "-");
        }

        foreach (var remedy in rows.Select(row => row.Image).Where(image => image.Remedy is not null)
            .OrderByDescending(image => image.Verdict).GroupBy(image => (image.Verdict, Remedy: AdviceOf(image))))
        {
            var reasons = remedy.Select(image => $"{image.Image}: {image.Reason}").Distinct(StringComparer.Ordinal).ToList();
            report.Line(CellOf(remedy.Key.Verdict));
            foreach (var line in Limit(reasons, report.IsWide))
            {
                report.Paragraph(line, indent: 2);
            }

            report.Paragraph($"What to do: {remedy.Key.Remedy}", indent: 2);
            var commands = remedy.SelectMany(CommandsOf).Distinct(StringComparer.Ordinal).ToList();
            foreach (var command in Limit(commands, report.IsWide, indent: "    "))
            {
                report.Line(command);
            }
        }

        WriteList(report, "new nodes", [.. coverage.NewNodes.Select(Describe), .. ExplainExitStatus(coverage.NewNodes)]);
        WriteList(report, new Cell("warnings", Tint.Yellow), coverage.Warnings);
        WriteList(report, new Cell("errors", Tint.Yellow), coverage.Unread);
        WriteList(report, "notes", coverage.Notes);
        report.Paragraph(Summarize(coverage));
    }

    private static IEnumerable<string> Limit(List<string> lines, bool isWide, string indent = "") => isWide || lines.Count <= MaxExplained
        ? lines
        : lines.Take(MaxExplained).Append($"{indent}and {lines.Count - MaxExplained} more (-o wide)");

    /// <summary>Images share the first line of a remedy. Further lines are commands for one image.</summary>
    private static string AdviceOf(ImageCoverage image) => image.Remedy!.Split('\n')[0];

    private static IEnumerable<string> CommandsOf(ImageCoverage image) => image.Remedy!.Split('\n').Skip(1);

    private static Cell[] Row(WorkloadCoverage workload, ImageCoverage image, bool hasGrants, bool isWide)
    {
        var zones = image.Copies?.Select(copy => copy.Zone).Where(zone => zone.Length > 0);
        return
        [
            workload.Namespace.Length > 0 ? workload.Namespace : "-",
            $"{workload.Kind.ToLowerInvariant()}/{workload.Name}",
            isWide ? image.Image : ShortenDigest(image.Image),
            image.Platform,
            image.Copies is null ? "-" : $"{image.Copies.Count}{(image.IsSample ? "+" : "")}",
            Join(zones),
            CellOf(image.Verdict),
            .. If(hasGrants, image.Grant?.ToString() ?? "-"),
            .. If(isWide, Join(image.Copies?.Select(copy => copy.Node)), image.Digest ?? "-"),
        ];
    }

    private static string ShortenDigest(string image) =>
        image.Split('@') is [var name, { Length: > ShortDigest } digest] ? $"{name}@{digest[..ShortDigest]}" : image;

    private static Cell[] If(bool isShown, params Cell[] cells) => isShown ? cells : [];

    private static string Describe(NewNodeCoverage node)
    {
        var outcome = node.Verdict switch
        {
            < CoverageVerdict.Unknown => "could start",
            CoverageVerdict.Unknown => "may start",
            _ => "could not start",
        };
        var text = $"A new {node.Platform} node of RegistryMirror {node.Mirror} and flavor {node.Flavor} {outcome}";
        return node.Reason is null ? $"{text}." : $"{text}: {node.Reason}.\nWhat to do: {node.Remedy}";
    }

    private static IEnumerable<string> ExplainExitStatus(IReadOnlyList<NewNodeCoverage> nodes)
    {
        if (nodes.Any(node => !node.HasBootstrap && node.Verdict >= CoverageVerdict.Unknown))
        {
            yield return "This concerns only nodes that join during an outage. "
                + "It affects the exit status only if their RegistryMirror sets spec.bootstrap.address.";
        }
    }

    private static string Join(IEnumerable<string>? names) =>
        string.Join(',', (names ?? []).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).DefaultIfEmpty("-"));

    private static Cell CellOf(CoverageVerdict verdict) => new(verdict.ToString(), verdict switch
    {
        CoverageVerdict.Safe => Tint.Green,
        CoverageVerdict.OneCopy or CoverageVerdict.Unknown => Tint.Yellow,
        _ => Tint.Red,
    });

    private static void WriteList(TextReport report, Cell heading, IReadOnlyList<string> lines)
    {
        if (lines.Count > 0)
        {
            report.Line(heading);
            report.Instructions(string.Join('\n', lines), indent: 2);
        }
    }

    private static string Summarize(CoverageReport coverage)
    {
        var isSandbox = coverage.Workloads.ToLookup(workload => workload.Kind == CoveragePlan.SandboxKind, workload => workload.Verdict);
        var verdicts = isSandbox[false].ToList();
        var counts = verdicts.CountBy(verdict => verdict).OrderBy(count => count.Key).Select(count => $"{count.Value} {count.Key}");
        return verdicts.Count == 0 ? "No workload was checked."
            : $"{verdicts.Count(verdict => verdict <= CoverageVerdict.OneCopy)} of {verdicts.Count} workloads could start on another node "
                + $"if the registries failed now{(coverage.AssumesMirroring ? " and the mode were Mirror" : "")} "
                + $"({string.Join(", ", counts)})."
                + (isSandbox[true].Any(verdict => verdict > CoverageVerdict.Unknown)
                    ? " None could where the sandbox image fails; --skip-sandbox assumes that nodes come with it."
                    : "");
    }
}
