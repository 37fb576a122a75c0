using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster.Manifests;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Replaces all agents at once when the mode changes to Inspect. Each agent leaves the hosts files as it stops, and in a rolling update
/// one that crashes would keep the others in the way of pulls.
/// </summary>
internal static class OffSwitch
{
    /// <summary>Lifts <c>maxUnavailable</c> of a rendered DaemonSet while one of its agents still mirrors.</summary>
    /// <param name="rendered">The DaemonSet.</param>
    /// <param name="spec">The spec that it was rendered from.</param>
    /// <param name="pods">Its pods.</param>
    public static void Apply(JsonObject rendered, RegistryMirrorSpec spec, IEnumerable<Pod> pods)
    {
        if (spec.Mode != MirrorMode.Inspect || spec.UpstreamFallback == false)
        {
            return;
        }

        // A node without the fallback pulls nothing until its next agent has restored the files, and that agent may not start.
        var mirroring = pods.Where(pod => pod.Metadata.DeletionTimestamp is null && !AgentFlags.Has(pod, AgentFlags.Inspect)).ToList();
        if (mirroring.Count > 0 && !mirroring.Exists(pod => AgentFlags.Has(pod, AgentFlags.NoUpstream)))
        {
            rendered["spec"]!["updateStrategy"]!["rollingUpdate"]!["maxUnavailable"] = "100%";
        }
    }
}
