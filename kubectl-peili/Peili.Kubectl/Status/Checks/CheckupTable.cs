using Peili.Crds;
using Peili.Flavors;
using Peili.Kubectl.Common;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubernetes.Models;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Checks;

/// <summary>What is known of one node, for people.</summary>
internal static class CheckupTable
{
    public static void Write(TextReport report, NodeCheckup check, DateTimeOffset now)
    {
        var status = check.Node.Status ?? new NodeMirrorStatusStatus();
        report.Facts(
        [
            ("node", NodeOf(check.Node.Key.Name, status)),
            ("mirror", status.Mirror.Length > 0 ? status.Mirror : "none"),
            ("verdict", NodeRow.VerdictOf(check.Verdict)),
            ("agent", AgentOf(check, status)),
            ("findings", check.Live is not null ? "live, from the agent" : new Cell($"last reported by the operator: {check.WhyNotLive}", Tint.Yellow)),
        ]);
        if (check.Live is not null && check.Verdict != check.Seen)
        {
            report.Paragraph($"The operator still reports {check.Seen}. A running operator detects changes within 10 seconds.");
        }

        if (status.Conditions.Count > 0)
        {
            report.Line();
            report.Table(
            [
                ["CONDITION", "STATUS", "SINCE", "REASON", "MESSAGE"],
                .. status.Conditions.OrderBy(condition => condition.Type == "Ready" ? 0 : 1).Select(condition => new Cell[]
                {
                    condition.Type, NodeRow.StatusOf(condition), Age.Of(condition.LastTransitionTime, now), condition.Reason,
                    MessageOf(check, condition),
                }),
            ]);
        }

        var remedies = new HashSet<string>(StringComparer.Ordinal);
        foreach (var finding in check.Findings)
        {
            var isRepeated = finding.Remedy.Length > 0 && !remedies.Add(finding.Remedy);
            WriteFinding(report, isRepeated ? finding with { Remedy = "as above." } : finding);
        }

        if (FaultsWithoutFinding(check) is [_, ..] faults)
        {
            report.Line();
            ProblemText.Write(report, faults);
        }

        report.Line();
        report.Paragraph(NextOf(check));
    }

    private static string NodeOf(string name, NodeMirrorStatusStatus status)
    {
        var meaning = status.Flavor == FlavorCatalog.UnknownName ? " (plain containerd)" : "";
        var version = status.ContainerdVersion.Length > 0 ? status.ContainerdVersion : "of unknown version";
        return $"{name}, flavor {NodeRow.OrDash(status.Flavor)}{meaning}, containerd {version}";
    }

    /// <summary>The findings are printed already, and those of the agent are newer than the ones in the status.</summary>
    private static List<Problem> FaultsWithoutFinding(NodeCheckup check) =>
        [.. check.SideFaults.Where(fault => check.Node.Status?.Findings.Any(finding => finding.Reason == fault.Reason) != true)];

    private static bool NeedsSteps(NodeCheckup check) =>
        check.Findings.ToPlan().Steps.Count > 0
        || FaultsWithoutFinding(check).Count > 0
        || check.SideFaults.Any(fault => check.Findings.Any(finding => finding.Reason == fault.Reason));

    /// <summary>The reason why the node is not ready is printed once, in full, below the table.</summary>
    private static string MessageOf(NodeCheckup check, Condition condition)
    {
        var isBelow = IsReasonBelow(check) && condition.Message == NodeRow.ReadyOf(check.Node)?.Message;
        return isBelow ? "see below" : condition.Message.Split('\n')[0];
    }

    private static bool IsReasonBelow(NodeCheckup check) =>
        check is { IsReady: false, Verdict: Verdict.Compatible or Verdict.Unknown }
        && NodeRow.ReadyOf(check.Node) is { Message.Length: > 0 };

