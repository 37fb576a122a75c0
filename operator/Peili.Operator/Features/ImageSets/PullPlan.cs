using Peili.AgentApi;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Chooses the nodes that pull or stage next. A pull by tag replaces the node's image before anybody knows whether the new one can run
/// there. So on each platform only one node, the canary, risks a working image, and the others follow when it has succeeded.
/// </summary>
internal sealed class PullPlan(SetObservation seen, PullHistory history, StagePlan stages)
{
    /// <summary>The most images of one round of staging on a node.</summary>
    public const int MaxImagesAtOnce = 32;

    /// <summary>By default kubelet allows a burst of ten pulls for the whole node. Some are left for other pods.</summary>
    public const int MaxImagesOfPod = 8;

    /// <summary>After this time a first pull, or a busy node, no longer keeps another node from trying.</summary>
    private static readonly TimeSpan s_firstPullPatience = TimeSpan.FromMinutes(5);

    private readonly List<IGrouping<string, Node>> _platforms = [.. seen.Nodes.GroupBy(node => node.Platform, StringComparer.Ordinal)];

    private readonly ILookup<string, Node> _pulling = seen.Pods.Where(pod => pod.Metadata.DeletionTimestamp is null)
        .SelectMany(pod => seen.ResultsOf(pod).Select(result => (Node: PullPod.NodeOf(pod), result.Image)))
        .Concat(history.Pods.Where(pod => pod.Value.Uid is null)
            .SelectMany(pod => pod.Value.Images.Select(image => (Node: pod.Key, Image: image))))
        .Where(pull => !history.Pods[pull.Node].IsFinished && seen.Watched.IsReachable(pull.Node) && seen.FindNode(pull.Node) is not null)
        .ToLookup(pull => pull.Image, pull => seen.FindNode(pull.Node)!, StringComparer.Ordinal);

    private readonly ILookup<string, Node> _failed =
        history.Failures.Keys.ToLookup(key => key.Image, key => seen.FindNode(key.Node)!, StringComparer.Ordinal);

    /// <summary>The responding nodes that have lately begun to pull or stage.</summary>
    private readonly List<Node> _soonFree =
    [
        .. history.Pods.Select(pod => (Node: pod.Key, Since: pod.Value.CreatedAt))
            .Concat(history.Staged.Where(node => stages.IsBusy(node.Key)).Select(node => (Node: node.Key, node.Value[0].Since)))
            .Where(work => seen.Now - work.Since < s_firstPullPatience && seen.Watched.IsReachable(work.Node))
            .Select(work => seen.FindNode(work.Node)).OfType<Node>(),
    ];

    /// <summary>Returns the work for at most <paramref name="room"/> nodes: checks of tags, then pulls, then staging.</summary>
    public IReadOnlyList<(Node Node, IReadOnlyList<int> Images, bool IsStaging)> Make(int room)
    {
        // Choosing reads every node. So it ends when there is enough to do, and the remaining images wait for a later plan.
        var work = Enumerable.Range(0, seen.Images.Count).Where(image => !seen.AwaitsPod(image)).OrderBy(CanWait)
            .Select(image => Choose(image, room).Select(choice => (choice.Node.Name, Image: image, choice.IsStaging)).ToList())
            .Where(choices => choices.Count > 0).Take(Math.Max(room, MaxImagesAtOnce))
            .SelectMany(choices => choices).ToLookup(choice => choice.Name, StringComparer.Ordinal);
        var nodes =
            from node in seen.Nodes
            where work.Contains(node.Name)
            let isStaging = work[node.Name].All(choice => choice.IsStaging)
            where isStaging || !seen.PacedNodes.Contains(node.Name)
            let wanted = work[node.Name].Where(choice => choice.IsStaging == isStaging).Select(choice => choice.Image).ToArray()
            let images = wanted.Take(isStaging ? MaxImagesAtOnce : PodSizeOf(node, wanted)).ToArray()
            orderby images.All(CanWait), images.Any(image => seen.Has(node, image)) descending, isStaging
            select (node, (IReadOnlyList<int>)images, isStaging);
        return [.. nodes.Take(room)];
    }

    /// <summary>An image with all its copies needs at most a permission. A new set has hundreds of these, so they go last.</summary>
    private bool CanWait(int image) => seen.ShortageOf(image) == 0 && !seen.IsCheckDue(image);

    /// <summary>Where a LimitRange gives each container a large request, a pod with one container may still fit.</summary>
    private int PodSizeOf(Node node, int[] images) =>
        images.Any(image => PullResult.IsOutOfResources(history.FailureOf(node, seen.Images[image].Name)?.Reason)) ? 1 : MaxImagesOfPod;

