using Peili.Crds.BuiltIn;

namespace Peili.Operator.Cluster;

/// <summary>Spreads the copies of an image over zones.</summary>
internal static class CopySpread
{
    private const uint OffsetBasis = 2166136261;

    /// <summary>Orders nodes so that each next copy goes to the zone with the fewest. Other ties differ from image to image.</summary>
    /// <param name="image">The name of the image.</param>
    /// <param name="holders">The nodes that have a copy or are getting one.</param>
    /// <param name="candidates">The nodes to order.</param>
    /// <param name="priority">Nodes with a lower number go first, whatever their zone.</param>
    public static IEnumerable<Node> Order(string image, IEnumerable<Node> holders, IEnumerable<Node> candidates, Func<Node, int> priority)
    {
        var seed = Hash(OffsetBasis, image);
        var copies = holders.CountBy(node => node.Zone, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);
        foreach (var nodes in candidates.GroupBy(priority).OrderBy(nodes => nodes.Key))
        {
            var zones = nodes.GroupBy(node => node.Zone, StringComparer.Ordinal).ToDictionary(
                zone => zone.Key,
                zone => new PriorityQueue<Node, uint>(zone.Select(node => (node, Hash(seed, node.Name)))),
                StringComparer.Ordinal);
            while (zones.Keys.Where(zone => zones[zone].Count > 0)
                .MinBy(zone => (copies.GetValueOrDefault(zone), Hash(seed, zone))) is { } next)
            {
                copies[next] = copies.GetValueOrDefault(next) + 1;
                yield return zones[next].Dequeue();
            }
        }
    }

    /// <summary>FNV-1a: the same in every process, so that a new leader chooses as the last one did.</summary>
    private static uint Hash(uint hash, string text)
    {
        foreach (var character in text)
        {
            hash = unchecked((hash ^ character) * 16777619);
        }

        // Names that differ only in their last character would otherwise have neighbouring hashes.
        return unchecked((hash ^ (hash >> 15)) * 2246822519);
    }
}