    private static void WriteFinding(TextReport report, NodeFinding finding)
    {
        report.Line();
        report.Line(
            finding.Severity switch
            {
                FindingSeverity.Error => new Cell("error    ", Tint.Red),
                FindingSeverity.Warning => new Cell("warning  ", Tint.Yellow),
                _ => "note     ",
            },
            new Cell(finding.Reason, Tint.Bold),
            finding.Evidence.Length > 0 ? $"  {finding.Evidence}" : "");
        report.Paragraph(finding.Message, 2);
        if (finding.Remedy.Split('\n', 2) is [{ Length: > 0 } remedy, .. var snippet])
        {
            report.Paragraph($"What to do: {remedy}", 2);
            foreach (var lines in snippet)
            {
                report.Verbatim(lines, 6);
            }
        }
    }

    private static Cell AgentOf(NodeCheckup check, NodeMirrorStatusStatus status)
    {
        if (check.Pod is not { } pod)
        {
            return check.IsPodUnread ? "unknown, because the pods could not be read" : "no pod";
        }

        if (pod.IsReady)
        {
            return $"{status.Agent?.Version ?? "of unknown version"}, pod {pod.Metadata.Name}, ready";
        }

        // The trouble is the pod's state, such as CrashLoopBackOff, and then its cause, which a condition may have too.
        var cause = pod.Trouble?.Split(": ", 2)[^1];
        var isNews = cause is not null && !status.Conditions.Any(condition => condition.Message.Contains(cause, StringComparison.Ordinal));
        return new Cell($"pod {pod.Metadata.Name} is not ready{(isNews ? $": {pod.Trouble}" : "")}", Tint.Red);
    }

    private static bool IsAboutPullRoutes(NodeFinding finding) =>
        finding.Reason is nameof(Finding.AgentBypassed) or nameof(Finding.AgentStarved) or nameof(Finding.FallbackMissing);

    /// <summary>A node that is down, or cut off, has no finding with a remedy.</summary>
    private static string AdviseOnNetwork(NodeCheckup check)
    {
        if (check.Pod is { IsOnLostNode: true })
        {
            return $" {NodeRow.NotReadyInKubernetes}\nWhat to do: kubectl describe node {check.Node.Key.Name}";
        }

        var isCutOff = check.Pod is { Trouble: null } && NodeRow.ReadyOf(check.Node)?.Reason is "Unreachable" or "NoPeers";
        return isCutOff ? "\nWhat to do: Check that the node is up, and that its ports are open. See docs/install.md#firewall" : "";
    }

    private static string NextOf(NodeCheckup check) => check switch
    {
        { Verdict: Verdict.Compatible, IsReady: true } when NeedsSteps(check) => "The node is ready, but needs the steps above.",
        { Verdict: Verdict.Compatible, IsReady: true } when NodeRow.FindTcpLimit(check.Node) is { } limit =>
            $"The node is ready. {limit.Message}",
        { Verdict: Verdict.Compatible, IsReady: true } when check.Findings.Any(IsAboutPullRoutes) =>
            "The node is ready, but not for every pull. See the notes above.",
        { Verdict: Verdict.Compatible, IsReady: true } => "The node is ready. Nothing has to be done.",
        { Verdict: Verdict.Unsupported } => "Nodes of this flavor do not support mirroring. They pull from upstream, as without Peili.",
        { Verdict: Verdict.NeedsConfiguration, Node.Status: { } status } when RemediationOffer.CanRepair(status.Flavor, check.Findings) =>
            "Take the steps above on the node, in that order, or let the operator do it: "
            + "set spec.containerd.remediation: Restart in the RegistryMirror.",
        { Verdict: Verdict.NeedsConfiguration } =>
            "Take the steps above, in that order. The operator's remediation cannot repair this node.",
        _ when IsReasonBelow(check) => $"Reason: {NodeRow.ReadyOf(check.Node)!.Message.Split('\n')[0]}{AdviseOnNetwork(check)}",
        _ => "The status is not known yet. Try again in a minute, then run kubectl peili status.",
    };
}