    private IEnumerable<(Node Node, bool IsStaging)> Choose(int image, int room)
    {
        var platforms = _platforms.FindAll(nodes => !history.IsBackingOff(nodes.Key, seen.Images[image].Name, seen.Now));
        var needsEveryNode = seen.Set.Spec.Copies == 0 && seen.CountsOf(image).All < seen.Nodes.Count;
        List<Node> chosen = needsEveryNode ? [.. platforms.SelectMany(nodes => ChoosePulls(image, nodes).Take(room))]
            : seen.Set.Spec.Copies == 0 ? []
            : [.. seen.TargetsOf(image).SelectMany(target => ChooseCopies(image, platforms, target.Platform, target.Copies))];

        // Staging needs neither the registry nor credentials, so it goes on while pulls fail.
        List<Node> staging = needsEveryNode ? [.. _platforms.SelectMany(nodes => ChooseStaging(image, nodes).Take(room))] : [];

        // A check goes before the other pulls on its platform, unless it has failed more often than one of them.
        Node? checker = null;
        var isDue = seen.IsCheckDue(image) || (chosen.Count + staging.Count == 0 && NeedsPermissionAhead(image));
        if (isDue && FindChecker(image, platforms) is { } found
            && !chosen.Exists(node => node.Platform == found.Platform && Attempts(node, image) < Attempts(found, image)))
        {
            chosen.RemoveAll(node => node.Platform == found.Platform);
            chosen.Add(checker = found);
        }

        return chosen.Concat(staging.Where(node => node.Name != checker?.Name))
            .Select(node => (node, node.Name != checker?.Name && stages.IsNeeded(node, image)));
    }

    /// <summary>
    /// An image that needs no pull now gets one all the same. When a copy is lost, its registry may no longer be able to permit that.
    /// </summary>
    private bool NeedsPermissionAhead(int image) => seen.NeedsPermission(image) && seen.CountsOf(image).All > 0 && !Coming(image).Any()
        && (seen.ShortageOf(image) == 0 || !_failed.Contains(seen.Images[image].Name));

    private IEnumerable<Node> ChoosePulls(int image, IGrouping<string, Node> platform) => Limit(
        image,
        platform.Key,
        Candidates(image, platform).Where(node => !seen.Has(node, image) && !stages.IsNeeded(node, image))
            .OrderBy(node => Attempts(node, image)));

    private IEnumerable<Node> ChooseStaging(int image, IGrouping<string, Node> platform) => !stages.HasSource(image, platform.Key) ? []
        : platform.Where(node => IsFree(node, image) && !seen.Has(node, image) && stages.IsNeeded(node, image)
            && history.IsRepairDue(node, seen.Images[image].Name, seen.Now));

    private IEnumerable<Node> ChooseCopies(int image, List<IGrouping<string, Node>> platforms, string? platform, int copies)
    {
        var missing = MissingCopies(image, platform, copies);
        var best = platforms.Where(nodes => platform is null || nodes.Key == platform).SelectMany(nodes =>
            Limit(image, nodes.Key, Spread(image, Candidates(image, nodes).Where(node => !seen.Has(node, image)))).Take(missing));
        return missing == 0 ? [] : LeaveRoomForBusyZones(image, platform, Spread(image, best)).Take(missing);
    }

    /// <summary>A zone gets no second copy while a zone without one has a node that will soon be free. Copies never move later.</summary>
    private IEnumerable<Node> LeaveRoomForBusyZones(int image, string? platform, IEnumerable<Node> nodes)
    {
        var covered = Occupied(image).Select(node => node.Zone).ToHashSet(StringComparer.Ordinal);
        var awaited = _soonFree.Where(node => (platform ?? node.Platform) == node.Platform)
            .Where(node => !seen.Has(node, image) && Attempts(node, image) == 0)
            .Select(node => node.Zone).ToHashSet(StringComparer.Ordinal);
        foreach (var node in nodes)
        {
            var isFirstInZone = covered.Add(node.Zone);
            if (isFirstInZone || covered.IsSupersetOf(awaited))
            {
                yield return node;
            }
        }
    }

    private bool IsFree(Node node, int image) =>
        !history.Pods.ContainsKey(node.Name) && !stages.IsBusy(node.Name) && seen.Watched.IsKnown(node.Name, seen.ReferenceOf(image));

    /// <summary>The nodes of a platform that may pull now, out of all its nodes or the given ones.</summary>
    private IEnumerable<Node> Candidates(int image, IGrouping<string, Node> platform, IEnumerable<Node>? among = null)
    {
        var name = seen.Images[image].Name;
        var hasFailedCanary = _failed[name].Concat(seen.NodesWithName(image))
            .Any(node => node.Platform == platform.Key && IsFailedCanary(node, image));
        return (among ?? platform).Where(node => IsFree(node, image) && history.IsDue(node, name, seen.Now))
            .Where(node => !hasFailedCanary || IsFailedCanary(node, image) || !seen.HasUsable(node, image));
    }

