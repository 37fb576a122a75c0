using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Cluster;

/// <summary>The pull secrets of the operator's own pod. The agents' image is usually in the same registry.</summary>
internal sealed class OperatorPullSecrets(ApiClient client, OperatorOptions options)
{
    private IReadOnlyList<LocalObjectReference>? _secrets;

    /// <summary>Gives them to a pod with the agents' image, or to the template of one, unless it has its own.</summary>
    /// <exception cref="ApiException">The operator's pod cannot be read.</exception>
    public async Task LendAsync(JsonNode pod, CancellationToken cancellationToken)
    {
        // A pod's pull secrets cannot change.
        _secrets ??= await ReadAsync(cancellationToken);
        AgentPod.SetDefaultPullSecrets(pod, _secrets);
    }

    private async Task<IReadOnlyList<LocalObjectReference>> ReadAsync(CancellationToken cancellationToken)
    {
        if (options.PodName is not { } name)
        {
            return [];
        }

        var pod = await client.GetAsync(Kinds.Pod, new NamespacedName(options.Namespace, name), cancellationToken);
        return pod?.Spec?.ImagePullSecrets ?? [];
    }
}
