namespace Peili.Kubectl.Common.Workloads;

/// <summary>Finds the pods that show that a registry has accepted the pull secrets of a workload.</summary>
/// <param name="all">All objects that were read.</param>
internal sealed class PullingPods(IEnumerable<WorkloadObject> all)
{
    /// <summary>With another pull policy, a pod may have found the image on its node.</summary>
    private readonly ILookup<(string? Namespace, string Image), WorkloadObject> _alwaysPulling = all
        .Where(item => item is { HasPulled: true, PodSpec.ImagePullSecrets: [_, ..] })
        .SelectMany(pod => pod.PodSpec!.ListImages().Where(use => use.PullPolicy == "Always"), (pod, use) => (Pod: pod, use.Image))
        .ToLookup(entry => (entry.Pod.Metadata.Namespace, entry.Image), entry => entry.Pod);

    /// <summary>Returns the pull of the workload's newest pod, and the last pull of each image by any pod of its namespace.</summary>
    /// <param name="source">The workload.</param>
    /// <param name="admitted">The spec that its next pod would have.</param>
    public IEnumerable<PodPull> Find(PodSource source, WorkloadSpec admitted)
    {
        var own = source.Origin.IsPod ? source.Origin : source.NewestPod;
        if (own is { HasPulled: true } && HasOnlySecretsOf(own, admitted))
        {
            yield return new PodPull(own.Metadata.Uid, own.PulledAt);
        }

        foreach (var use in admitted.ListImages())
        {
            var others = _alwaysPulling[(source.Namespace, use.Image)].Where(pod => HasOnlySecretsOf(pod, admitted));
            if (others.MaxBy(pod => pod.PulledAt) is { } last)
            {
                yield return new PodPull(last.Metadata.Uid, last.PulledAt, use.Image);
            }
        }
    }

    private static bool HasOnlySecretsOf(WorkloadObject pod, WorkloadSpec admitted) =>
        pod.PodSpec?.ImagePullSecrets is [_, ..] secrets && !secrets.Except(admitted.ImagePullSecrets ?? []).Any();
}