    /// <summary>Takes one node of a platform while pulls keep failing there, or while the set's digest is untried there.</summary>
    private IEnumerable<Node> Limit(int image, string platform, IEnumerable<Node> able)
    {
        var room = PullingOn(image, platform).Any() ? 0 : 1;
        if (history.IsThrottled(platform, seen.Images[image].Name))
        {
            return able.Take(room);
        }

        var hasDigest = seen.Images[image].Digest.Length > 0;
        var hasHolder = hasDigest && seen.HoldersOf(image).Any(node => node.Platform == platform);
        if (hasDigest && !hasHolder)
        {
            var withoutImage = able.Where(node => !seen.HasUsable(node, image)).ToList();
            if (withoutImage.Count == 0)
            {
                return able.Take(room);
            }

            able = withoutImage;
        }

        if (seen.IsUntried(image))
        {
            return able.Take(FirstPulls(image, platform));
        }

        if (hasHolder || stages.HasSource(image, platform))
        {
            return able;
        }

        // Nodes that can stage wait for a first copy.
        var unable = able.Where(node => !stages.CanStage(node)).ToList();
        return unable.Count > 0 ? unable : able.Take(FirstPulls(image, platform));
    }

    /// <summary>One node pulls first. The fault may be its own, so two more follow each that fails, and one each that is slow.</summary>
    private int FirstPulls(int image, string platform) =>
        1 + (2 * _failed[seen.Images[image].Name].Count(node => node.Platform == platform))
        - PullingOn(image, platform).Count(node => seen.Now - history.Pods[node.Name].CreatedAt < s_firstPullPatience);

    /// <summary>One node asks the registry where the tag points: a holder, or any other if no holder can.</summary>
    private Node? FindChecker(int image, List<IGrouping<string, Node>> platforms)
    {
        var name = seen.Images[image].Name;
        var canHolderCheck = seen.HoldersOf(image).Any(node => !history.IsBroken(node, name));
        if (_pulling[name].Any(node => history.Pods[node.Name].Checks.Contains(name) || seen.Has(node, image) || !canHolderCheck))
        {
            return null;
        }

        // Usually only these nodes qualify, which spares a walk over all nodes for each image.
        var involved = seen.NodesWithName(image).Concat(_failed[name]).OrderBy(node => node.Name, StringComparer.Ordinal)
            .ToLookup(node => node.Platform, StringComparer.Ordinal);

        // A pull that may succeed tells first whether another node of its platform can risk its image.
        return platforms
            .Where(nodes => !PullingOn(image, nodes.Key).Any(node => history.IsThrottled(nodes.Key, name) || !history.IsBroken(node, name)))
            .SelectMany(nodes => Candidates(image, nodes, canHolderCheck ? involved[nodes.Key] : nodes))
            .Where(node => seen.Has(node, image) || IsFailedCanary(node, image) || !canHolderCheck)
            .MinBy(node => (Attempts(node, image), !seen.Has(node, image)));
    }

    private int Attempts(Node node, int image) => history.FailureOf(node, seen.Images[image].Name)?.Attempts ?? 0;

    /// <summary>Whether a node has found that the image is not for its platform, and is able to try again.</summary>
    private bool IsFailedCanary(Node node, int image) =>
        (history.FailureOf(node, seen.Images[image].Name)?.Kind == FailureKind.Platform || seen.HasUnusable(node, image))
        && seen.Watched.IsReachable(node.Name) && !history.IsBroken(node, seen.Images[image].Name);

    private IEnumerable<Node> PullingOn(int image, string platform) =>
        _pulling[seen.Images[image].Name].Where(node => node.Platform == platform);

    /// <summary>The nodes that are getting an image, and those that have staged it and only wait for other work to end.</summary>
    private IEnumerable<Node> Coming(int image) =>
        _pulling[seen.Images[image].Name].Where(node => !seen.Has(node, image)).Concat(stages.NodesAt(image))
            .DistinctBy(node => node.Name, StringComparer.Ordinal);

    /// <summary>
    /// A node that lacks layers is no copy, and another pull there fetches none of them: their snapshots exist. At most as many other
    /// nodes replace them, or an image that no node can keep would spread to all.
    /// </summary>
    private int MissingCopies(int image, string? platform, int copies)
    {
        var counts = seen.CountsOf(image, platform);
        var coming = Coming(image).Count(node => platform is null || node.Platform == platform);
        return Math.Max(Math.Min(copies - counts.Copies - counts.Filling, (2 * copies) - counts.All) - coming, 0);
    }

    /// <summary>The nodes that count for their zone: those with a copy, and those that are getting the image or its layers.</summary>
    private IEnumerable<Node> Occupied(int image) => seen.HoldersOf(image)
        .Where(node => seen.IsCopy(node, image) || seen.LayersOf(node, image) == LayerState.Filling).Concat(Coming(image));

    /// <summary>Nodes that have staged the image go first, and nodes that have failed go last.</summary>
    private IEnumerable<Node> Spread(int image, IEnumerable<Node> able) => CopySpread.Order(
        seen.Images[image].Name, Occupied(image), able, node => stages.WasAsked(node, image) ? -1 : Attempts(node, image));
}
