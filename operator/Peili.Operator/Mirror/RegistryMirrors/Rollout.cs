using Peili.Crds.BuiltIn;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// How far the newest revision of the agents is, as far as a large cluster ever is at one time. It is judged over all DaemonSets of a RegistryMirror together, for a flavor may have
/// a single node.
/// </summary>
internal static class Rollout
{
    /// <summary>How many of some nodes may be without what the others have: those whose kubelet is away, and one of ten of the others.</summary>
    public static int Tolerated(int nodes, int unreachable) => unreachable + (Math.Max(0, nodes - unreachable) / 10);

    /// <summary>Whether the newest revision has reached the nodes.</summary>
    /// <param name="seen">The RegistryMirror.</param>
    /// <param name="wasRolledOut">Whether it had before: then nodes that come change nothing, but pods of an older revision do, and most agents being away.</param>
    /// <param name="now">The time.</param>
    public static bool HasReachedNodes(MirrorObservation seen, bool wasRolledOut, DateTimeOffset now)
    {
        var status = seen.DaemonSets.Select(set => set.Status ?? new DaemonSetStatus()).ToArray();
        var (desired, available) = (status.Sum(set => set.DesiredNumberScheduled), status.Sum(set => set.NumberAvailable));
        var updated = seen.DaemonSets.Where(set => set.IsObserved).Sum(set => set.Status!.UpdatedNumberScheduled);
        var tolerated = Tolerated(desired, seen.Nodes.Count(node => node.Node.IsUnreachable));
        if (!wasRolledOut)
        {
            return seen.DaemonSets.Count >= seen.Wanted && seen.DaemonSets.All(set => set.IsObserved) && Math.Min(updated, available) >= desired - tolerated;
        }

        var excused = seen.Nodes.Count(node => node.Node.IsUnreachable || node.Node.IsJoining(now));
        return status.Sum(set => set.CurrentNumberScheduled) - updated <= tolerated && available * 2 >= desired - excused;
    }
}
