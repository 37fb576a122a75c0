using Peili.Crds.BuiltIn;

namespace Peili.Kubectl.Common.Api;

/// <summary>What has become of a Deployment.</summary>
internal sealed record DeploymentStatus
{
    public long? ObservedGeneration { get; init; }

    public int Replicas { get; init; }

    public int UpdatedReplicas { get; init; }

    public int ReadyReplicas { get; init; }

    public IReadOnlyList<PodCondition>? Conditions { get; init; }
}
