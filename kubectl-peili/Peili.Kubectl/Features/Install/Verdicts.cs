using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubectl.Status.Overview;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Install;

/// <summary>Writes the result of <c>install</c>: the nodes, and the advice that <c>status</c> gives for them.</summary>
internal static class Verdicts
{
    public static void Write(TextReport report, Rollout rollout, string inNamespace, DateTimeOffset now)
    {
        report.Line();
        NodesTable.Write(report, rollout.Nodes, rollout.Nodes.Count, now);
        var nodes = rollout.WrongNodes.Concat(rollout.Nodes.Where(node => node.Status?.Verdict == Verdict.Unsupported));
        var startup = new AgentStartup(rollout.Mirrors, rollout.AgentPods, now);
        var problems = new NodeProblems(inNamespace, rollout.Mirrors, startup);

        // Other agents may wait for one that does not start, so more waiting is no remedy.
        IEnumerable<Problem> found = FindStuckPods(rollout, inNamespace) is { } stuck
            ? [stuck, .. problems.Find(nodes.Where(node => !startup.IsWaiting(node)))]
            : problems.Find(nodes);
        foreach (var problem in found)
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
            report.Line($"If nodes join later, their first pods can go past the mirror. See {Advice.AutoscaledClusters}");
        }

        // An offer switches the mode too.
        var hasOffer = rollout.WrongNodes.Any(node => RemediationOffer.For(node, rollout.Mirrors) is not null);
        if (!hasOffer && rollout.Mirrors is [{ Key.Name: "default", Spec.Mode: MirrorMode.Inspect }])
        {
            report.Line($"The agents only report. To mirror, run: {MirrorAdvice.TurnOnWithPlugin(inNamespace)}");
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
