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
    private readonly List<DrainDecision> _withoutRoom = [];

    /// <summary>
    /// The nodes that a drain can wait for, grouped so that all of a group accept the same images. A cordoned one counts: it returns, or
    /// an autoscaler replaces it once the drain has left pods pending.
    /// </summary>
    private readonly List<DrainNode[]> _pools;

    /// <summary>The rules of the guards that exist, by the name of their node.</summary>
    private readonly ILookup<string, DrainRule> _rules;

    /// <summary>The names of the nodes whose guard has not been evicted, and is selected by a budget.</summary>
    private readonly HashSet<string> _guarded;

    public DrainPlan(IReadOnlyCollection<LoadedImage> images, IReadOnlyList<DrainNode> nodes, IReadOnlyList<Pod> guards, DateTimeOffset now)
    {
        _rules = guards.ToLookup(pod => pod.Spec?.NodeName ?? "", GuardPod.RuleOf, StringComparer.Ordinal);
        _guarded = guards.Where(pod => pod.IsReady && !GuardPod.HasEnded(pod) && GuardPod.RuleOf(pod) != DrainRule.None)
            .Select(pod => pod.Spec?.NodeName ?? "").ToHashSet(StringComparer.Ordinal);
        KeepGuardsOfUnknownNodes(nodes);

        // A former leader's guards may be waiting for an agent that this one has never heard.
        var available = nodes.Where(node => node.IsAvailable(now) || (node.IsUnknown && _rules.Count > 0)).ToList();
        var receivers = available.Where(node => node.CanReceive(now) && !node.Node.IsLeaving);
        var awaited = receivers.Concat(nodes.Where(node => node.Node.IsLeaving));
        _pools = [.. awaited.GroupBy(node => (node.Mirror.Key, node.Node.Platform)).Select(pool => pool.ToArray())];
        var copies = available.SelectMany(node => node.Copies.Select(copy => (copy.Digest, Copy: new Copy(node, copy.State))))
            .ToLookup(entry => entry.Digest, entry => entry.Copy, StringComparer.Ordinal);

        foreach (var names in images.Where(GetsCopies).GroupBy(image => image.Spec.Content!.Digest, StringComparer.Ordinal))
        {
            DecideForDigest([.. names], [.. copies[names.Key]]);
        }

        foreach (var image in images.Where(image => image.Spec.Upload is not null && nodes.Count > 1))
        {
            if (available.Find(node => node.Name == image.Status?.UploadNode) is { } node)
            {
                Require(node, RuleUnlessLeaving(node, DrainRule.None), image.Spec.Image);
            }
        }
    }

    /// <summary>The decisions by the name of the node. All other nodes need no guard.</summary>
    public IReadOnlyDictionary<string, DrainDecision> Decisions => _decisions;

    /// <summary>The leaving nodes whose drain does not wait for a last copy, because all other nodes lack the disk space.</summary>
    public IReadOnlyList<DrainDecision> WithoutRoom => _withoutRoom;

    /// <summary>Returns false for an image without content, and for a refused one. Waiting would not save it.</summary>
    public static bool GetsCopies(LoadedImage image) => image.Spec.Content is not null
        && image.Status?.Find(LoadedImageStatus.Ready)?.Reason is not (LoadedImageReasons.InvalidImage or LoadedImageReasons.NameReserved
            or LoadedImageReasons.NameNotAllowed or LoadedImageReasons.OverBudget);

    private static bool Accepts(DrainNode node, LoadedImage image) =>
        image.Spec.Content!.Platforms.Contains(node.Node.Platform, StringComparer.Ordinal)
        && ImageReference.ParseStored(image.Spec.Image) is { } name
        && (image.IsAdmitted() || AllowedPrefixes.Of(node.Mirror.Spec.LoadedImages).Allow(name.QualifiedRepository))
        && MirrorScope.FindRemedy(node.Mirror.Spec, name, image.Spec.Content.Digest) is null;

    /// <summary>A node that may go gets no new pod, because some tools drain until the node is empty.</summary>
    private static DrainRule? RuleUnlessLeaving(DrainNode node, DrainRule rule) => node.Node.IsLeaving ? null : rule;

    /// <summary>A new leader knows nothing of a silent agent's copies, except that its predecessor has guarded them.</summary>
    private void KeepGuardsOfUnknownNodes(IReadOnlyList<DrainNode> nodes)
    {
        foreach (var node in nodes.Where(node => node.IsUnknown && _rules.Contains(node.Name)))
        {
            var rule = _rules[node.Name].Max();
            Require(node, node.Node.IsLeaving && rule == DrainRule.None ? null : rule, "a loaded image");
        }
    }

    private void DecideForDigest(List<LoadedImage> names, List<Copy> copies)
    {
        var image = names[0].Spec.Image;
        var holders = copies.Where(copy => copy.State == CopyState.Held).Select(copy => copy.Node).ToList();

        // A copy that has failed despite enough room is retried, as after a restart of containerd.
        var full = copies.Where(copy => copy.State == CopyState.Failed && !copy.Node.HasRoomFor(names[0].Spec.Content!))
            .Select(copy => copy.Node.Name).ToHashSet(StringComparer.Ordinal);
        var pools = _pools.FindAll(pool => names.Exists(name => Accepts(pool[0], name)));
        foreach (var (node, state) in copies)
        {
            var others = pools.SelectMany(pool => pool).Where(other => other.Name != node.Name);
            var targets = others.Where(other => !full.Contains(other.Name));

            // The only node of its platform begins no wait. But a wait goes on if the others go before their successors join.
            var outlastsOthers = pools.Count > 0 && !others.Any() && IsWaiting(node);
            if (!targets.Any() && !outlastsOthers)
            {
                if (state == CopyState.Held && node.Node.IsLeaving && others.Any())
                {
                    _withoutRoom.Add(new DrainDecision(node, DrainRule.None, image));
                }

                continue;
            }

            // An agent that has restarted reports Copying until it has verified its copy.
            var hasCopy = state == CopyState.Held || (state == CopyState.Copying && holders.Count == 0);
            var rule = hasCopy ? ChooseRule(node, holders, targets) : RuleUnlessLeaving(node, DrainRule.None);
            Require(node, rule, image);
        }
    }

    private bool IsWaiting(DrainNode node) => node.Node.IsLeaving && _rules[node.Name].Contains(DrainRule.Blocked);

    /// <summary>Returns null if the node needs no guard.</summary>
    private DrainRule? ChooseRule(DrainNode node, List<DrainNode> holders, IEnumerable<DrainNode> targets)
    {
        var otherHolders = holders.FindAll(other => other.Name != node.Name && other is { IsReachable: true, LeavesPools: false });
        if (otherHolders.Exists(other => !other.Node.IsLeaving))
        {
            return RuleUnlessLeaving(node, DrainRule.OneAtATime);
        }

        // A new node may come only when an old one has gone. So while all are cordoned, every holder but the last can go.
        var areAllLeaving = targets.Append(node).All(other => other.Node.IsLeaving);
        if (areAllLeaving && otherHolders.Exists(other => _guarded.Contains(other.Name)))
        {
            return _guarded.Contains(node.Name) ? DrainRule.OneAtATime : null;
        }

        return DrainRule.Blocked;
    }

    private void Require(DrainNode node, DrainRule? rule, string image)
    {
        if (rule is { } required && !(_decisions.GetValueOrDefault(node.Name)?.Rule >= required))
        {
            _decisions[node.Name] = new DrainDecision(node, required, image);
        }
    }

    private sealed record Copy(DrainNode Node, CopyState State);
}
