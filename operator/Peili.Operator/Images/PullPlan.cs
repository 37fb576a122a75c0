using Peili.AgentApi;
using Peili.Operator.Resources;

namespace Peili.Operator.Images;

/// <summary>
/// Chooses the nodes that pull next. A pull by tag replaces the node's image before anybody knows whether the new one can run there.
/// So on each platform only one node, the canary, risks a working image, and the others follow when it has succeeded.
/// </summary>
internal sealed class PullPlan(SetObservation seen, PullHistory history)
{
    private readonly ILookup<string, string> _pulling = seen.Pods.Where(pod => pod.Metadata.DeletionTimestamp is null)
        .SelectMany(pod => PullPod.Read(pod, seen.Set.Spec, seen.Now).Select(result => (Node: PullPod.NodeOf(pod), result.Image)))
        .Concat(history.Pods.Where(pod => pod.Value.Uid is null)
            .SelectMany(pod => pod.Value.Images.Select(image => (Node: pod.Key, Image: image))))
        .Where(pull => !history.Pods[pull.Node].IsFinished && seen.Watched.IsReachable(pull.Node))
        .ToLookup(pull => pull.Node, pull => pull.Image, StringComparer.Ordinal);

    /// <summary>Returns what each node is to pull: first the checks of tags, then in the order of the nodes.</summary>
    public IReadOnlyList<(Node Node, IReadOnlyList<string> Images)> Make()
    {
        var pulls = Enumerable.Range(0, seen.Images.Count)
            .SelectMany(image => Choose(image).Select(node => (node.Name, Image: image)))
            .ToLookup(pull => pull.Name, pull => pull.Image, StringComparer.Ordinal);
        return
        [
            .. seen.Nodes.Where(node => pulls.Contains(node.Name))
                .OrderByDescending(node => pulls[node.Name].Any(image => seen.Has(node, image)))
                .Select(node => (node, (IReadOnlyList<string>)[.. pulls[node.Name].Select(image => seen.Images[image].Name)])),
        ];
    }

    private List<Node> Choose(int image)
    {
        var name = seen.Images[image].Name;
        var platforms = seen.Nodes.GroupBy(node => node.Platform, StringComparer.Ordinal).ToList();
        var able = platforms.SelectMany(nodes => Limit(image, nodes, Candidates(image, nodes).Where(node => !seen.Has(node, image))))
            .ToList();
        List<Node> chosen = seen.Set.Spec.Copies == 0 ? able : [.. Spread(image, able, name).Take(MissingCopies(image))];

        // A check goes before the other pulls on its platform, unless it has failed more often than one of them.
        if (seen.IsCheckDue(image) && FindChecker(image, platforms) is { } checker
            && !chosen.Exists(node => node.Platform == checker.Platform && Attempts(node, image) < Attempts(checker, image)))
        {
            chosen.RemoveAll(node => node.Platform == checker.Platform);
            chosen.Add(checker);
        }

        return chosen;
    }

    /// <summary>The nodes of a platform that may pull now, those with the fewest failures first.</summary>
    private IEnumerable<Node> Candidates(int image, IEnumerable<Node> platform)
    {
        var name = seen.Images[image].Name;
        var hasFailedCanary = platform.Any(node => IsFailedCanary(node, image));
        return platform
            .Where(node => !history.Pods.ContainsKey(node.Name) && seen.Watched.IsKnown(node.Name) && history.IsDue(node, name, seen.Now))
            .Where(node => !hasFailedCanary || IsFailedCanary(node, image) || !seen.HasUsable(node, image))
            .OrderBy(node => Attempts(node, image));
    }

    /// <summary>Takes one node of a platform while pulls keep failing there, or while the set's digest is untried there.</summary>
    private IEnumerable<Node> Limit(int image, IGrouping<string, Node> platform, IEnumerable<Node> able)
    {
        var room = platform.Any(node => IsPulling(node, image)) ? 0 : 1;
        if (history.IsThrottled(platform.Key, seen.Images[image].Name))
        {
            return able.Take(room);
        }

        if (seen.Images[image].Digest.Length == 0 || platform.Any(node => seen.Has(node, image)))
        {
            return able;
        }

        var withoutImage = able.Where(node => !seen.HasUsable(node, image)).ToList();
        return withoutImage.Count > 0 ? withoutImage : able.Take(room);
    }

    /// <summary>One node asks the registry where the tag points: a holder, or any other if no holder can.</summary>
    private Node? FindChecker(int image, List<IGrouping<string, Node>> platforms)
    {
        var name = seen.Images[image].Name;
        var canHolderCheck = seen.Nodes.Any(node => seen.Has(node, image) && !history.IsBroken(node, name));
        var pulling = seen.Nodes.Where(node => IsPulling(node, image)).ToList();
        if (pulling.Exists(node => history.Pods[node.Name].Checks.Contains(name) || seen.Has(node, image) || !canHolderCheck))
        {
            return null;
        }

        // A pull that may succeed tells first whether another node of its platform can risk its image.
        return platforms
            .Where(nodes => !pulling.Exists(node =>
                node.Platform == nodes.Key && (history.IsThrottled(nodes.Key, name) || !history.IsBroken(node, name))))
            .SelectMany(nodes => Candidates(image, nodes))
            .Where(node => seen.Has(node, image) || IsFailedCanary(node, image) || !canHolderCheck)
            .MinBy(node => (Attempts(node, image), !seen.Has(node, image)));
    }

    private int Attempts(Node node, int image) => history.FailureOf(node, seen.Images[image].Name)?.Attempts ?? 0;

    /// <summary>Whether a node has found that the image is not for its platform, and is able to try again.</summary>
    private bool IsFailedCanary(Node node, int image) => seen.Watched.IsReachable(node.Name)
        && !history.IsBroken(node, seen.Images[image].Name)
        && (history.FailureOf(node, seen.Images[image].Name)?.Kind == FailureKind.Platform || seen.HasUnusable(node, image));

    private bool IsPulling(Node node, int image) => _pulling[node.Name].Contains(seen.Images[image].Name, StringComparer.Ordinal);

    /// <summary>
    /// A node that lacks layers is no copy, and another pull there fetches none of them: their snapshots exist. At most as many other
    /// nodes replace them, or an image that no node can keep would spread to all.
    /// </summary>
    private int MissingCopies(int image)
    {
        var copies = seen.Nodes.Count(node => seen.IsCopy(node, image) || seen.LayersOf(node, image) == LayerState.Filling);
        var holders = seen.Nodes.Count(node => seen.Has(node, image));
        var coming = seen.Nodes.Count(node => !seen.Has(node, image) && IsPulling(node, image));
        return Math.Max(Math.Min(seen.Copies - copies, (2 * seen.Copies) - holders) - coming, 0);
    }

    /// <summary>Orders nodes so that each next copy goes to the zone with the fewest. Within a zone the order differs from image to image.</summary>
    private IEnumerable<Node> Spread(int image, List<Node> able, string name)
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
