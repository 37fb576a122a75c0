using Peili.Crds;
using Peili.Shared;

namespace Peili.Operator.Features.ImageSets;

/// <summary>Decides when an ImageSet needs a reconcile although nothing has changed.</summary>
internal static class SetDeadlines
{
    /// <summary>The backoffs and timeouts of a set that is not at rest end at most this late.</summary>
    public static readonly TimeSpan Resolution = TimeSpan.FromSeconds(5);

    /// <summary>Checks are due by the calendar, which can jump while a timer runs.</summary>
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromMinutes(10);

    /// <summary>True if the set has all its copies, and waits for no pull, report, backoff or timeout.</summary>
    public static bool IsAtRest(SetObservation seen, SetActions actions)
    {
        var status = actions.Status;
        var history = actions.History;
        var isComplete = status.ObservedGeneration == seen.Set.Metadata.Generation && status.Nodes.Ready >= status.Nodes.Wanted;
        var hasWork = history.Pods.Count > 0 || history.Staged.Count > 0 || history.Doubts.Open.Count > 0 || seen.PacedNodes.Count > 0;
        var hasBackoff = history.Failures.Count > 0 || history.ListDelayedRepairs(seen.Now).Any();
        return isComplete && !hasWork && !hasBackoff
            && Enumerable.Range(0, seen.Images.Count).All(image => IsAtRest(seen, image))
            && HaveAllNodesReported(seen);
    }

    /// <summary>Returns the time until the registry is to be asked about one of the set's images.</summary>
    public static TimeSpan UntilNextCheck(ImageSetSpec spec, ImageSetStatus status, DateTimeOffset now)
    {
        if (!GoDuration.TryParse(spec.CheckInterval, out var interval))
        {
            return s_maxDelay;
        }

        var delay = status.Images
            .Where(image => image.Digest.Length > 0 && (ImageReferences.MayMove(spec, image) || image.DeletedAt is not null))
            .Select(image => (interval - (now - image.CheckedAt)) ?? TimeSpan.Zero)
            .Append(s_maxDelay)
            .Min();
        return delay > Resolution ? delay : Resolution;
    }

    private static bool IsAtRest(SetObservation seen, int image)
    {
        var reference = seen.ReferenceOf(image);
        if (seen.Watched.IsLeftOut(reference))
        {
            return true;
        }

        if (!seen.Watched.IsSettled(reference) || seen.Watched.WasNotFound(reference))
        {
            return false;
        }

        // Once a pod has run the image, the wait for its node's report has a timeout.
        return seen.AwaitsPod(image) ? !seen.RunSince.ContainsKey(seen.Images[image].Name) : !seen.NeedsPermission(image);
    }

    /// <summary>A node that is silent, or has not reported its images, counts as unavailable after a timeout.</summary>
    private static bool HaveAllNodesReported(SetObservation seen)
    {
        var watched = seen.Watched;
        var reference = Enumerable.Range(0, seen.Images.Count).Select(seen.ReferenceOf).FirstOrDefault(watched.IsSettled);
        return seen.Nodes.All(node => watched.IsReachable(node.Name) && (reference is null || watched.IsKnown(node.Name, reference)));
    }
}
