using System.Globalization;
using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubernetes.Models;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Overview;

/// <summary>An installation at a glance, for people.</summary>
internal static class OverviewTable
{
    public static void Write(TextReport report, InstallationOverview overview, DateTimeOffset now)
    {
        // Without a leader, the statuses have only what was true when the last one ended.
        var isOutdated = ProblemFinder.LacksLeader(overview.Operator, overview.Unread, now);
        report.Facts(
        [
            ("cluster", $"{overview.Server}, namespace {overview.Namespace}"),
            ("operator", OperatorOf(overview.Operator, now)),
            ("agents", overview.Agents is { } agents
                ? new Cell($"{agents.Ready} of {agents.Pods} pods ready", agents.Ready == agents.Pods ? Tint.None : Tint.Yellow)
                : "no permission"),
            ("saved", SavedOf(overview, isOutdated)),
        ]);
        if (overview.Mirrors.Count > 0)
        {
            report.Line();
            report.Table(
            [
                ["MIRROR", "READY", "NODES", "COMPATIBLE", "NEEDS CONFIG", "AGE", "CONDITIONS", .. report.IsWide ? new Cell[] { "UNSUPPORTED", "UNKNOWN", "MESSAGE" } : []],
                .. overview.Mirrors.Select(mirror => Row(mirror, report.IsWide, isOutdated, now)),
            ]);
        }

        if (overview.ImageSets.Count > 0)
        {
            report.Line();
            report.Table(
            [
                ["IMAGE SET", "READY", "IMAGES", "SIZE", "NODES", "COMPLETE", "PULLING", "FAILED", "AGE"],
                .. overview.ImageSets.Select(set => new Cell[]
                {
                    set.Name, NodeRow.StatusOf(isOutdated ? null : set.Condition("Ready")),
                    Number(set.Images), set.Size.Length > 0 ? set.Size : "-", Number(set.Nodes.Wanted), Number(set.Nodes.Ready),
                    Number(set.Nodes.Pulling), new(Number(set.Nodes.Failed), set.Nodes.Failed > 0 ? Tint.Yellow : Tint.None), Age.Of(set.Created, now),
                }),
            ]);
        }

        if (overview.Nodes.Count > 0)
        {
            report.Line();
            report.Table(
            [
                ["FLAVOR", "VERDICT", "NODES", "MIRRORING"],
                .. overview.Nodes.Select(group => new Cell[]
                {
                    NodeRow.OrDash(group.Flavor), NodeRow.VerdictOf(group.Verdict), Number(group.Nodes),
                    isOutdated ? new Cell("unknown", Tint.Yellow) : MirroringOf(group),
                }),
            ]);
            foreach (var sentence in NodeRow.ExplainFlavors(overview.Nodes.Select(group => group.Flavor)))
            {
                report.Paragraph(sentence);
            }
        }

        report.Line();
        WriteProblems(report, overview.Problems, isPartial: overview.Unread.Count > 0);
        foreach (var unread in overview.Unread)
        {
            report.Paragraph(new Cell($"could not be read: {unread}", Tint.Yellow));
        }
    }

    private static Cell[] Row(MirrorOverview mirror, bool isWide, bool isOutdated, DateTimeOffset now)
    {
        var nodes = mirror.Nodes;
        var ready = isOutdated ? null : mirror.Condition("Ready");
        return
        [
            mirror.Name, NodeRow.StatusOf(ready), Number(nodes.Selected), Number(nodes.Compatible), Number(nodes.NeedsConfiguration), Age.Of(mirror.Created, now),
            string.Join(' ', mirror.Conditions.Where(IsTold).Select(condition => condition.Type)),
            .. isWide ? new Cell[] { Number(nodes.Unsupported), Number(nodes.Unknown), ready?.Message.ReplaceLineEndings(" ") ?? "" } : [],
        ];
    }

    private static string SavedOf(InstallationOverview overview, bool isOutdated)
    {
        var maxAge = CounterLag.MaxAge(overview.Nodes.Sum(group => group.Nodes));
        var age = isOutdated ? "not updated without an operator" : $"up to {Age.Of(maxAge)} old";
        var since = overview.Saved.Since?.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
        return $"{ByteCount.Format(overview.Saved.FromPeers)} from other nodes instead of upstream; "
            + $"{ByteCount.Format(overview.Saved.FromLocal)} from the nodes' own stores (since {since ?? "each agent's start"}, {age})";
    }

    private static Cell MirroringOf(NodesOverview group) =>
        new(Number(group.Mirroring), group.Mirroring == group.Nodes ? Tint.Green : Tint.Yellow);

    public static void WriteProblems(TextReport report, IReadOnlyList<Problem> problems, bool isPartial = false)
    {
        if (!problems.Any(problem => problem.IsWrong))
        {
            report.Line(isPartial
                ? new Cell("No problem was found, but the status is incomplete and may be outdated.", Tint.Yellow)
                : new Cell("Nothing is wrong.", Tint.Green));
        }

        ProblemText.Write(report, problems);
    }

    private static Cell OperatorOf(OperatorOverview @operator, DateTimeOffset now)
    {
        if (@operator.Replicas is not { } wanted)
        {
            return new Cell("not found, or no permission", Tint.Red);
        }

        var leader = @operator.Leader is { } name
            ? $"{name} has led for {Age.Of(@operator.LeadsSince, now)}, renewed {Age.Of(@operator.Renewed, now)} ago"
            : "leader unknown";
        return new Cell($"{@operator.Ready} of {wanted} replicas ready; {leader}", @operator.Ready < wanted || (@operator.Leader is not null && !@operator.Leads(now)) ? Tint.Red : Tint.None);
    }

    /// <summary>Those that say more than Ready does.</summary>
    private static bool IsTold(Condition condition) =>
        condition is { Type: "Degraded" or "Conflicted" or "Progressing", Status: "True" } or { Type: "PodSecurityReady", Status: "False" };

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);
}
