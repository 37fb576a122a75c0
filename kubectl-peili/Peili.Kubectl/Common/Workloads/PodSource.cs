using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>One sort of pod of a workload: a template, or a real pod that has none.</summary>
/// <param name="Kind">The kind of the workload.</param>
/// <param name="Name">The name of the workload.</param>
/// <param name="Origin">The object with the template, or the pod.</param>
internal sealed record PodSource(string Kind, string Name, WorkloadObject Origin)
{
    /// <summary>The newest real pod of the template; null for none.</summary>
    public WorkloadObject? NewestPod { get; init; }

    /// <summary>The owner that a new pod of the template would have, which webhooks may look at.</summary>
    public OwnerReference? PodOwner { get; init; }

    /// <summary>The pods that were read with it.</summary>
    public PullingPods PullingPods { get; init; } = new([]);

    public string Namespace => Origin.Metadata.Namespace ?? "";
}
