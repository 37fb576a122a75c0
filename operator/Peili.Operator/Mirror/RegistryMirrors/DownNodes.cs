using System.Globalization;
using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Lets a rollout pass nodes that are down. Kubernetes counts their pods against <c>maxUnavailable</c>, so one such node would stop
/// the rollout of ten. Agents that fail on other nodes still count.
/// </summary>
internal static class DownNodes
{
    private const string NotReadyTaint = "node.kubernetes.io/not-ready";

    /// <summary>Raises <c>maxUnavailable</c> of a rendered DaemonSet by its unavailable pods on nodes that are down.</summary>
    /// <param name="rendered">The DaemonSet.</param>
    /// <param name="pass">Has the nodes and the pods.</param>
    /// <param name="flavor">The name of the DaemonSet's flavor.</param>
    /// <param name="desired">The number of its nodes, to which a percentage refers.</param>
    /// <param name="now">The time.</param>
    public static void Exempt(JsonObject rendered, MirrorPass pass, string flavor, int desired, DateTimeOffset now)
    {
        var unavailable = pass.AgentPods
            .Where(pod => pod.Metadata.Labels![Node.FlavorLabel] == flavor)
            .Where(pod => !pod.IsReady || pod.Metadata.DeletionTimestamp is not null)
            .ToLookup(pod => pod.Spec?.NodeName);
        var down = pass.Nodes.Count(node => unavailable[node.Node.Name].Any(pod => IsDown(node.Node, pod, now)));
        if (down > 0)
        {
            var allowed = Resolve(pass.Mirror.Spec.UpdateStrategy.MaxUnavailable, desired);
            rendered["spec"]!["updateStrategy"]!["rollingUpdate"]!["maxUnavailable"] = allowed + down;
        }
    }

    /// <summary>A failing agent can make its node not ready. So such a node is down only if its kubelet cannot stop the pod.</summary>
    private static bool IsDown(Node node, Pod pod, DateTimeOffset now) =>
        node.IsUnreachable || (node.Taints.Any(taint => taint.Key == NotReadyTaint) && pod.Metadata.DeletionTimestamp < now);

    /// <summary>Rounds a percentage up, as Kubernetes does.</summary>
    private static int Resolve(string maxUnavailable, int desired)
    {
        var number = int.Parse(maxUnavailable.TrimEnd('%'), CultureInfo.InvariantCulture);
        return maxUnavailable.EndsWith('%') ? (int)Math.Ceiling(number * desired / 100.0) : number;
    }
}
