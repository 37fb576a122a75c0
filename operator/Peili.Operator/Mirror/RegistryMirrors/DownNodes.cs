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
            .ToLookup(pod => pod.TargetNode);
        var down = pass.Nodes.Count(node => unavailable[node.Node.Name].Any(pod => IsDown(node.Node, pod, now)));
        if (down > 0)
        {
            var allowed = Resolve(pass.Mirror.Spec.UpdateStrategy.MaxUnavailable, desired);
            rendered["spec"]!["updateStrategy"]!["rollingUpdate"]!["maxUnavailable"] = allowed + down;
        }
    }

    /// <summary>Returns the DaemonSets that have yet to start an agent of the latest revision on a node that is up.</summary>
    public static DaemonSet[] FindUnfinished(MirrorObservation seen, DateTimeOffset now)
    {
        var unfinished = seen.DaemonSets.Where(set => !set.IsRolledOut).ToArray();
        if (unfinished.Length == 0)
        {
            return [];
        }

        var pods = seen.Pods.ToLookup(pod => pod.TargetNode);
        var down = seen.Nodes.Select(node => node.Node)
            .Where(node => node.IsUnreachable || pods[node.Name].Any(pod => IsDown(node, pod, now))).ToLookup(node => node.FlavorVariant);
        return Array.FindAll(unfinished, set => !IsRolledOutBesides(set, down[set.Metadata.Labels?.GetValueOrDefault(Node.FlavorLabel)]));

        bool IsRolledOutBesides(DaemonSet set, IEnumerable<Node> nodes)
        {
            var unavailable = nodes.Count(node => !pods[node.Name].Any(pod => pod.IsReady));
            var outdated = nodes.Count(node => !pods[node.Name].Any(set.HasTemplateOf));
            return set is { IsObserved: true, Status: { } status }
                && status.NumberAvailable + unavailable >= status.DesiredNumberScheduled
                && status.UpdatedNumberScheduled + outdated >= status.DesiredNumberScheduled;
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
