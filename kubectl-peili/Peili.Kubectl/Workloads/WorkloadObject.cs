using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Workloads;

/// <summary>A pod, or an object of any kind that has a pod template.</summary>
internal sealed record WorkloadObject : ApiObject
{
    public WorkloadSpec? Spec { get; init; }

    public WorkloadStatus? Status { get; init; }

    /// <summary>The spec of its pods.</summary>
    public WorkloadSpec PodSpec => (Spec?.JobTemplate?.Spec ?? Spec)?.Template?.Spec ?? Spec ?? new WorkloadSpec();

    /// <summary>The object that manages it; null for none.</summary>
    public OwnerReference? Controller => Metadata.OwnerReferences?.FirstOrDefault(owner => owner.Controller == true);
}
