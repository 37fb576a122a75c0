using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubectl.Status.Overview;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Install;

/// <summary>Writes the nodes after <c>install</c>, and the advice that <c>status</c> gives for them.</summary>
internal static class Verdicts
{
    public static void Write(TextReport report, Rollout rollout, string inNamespace, DateTimeOffset now)
    {
        report.Line();
        NodesTable.Write(report, rollout.Nodes, rollout.Mirrors, rollout.Nodes.Count, now);
        foreach (var sentence in NodesTable.Explain(rollout.Nodes, rollout.Nodes.Count))
        {
            report.Paragraph(sentence);
        }

        var nodes = rollout.WrongNodes.Concat(rollout.Nodes.Where(node => node.Status?.Verdict == Verdict.Unsupported));
        var startup = new AgentStartup(rollout.Mirrors, rollout.AgentPods, now);
        var problems = new NodeProblems(inNamespace, rollout.Mirrors, startup);

        // Other agents may wait for one that does not start, so more waiting is no remedy.
        IEnumerable<Problem> found = FindStuckPods(rollout, inNamespace) is { } stuck
            ? [stuck, .. problems.Find(nodes.Where(node => !startup.IsWaiting(node)))]
            : problems.Find(nodes);
        foreach (var problem in found.Concat(rollout.SideFaults))
        {
            report.Line();
            report.Instructions(problem.What);
            if (problem.Next.Length > 0)
            {
                report.Line("What to do: ", new Cell(problem.Next, Tint.Bold));
            }
        }

        if (rollout.IsSuccess
            && rollout.Mirrors.Any(mirror => mirror.Spec is { Mode: MirrorMode.Mirror, StartupTaint: StartupTaintMode.Remove }))
        {
            report.Line();
            report.Paragraph("On a node that joins later, the first pods can start before the agent, and pull from the registry. "
                + $"To prevent that, see {Advice.AutoscaledClusters}");
        }
    }

    private static Problem? FindStuckPods(Rollout rollout, string inNamespace)
    {
        var stuck = rollout.AgentPods.Where(pod => rollout.StartFailures.ContainsKey(pod.Key.Name)).ToList();
        if (stuck is not [{ Key.Name: var first }, ..])
        {
            return null;
        }

        var nodes = NameList.Join([.. stuck.Select(pod => pod.Spec?.NodeName ?? "")]);
        return new Problem(
            true,
            $"kubelet cannot create the agent on {nodes}. {rollout.StartFailures[first]}",
            $"Repair that, and run install again. For kubelet's events: kubectl -n {inNamespace} describe pod {first}");
    }
}
