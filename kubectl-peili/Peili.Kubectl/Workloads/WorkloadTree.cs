namespace Peili.Kubectl.Workloads;

/// <summary>
/// Groups objects under their top controller. The running pods count too, because admission webhooks add containers and rewrite images,
/// which no template shows.
/// </summary>
internal static class WorkloadTree
{
    /// <summary>Returns the workloads, by namespace, kind and name.</summary>
    /// <param name="selected">The objects that the user selected.</param>
    /// <param name="owned">All pods, ReplicaSets and Jobs that these may own.</param>
    public static IReadOnlyList<Workload> Build(IReadOnlyList<WorkloadObject> selected, IReadOnlyList<WorkloadObject> owned)
    {
        var children = owned.Where(item => item.Controller is not null).ToLookup(item => item.Controller!.Uid, StringComparer.Ordinal);
        return
        [
            .. selected.Where(IsRoot)
                .GroupBy(item => (Namespace: item.Metadata.Namespace ?? "", Kind: item.Controller?.Kind ?? item.Kind ?? "",
                    Name: item.Controller?.Name ?? item.Metadata.Name ?? ""))
                .Select(group => new Workload(
                    group.Key.Namespace, group.Key.Kind, group.Key.Name, PlacementOf(group.First()),
                    [.. group.SelectMany(root => ImagesOf(root, children)).Distinct()]))
                .OrderBy(workload => workload.Namespace, StringComparer.Ordinal)
                .ThenBy(workload => workload.Kind, StringComparer.Ordinal)
                .ThenBy(workload => workload.Name, StringComparer.Ordinal),
        ];
    }

    /// <summary>
    /// An object of a custom controller stands for that controller, unless it is an old revision. A static pod never starts elsewhere.
    /// </summary>
    private static bool IsRoot(WorkloadObject item) => item.Status?.IsFinished != true && item.Controller switch
    {
        null => true,
        { Kind: "Node", ApiVersion: "v1" } => false,
        var owner => !WorkloadReader.IsListed(owner) && item is not { Kind: "ReplicaSet", Spec.Replicas: 0 },
    };

    /// <summary>A pod's node name is the scheduler's choice, not a rule.</summary>
    private static Placement PlacementOf(WorkloadObject item) => new(
        item.Kind == "Pod" ? null : item.PodSpec.NodeName, item.PodSpec.NodeSelector, item.PodSpec.Affinity, item.PodSpec.Tolerations);

    private static IEnumerable<ImageUse> ImagesOf(WorkloadObject root, ILookup<string, WorkloadObject> children)
    {
        var pods = PodsOf(root).Concat(children[root.Metadata.Uid ?? ""].SelectMany(PodsOf)).ToList();

        // The template of a ReplicaSet or Job is the one that made its pods. Other templates may be newer than their pods.
        var rewritten = pods.Where(entry => entry.Owner.Kind is "ReplicaSet" or "Job")
            .SelectMany(entry => entry.Owner.PodSpec.ListImages().Except(entry.Pod.PodSpec.ListImages()));
        return root.PodSpec.ListImages().Except(rewritten).Concat(pods.SelectMany(entry => entry.Pod.PodSpec.ListImages()));

        IEnumerable<(WorkloadObject Owner, WorkloadObject Pod)> PodsOf(WorkloadObject owner) => children[owner.Metadata.Uid ?? ""]
            .Where(child => child is { Kind: "Pod", Metadata.DeletionTimestamp: null }).Select(pod => (owner, pod));
    }
}
