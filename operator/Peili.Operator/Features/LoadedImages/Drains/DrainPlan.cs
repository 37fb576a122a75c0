using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Oci;

namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>
/// Decides which nodes need a guard pod, and its rule. A drain lists its pods right after the cordon, and a budget protects only running
/// pods. So a node gets its guard as soon as it may come to have a last copy. The plan has no effects.
/// </summary>
internal sealed class DrainPlan
{
    private readonly Dictionary<string, DrainDecision> _decisions = new(StringComparer.Ordinal);

    /// <summary>The nodes that can receive a copy, grouped so that all of a group accept the same images.</summary>
    private readonly List<DrainNode[]> _pools;

    public DrainPlan(IReadOnlyCollection<LoadedImage> images, IReadOnlyList<DrainNode> nodes, IEnumerable<Pod> guards, DateTimeOffset now)
    {
        var rules = guards.ToLookup(pod => pod.Spec?.NodeName ?? "", GuardPod.RuleOf, StringComparer.Ordinal);
        KeepGuardsOfUnknownNodes(nodes, rules);

        // A former leader's guards may be waiting for an agent that this one has never heard.
        var available = nodes.Where(node => node.IsAvailable(now) || (node.IsUnknown && rules.Count > 0)).ToList();
        var receivers = available.Where(node => node.CanReceive(now));
        _pools = [.. receivers.GroupBy(node => (node.Mirror.Key, node.Node.Platform)).Select(pool => pool.ToArray())];
        var copies = available.SelectMany(node => node.Copies.Select(copy => (copy.Digest, Copy: new Copy(node, copy.State))))
            .ToLookup(entry => entry.Digest, entry => entry.Copy, StringComparer.Ordinal);

        // An image that is refused gets no new copy, so waiting would not save it.
        var stored = images.Where(image => image.Spec.Content is not null && !IsRefused(image));
        foreach (var names in stored.GroupBy(image => image.Spec.Content!.Digest, StringComparer.Ordinal))
        {
            DecideForDigest([.. names], [.. copies[names.Key]]);
        }

        foreach (var image in images.Where(image => image.Spec.Upload is not null && image.Spec.Copies < available.Count))
        {
            if (available.Find(node => node.Name == image.Status?.UploadNode) is { } node)
            {
                Require(node, DrainRule.None, image.Spec.Image);
            }
        }
    }

    /// <summary>The decisions by the name of the node. All other nodes need no guard.</summary>
    public IReadOnlyDictionary<string, DrainDecision> Decisions => _decisions;

    private static bool IsRefused(LoadedImage image) => image.Status?.Find(LoadedImageStatus.Ready)?.Reason
        is LoadedImageReasons.InvalidImage or LoadedImageReasons.NameReserved or LoadedImageReasons.OverBudget;

    private static bool Accepts(DrainNode node, LoadedImage image) =>
        image.Spec.Content!.Platforms.Contains(node.Node.Platform, StringComparer.Ordinal)
        && ImageReference.ParseStored(image.Spec.Image) is { } name
        && AllowedPrefixes.Of(node.Mirror.Spec.LoadedImages).Allow(name.QualifiedRepository)
        && MirrorScope.FindRemedy(node.Mirror.Spec, name, image.Spec.Content.Digest) is null;

    /// <summary>A new leader knows nothing of a silent agent's copies, except that its predecessor has guarded them.</summary>
    private void KeepGuardsOfUnknownNodes(IReadOnlyList<DrainNode> nodes, ILookup<string, DrainRule> rules)
    {
        foreach (var node in nodes.Where(node => node.IsUnknown && rules.Contains(node.Name)))
        {
            Require(node, rules[node.Name].Max(), "a loaded image");
        }
    }

    private void DecideForDigest(List<LoadedImage> names, List<Copy> copies)
    {
        var holders = copies.Where(copy => copy.State == CopyState.Held).Select(copy => copy.Node).ToList();

        // A copy that has failed despite enough room is retried, as after a restart of containerd.
        var full = copies.Where(copy => copy.State == CopyState.Failed && !copy.Node.HasRoomFor(names[0].Spec.Content!));
        var excluded = holders.Concat(full.Select(copy => copy.Node)).Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        var pools = _pools.FindAll(pool => names.Exists(image => Accepts(pool[0], image)));
        foreach (var (node, state) in copies)
        {
            var targets = pools.SelectMany(pool => pool).Where(other => other.Name != node.Name && !excluded.Contains(other.Name));
            if (!targets.Any())
            {
                continue;
            }

            // An agent that has restarted reports Copying until it has verified its copy.
            var hasCopy = state == CopyState.Held || (state == CopyState.Copying && holders.Count == 0);
            Require(node, hasCopy ? ChooseRule(node, holders, targets) : DrainRule.None, names[0].Spec.Image);
        }
    }

    private static DrainRule ChooseRule(DrainNode node, List<DrainNode> holders, IEnumerable<DrainNode> targets)
    {
        if (holders.Exists(other => other.Name != node.Name && other.IsReachable && !other.Node.IsLeaving))
        {
            return DrainRule.OneAtATime;
        }

        return targets.Any(target => !target.Node.IsLeaving) ? DrainRule.Blocked : DrainRule.None;
    }

    private void Require(DrainNode node, DrainRule rule, string image)
    {
        // A node that may go gets no new pod, because some tools drain until the node is empty.
        var mayGo = node.Node.IsLeaving && rule != DrainRule.Blocked;
        if (mayGo || (_decisions.TryGetValue(node.Name, out var earlier) && earlier.Rule >= rule))
        {
            return;
        }

        _decisions[node.Name] = new DrainDecision(node, rule, image);
    }

    private sealed record Copy(DrainNode Node, CopyState State);
}
