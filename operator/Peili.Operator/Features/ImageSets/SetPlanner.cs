using Peili.Crds;
using Peili.Crds.BuiltIn;

namespace Peili.Operator.Features.ImageSets;

/// <summary>Decides what to do for an ImageSet. A pure function: no I/O, no clock, and its arguments stay as they are.</summary>
internal static class SetPlanner
{
    /// <summary>The longest time that the first status of a spec waits for reports on images that workloads keep adding.</summary>
    private static readonly TimeSpan s_firstReports = TimeSpan.FromMinutes(2);

    public static SetActions Plan(SetObservation seen, PullHistory before)
    {
        var history = new PullHistory(before, seen);
        seen = PullAdmission.Apply(seen, history) with { Doubted = history.Doubts.Open };
        if (history.HasOtherCredentials)
        {
            seen = seen with { Images = [.. seen.Images.Select(image => image with { PulledAt = null })] };
        }

        if (LacksReports(seen, history))
        {
            // Agents are told from the status what to watch.
            var status = (seen.Set.Status ?? new ImageSetStatus()) with { PullSecrets = seen.Secrets.Used };
            return new SetActions(status with { Images = seen.Images, ObservedGeneration = status.ObservedGeneration ?? -1 }, history);
        }

        var outcomes = new PullOutcomes(seen, history);
        seen = outcomes.Seen;
        var stages = new StagePlan(seen, history);
        var standing = seen.Pods.Where(pod => pod.Metadata.DeletionTimestamp is null)
            .ToLookup(pod => history.Pods[PullPod.NodeOf(pod)].IsFinished);

        // A pull on a node that is away holds up no other.
        var busy = standing[false].Count(pod => seen.Watched.IsReachable(PullPod.NodeOf(pod))) + stages.BusyNodes;
        var room = seen.Set.Spec.Parallelism - busy - history.Pods.Values.Count(pod => pod.Uid is null);
        var work = room > 0 ? new PullPlan(seen, history, stages).Make(room) : [];
        foreach (var (node, images, isStaging) in work)
        {
            if (isStaging)
            {
                stages.Start(node, images);
            }
            else
            {
                history.Pods[node.Name] = NewPod(seen, node, images);
            }
        }

        var pins = new PinPlan(seen);
        return new SetActions(SetStatusReport.Of(seen, history, pins, busy), history)
        {
            Pins = pins.Pins,
            Events = stages.GivenUp is { } note ? [.. outcomes.Events, (false, "StagingSkipped", note)] : outcomes.Events,
            Ask = outcomes.Unreported,
            Delete = [.. standing[true]],
            Create = [.. work.Where(each => !each.IsStaging).Select(each => (each.Node, history.Pods[each.Node.Name].Images))],
        };
    }

    private static PodProgress NewPod(SetObservation seen, Node node, IReadOnlyList<int> images)
    {
        int[] checks = [.. images.Where(image => seen.Has(node, image))];
        var deleted = checks.Where(image => seen.Images[image].DeletedAt is not null);
        var fixedTags = checks.Except(deleted).Where(image =>
            seen.NeedsPermission(image) && !seen.MayMove(image) && !ImageReferences.HasDigest(seen.Images[image].Name));
        return new PodProgress(seen.Now, NamesOf(images), NamesOf(checks))
        {
            Verifies = NamesOf(images.Where(image => !seen.IsPermitted(image)).Union(deleted)),
            Followed = NamesOf(images.Where(seen.MayMove)),
            ByDigest = fixedTags.ToDictionary(
                image => seen.Images[image].Name,
                image => $"{seen.Images[image].Name}@{seen.DigestOn(node.Name, image)}",
                StringComparer.Ordinal),
        };

        string[] NamesOf(IEnumerable<int> positions) => [.. positions.Select(image => seen.Images[image].Name)];
    }

    /// <summary>Workloads change all the time, so their new images hold up the others only before the first status of a spec.</summary>
    private static bool LacksReports(SetObservation seen, PullHistory history)
    {
        var isFirst = seen.Set.Status?.ObservedGeneration != seen.Set.Metadata.Generation && seen.Now - history.Since < s_firstReports;
        return Enumerable.Range(0, seen.Images.Count).Where(image => isFirst || !seen.AwaitsPod(image)).Select(seen.ReferenceOf)
            .Any(reference => !seen.Watched.IsSettled(reference) && !seen.Watched.IsLeftOut(reference));
    }
}
