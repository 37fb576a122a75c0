using Peili.Delivery;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.Install;

/// <summary>Peili's pods on nodes that are down. No kubelet confirms their deletion, so they would keep their namespace for ever.</summary>
internal static class StrandedPods
{
    /// <summary>Deletes them by force. A kubelet that returns stops the pods that no longer exist.</summary>
    public static async Task DeleteAsync(ApiClient client, string space, CancellationToken cancellationToken)
    {
        var pods = (await client.ListAsync(Kinds.Pod, OwnResources.In(space), cancellationToken)).Items;
        if (pods.Count == 0)
        {
            return;
        }

        var reachable = await ListReachableNodesAsync(client, cancellationToken);
        foreach (var pod in pods.Where(pod => !reachable.Contains(pod.Spec?.NodeName ?? "")))
        {
            await client.ForceDeleteAsync(Kinds.Pod, pod.Key, cancellationToken);
        }
    }

    public static async Task<HashSet<string>> ListReachableNodesAsync(ApiClient client, CancellationToken cancellationToken)
    {
        var nodes = await client.ListAsync(CoreKinds.Node, new ListOptions(), cancellationToken);
        return nodes.Items.Where(node => !node.IsUnreachable).Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
    }
}
