using k8s.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubernetes.Models;

/// <summary>Who holds something for a while.</summary>
[KubernetesEntity(Group = "coordination.k8s.io", ApiVersion = "v1", Kind = "Lease", PluralName = "leases")]
public sealed record Lease : ApiObject
{
    /// <summary>The kind.</summary>
    public static ResourceKind<Lease> ResourceKind { get; } = ResourceKinds.Of(ModelJson.Default.Lease);

    /// <summary>Who holds it, and since when.</summary>
    public LeaseSpec Spec { get; init => field = value ?? new LeaseSpec(); } = new();
}
