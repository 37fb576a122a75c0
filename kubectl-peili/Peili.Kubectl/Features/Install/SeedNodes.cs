using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Flavors;

namespace Peili.Kubectl.Features.Install;

/// <summary>Chooses the nodes to which the plugin itself copies the images. The operator starts there, and serves all others.</summary>
internal static class SeedNodes
{
    /// <summary>For each architecture: one for each replica of the operator.</summary>
    public const int Wanted = 2;

    /// <summary>Nodes of a new cluster have these for a while.</summary>
    public static IReadOnlyList<string> TemporaryTaints { get; } =
        ["node.kubernetes.io/not-ready", "node.kubernetes.io/network-unavailable", "node.cloudprovider.kubernetes.io/uninitialized"];

    /// <summary>Returns the candidates of each architecture, the best first.</summary>
    /// <param name="nodes">All nodes.</param>
    /// <param name="operatorPod">The template of the operator's pods.</param>
    /// <param name="flavors">The flavors.</param>
    /// <exception cref="IOException">No node can run the operator.</exception>
    public static IReadOnlyList<IGrouping<string, Node>> Choose(IEnumerable<Node> nodes, JsonNode operatorPod, FlavorCatalog flavors)
    {
        var able = nodes
            .Where(node => node.CanRunAgents && !node.IsUnreachable && flavors.Detect(node.Facts).Verdict != FlavorVerdict.Unsupported)
            .OrderBy(node => !AdmitsOperator(node, operatorPod)).ThenBy(node => node.Taints.Any(IsTemporary))
            .ThenBy(node => node.Mirror is null).ThenBy(node => node.Name, StringComparer.Ordinal).ToList();
        if (able.Count == 0)
        {
            throw new IOException("no node can run Peili: it needs reachable Linux nodes with containerd, on amd64 or arm64");
        }

        if (!AdmitsOperator(able[0], operatorPod))
        {
            throw new IOException(ExplainNoPlace(able, operatorPod));
        }

        // RegistryMirrors of an existing installation may leave out a whole architecture.
        var hasAgents = able.Exists(node => node.Mirror is not null);
        var groups = able.GroupBy(node => node.Architecture).ToList();
        var needed = groups.Where(group => !hasAgents || group.Any(node => node.Mirror is not null)).ToList();
        return needed.Exists(group => AdmitsOperator(group.First(), operatorPod)) ? needed : [groups[0], .. needed];
    }

    public static bool IsTemporary(Taint taint) => TemporaryTaints.Contains(taint.Key, StringComparer.Ordinal);

    /// <summary>Returns true if the operator can run on a node, at the latest when its temporary taints are gone.</summary>
    public static bool AdmitsOperator(Node node, JsonNode operatorPod) => !node.IsLeaving && FindObstacles(node, operatorPod).Count == 0;

    /// <summary>Returns the problem and its remedy, for nodes of which none admits the operator.</summary>
    public static string ExplainNoPlace(IReadOnlyList<Node> nodes, JsonNode operatorPod)
    {
        var best = nodes.OrderBy(node => node.IsLeaving).ThenBy(node => FindObstacles(node, operatorPod).Count).First();
        var taints = string.Join(", ", best.Taints.Select(taint => taint.Key));
        var options = string.Join(' ', FindObstacles(best, operatorPod).Select(key => $"--tolerate {key}"));
        var remedy = best.IsLeaving ? $"Run kubectl uncordon {best.Name}" : $"Add {options}";
        return $"no node can run the operator: all are cordoned or tainted ({best.Name}: {taints}). {remedy}";
    }

    /// <summary>Returns the keys of the taints that keep the operator off a node for good.</summary>
    private static List<string> FindObstacles(Node node, JsonNode operatorPod) =>
    [
        .. node.Taints.Where(taint => taint.Effect != "PreferNoSchedule" && !IsTemporary(taint)).Select(taint => taint.Key)
            .Where(key => !OperatorTolerations.Contains(operatorPod, key)).Distinct(StringComparer.Ordinal),
    ];
}
