using Peili.AgentApi;
using Peili.Operator.Resources;

namespace Peili.Operator.Images;

/// <summary>Finds the images that nodes lack.</summary>
internal static class PullPlan
{
    /// <summary>Returns what each node is to pull, in the order of the nodes.</summary>
    /// <param name="seen">The ImageSet and its nodes.</param>
    /// <param name="isPulling">Whether a node pulls an image already.</param>
    /// <param name="mayPull">Whether a node may pull an image now: it can be asked to, and no failure is too recent.</param>
    public static IReadOnlyList<(Node Node, IReadOnlyList<string> Images)> Of(SetObservation seen, Func<Node, string, bool> isPulling, Func<Node, string, bool> mayPull)
    {
        var plan = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        for (var image = 0; image < seen.Images.Count; image++)
        {
            var name = seen.Images[image].Name;
            var position = image;
            var lacking = seen.Nodes.Where(node => !seen.Has(node, position)).ToList();

            // A node that lacks layers is no copy, and another pull there fetches none of them: their snapshots exist.
            // At most as many other nodes replace them, or an image that no node can keep would spread to all.
            var copies = seen.Nodes.Count(node => seen.LayersOf(node, position) is LayerState.Complete or LayerState.Filling);
            var holders = seen.Nodes.Count - lacking.Count;
            var missing = Math.Min(seen.Copies - copies, (2 * seen.Copies) - holders) - lacking.Count(node => isPulling(node, name));
            var able = lacking.Where(node => !isPulling(node, name) && mayPull(node, name));
            foreach (var node in seen.Set.Spec.Copies == 0 ? able : Spread(seen, position, [.. able], name).Take(Math.Max(missing, 0)))
            {
                (plan.TryGetValue(node.Name, out var images) ? images : plan[node.Name] = []).Add(name);
            }
        }

        return [.. seen.Nodes.Where(node => plan.ContainsKey(node.Name)).Select(node => (node, (IReadOnlyList<string>)plan[node.Name]))];
    }

    /// <summary>Orders nodes so that each next copy goes to the zone with the fewest. Within a zone the order differs from image to image.</summary>
    private static IEnumerable<Node> Spread(SetObservation seen, int image, List<Node> able, string name)
    {
        var copies = seen.Nodes.Where(node => seen.IsCopy(node, image)).CountBy(node => node.Zone).ToDictionary(StringComparer.Ordinal);
        var zones = able.GroupBy(node => node.Zone, StringComparer.Ordinal)
            .ToDictionary(zone => zone.Key, zone => new Queue<Node>(zone.OrderBy(node => Rank(name, node.Name))), StringComparer.Ordinal);
        while (zones.Where(zone => zone.Value.Count > 0).Select(zone => zone.Key).OrderBy(zone => copies.GetValueOrDefault(zone)).ThenBy(zone => zone, StringComparer.Ordinal).FirstOrDefault() is { } next)
        {
            copies[next] = copies.GetValueOrDefault(next) + 1;
            yield return zones[next].Dequeue();
        }
    }

    /// <summary>FNV-1a: the same in every process, so that a new leader chooses as the last one did.</summary>
    private static uint Rank(string image, string node)
    {
        var hash = 2166136261;
        foreach (var character in string.Concat(image, " ", node))
        {
            hash = unchecked((hash ^ character) * 16777619);
        }

        return hash;
    }
}
