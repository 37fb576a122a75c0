using System.Text.Json.Nodes;
using Peili.Flavors;
using Peili.Operator.Resources;

namespace Peili.Kubectl.Install;

/// <summary>Chooses the nodes to which the plugin itself copies the images. The operator starts there, and serves all others.</summary>
internal static class SeedNodes
{
    /// <summary>For each architecture: one for each replica of the operator.</summary>
    public const int Wanted = 2;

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
            var taints = string.Join(", ", able[0].Taints.Select(taint => taint.Key));
            throw new IOException($"no node can run the operator: all are cordoned or tainted ({able[0].Name}: {taints})");
        }

        // RegistryMirrors of an existing installation may leave out a whole architecture.
        var hasAgents = able.Exists(node => node.Mirror is not null);
        var groups = able.GroupBy(node => node.Architecture).ToList();
        var needed = groups.Where(group => !hasAgents || group.Any(node => node.Mirror is not null)).ToList();
        return needed.Exists(group => AdmitsOperator(group.First(), operatorPod)) ? needed : [groups[0], .. needed];
    }

    /// <summary>Nodes of a new cluster have these for a while.</summary>
    private static bool IsTemporary(Taint taint) =>
        taint.Key is "node.kubernetes.io/not-ready" or "node.cloudprovider.kubernetes.io/uninitialized";

    private static bool AdmitsOperator(Node node, JsonNode operatorPod) => !node.IsLeaving && node.Taints.All(
        taint => taint.Effect == "PreferNoSchedule" || IsTemporary(taint)
            || operatorPod["tolerations"]!.AsArray().Any(toleration => (string?)toleration!["key"] == taint.Key));
}
