using Peili.Crds;
using Peili.Flavors;
using Peili.Kubectl.Common;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Nodes;

/// <summary>Names the nodes whose containerd may still ask the agent, although the mode of their RegistryMirror is Inspect.</summary>
internal static class OffSwitchProblems
{
    private const string Recipe = "docs/incidents.md#switch-peili-off";

    public static IEnumerable<Problem> Find(IReadOnlyList<RegistryMirror> mirrors, IEnumerable<NodeMirrorStatus> nodes)
    {
        var byMirror = nodes.Where(node => node.Status is { } status && NamesAgent(status))
            .OrderBy(node => node.Key.Name, StringComparer.Ordinal).ToLookup(node => node.Status!.Mirror, StringComparer.Ordinal);
        return mirrors.Where(mirror => mirror.Spec.Mode == MirrorMode.Inspect)
            .SelectMany(mirror => Describe(mirror, [.. byMirror[mirror.Key.Name]]))
            .Select(problem => problem with { Reason = "NotSwitchedOff" });
    }

    private static IEnumerable<Problem> Describe(RegistryMirror mirror, List<NodeMirrorStatus> left)
    {
        var silent = left.FindAll(NodeRow.IsAgentSilent);
        var named = left.FindAll(node => !NodeRow.IsAgentSilent(node) && HasOnlyInspected(node));
        var unswitched = left.Except(silent).Except(named).ToList();
        if (unswitched.Count > 0)
        {
            var what = $"The mode is Inspect, but pulls still go through the agents of {NamesOf(unswitched)}.";
            yield return mirror.Status?.Conditions.Any(condition => condition.Reason == "RolloutStopped") == true
                ? new Problem(true, what, $"Waiting does not help: repair the agent that has stopped the rollout. See {Recipe}")
                : Problem.Waiting(true, what);
        }

        if (silent.Count > 0 && mirror.Spec.UpstreamFallback == false)
        {
            foreach (var same in silent.GroupBy(node => FlavorCatalog.BuiltIn.GetOrUnknown(node.Status!.Flavor).Tools))
            {
                yield return new Problem(
                    true,
                    $"The mode is Inspect, but without upstreamFallback no pull may work on {NamesOf(same)}, where no agent responds.",
                    $"Repair these agents, or restore the hosts files ({Recipe}). {same.Key.RestoreHosts}");
            }
        }
        else if (silent.Count > 0)
        {
            yield return new Problem(
                false,
                $"The mode is Inspect, but no agent has confirmed that pulls bypass it on {NamesOf(silent)}.",
                $"If these agents do not come back, see {Recipe}");
        }

        foreach (var same in named.GroupBy(node => NodeRow.Explain(node).Split('\n')[0], StringComparer.Ordinal))
        {
            yield return new Problem(
                false,
                $"Pulls still go through the agents of {NamesOf(same)}, because the platform or peili-agent configure has named them. "
                + same.Key,
                "Remove that mirror from the platform's settings. "
                + $"If peili-agent configure wrote it, run peili-agent cleanup on the node. See {Recipe}");
        }
    }

    private static bool NamesAgent(NodeMirrorStatusStatus status) =>
        status.Registries.Any(registry => registry.State == RegistryState.Mirrored);

    private static bool HasOnlyInspected(NodeMirrorStatus node) => NodeRow.ReadyOf(node)?.Reason == "HostsNotWritten";

    private static string NamesOf(IEnumerable<NodeMirrorStatus> nodes) => NameList.Join([.. nodes.Select(node => node.Key.Name)]);
}
