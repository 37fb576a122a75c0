using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Cluster;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>
/// Chooses the nodes that keep the copies of one digest. No node gives up its copy before enough others have confirmed theirs.
/// </summary>
internal static class CopyPlan
{
    /// <param name="content">The image.</param>
    /// <param name="wanted">The number of copies.</param>
    /// <param name="involved">The nodes that report a copy in any state, or were chosen before.</param>
    /// <param name="chosen">The names of those that were chosen before. The report of another one may be outdated.</param>
    /// <param name="candidates">The nodes that could take a copy.</param>
    /// <param name="priority">Candidates with a lower number go first.</param>
    public static IReadOnlyList<LoadNode> Choose(
        LoadedContent content,
        int wanted,
        IReadOnlyList<LoadNode> involved,
        IReadOnlySet<string> chosen,
        IEnumerable<LoadNode> candidates,
        Func<LoadNode, int> priority)
    {
        var confirmed = involved.Where(node => node.Stays && node.Holds(content.Digest)).ToList();
        if (confirmed.Count >= wanted)
        {
            return [.. Spread(content, [], confirmed, node => chosen.Contains(node.Name) ? 0 : 1).Take(wanted)];
        }

        var expected = involved.Where(node => node.Stays && node.CopyOf(content.Digest)?.State != CopyState.Failed).ToList();
        if (expected.Count >= wanted)
        {
            return involved;
        }

        var others = candidates.Where(node => node.Stays)
            .ExceptBy(involved.Select(node => node.Name), node => node.Name, StringComparer.Ordinal);
        return [.. involved, .. Spread(content, expected, others, priority).Take(wanted - expected.Count)];
    }

    /// <summary>Orders nodes by priority, and then so that the copies are in different zones.</summary>
    public static IEnumerable<LoadNode> Spread(
        LoadedContent content, IEnumerable<LoadNode> holders, IEnumerable<LoadNode> candidates, Func<LoadNode, int> priority)
    {
        var nodes = candidates.ToDictionary(node => node.Name, StringComparer.Ordinal);
        var holding = holders.Select(node => node.Node);
        return CopySpread.Order(content.Digest, holding, nodes.Values.Select(node => node.Node), node => priority(nodes[node.Name]))
            .Select(node => nodes[node.Name]);
    }
}
