using Peili.Crds;

namespace Peili.Operator.Images;

/// <summary>Decides what to do for an ImageSet. A pure function: no I/O, no clock, and its arguments stay as they are.</summary>
internal static class SetPlanner
{
    public static SetActions Plan(SetObservation seen, PullHistory before)
    {
        var history = new PullHistory(before, seen);
        if (!seen.Images.All(image => seen.Watched.IsWatched(ImageReferences.Of(image))))
        {
            // Agents are told from the status what to watch.
            var status = seen.Set.Status ?? new ImageSetStatus();
            return new SetActions(status with { Images = seen.Images, ObservedGeneration = status.ObservedGeneration ?? -1 }, history);
        }

        var outcomes = new PullOutcomes(seen, history);
        seen = outcomes.Seen;
        var standing = seen.Pods.Where(pod => pod.Metadata.DeletionTimestamp is null)
            .ToLookup(pod => history.Pods[PullPod.NodeOf(pod)].IsFinished);

        // A pull on a node that is away holds up no other.
        var pulling = standing[false].Count(pod => seen.Watched.IsReachable(PullPod.NodeOf(pod)));
        var room = seen.Set.Spec.Parallelism - pulling - history.Pods.Values.Count(pod => pod.Uid is null);
        var pulls = new PullPlan(seen, history).Make().Take(room).ToList();
        foreach (var (node, images) in pulls)
        {
            history.Pods[node.Name] = new PodProgress(seen.Now, images, [.. images.Where(image => seen.Has(node, seen.PositionOf(image)))]);
        }

        return new SetActions(SetStatusReport.Of(seen, history, pulling), history)
        {
            Events = outcomes.Events,
            Ask = outcomes.Unreported,
            Delete = [.. standing[true]],
            Create = pulls,
        };
    }
}
