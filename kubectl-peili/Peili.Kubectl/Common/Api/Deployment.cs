using k8s.Models;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Common.Api;

/// <summary>The operator's Deployment, as far as it counts here.</summary>
[KubernetesEntity(Group = "apps", ApiVersion = "v1", Kind = "Deployment", PluralName = "deployments")]
internal sealed record Deployment : ApiObject
{
    public DeploymentSpec? Spec { get; init; }

    public DeploymentStatus? Status { get; init; }
}
