using Peili.Crds;
using Peili.Delivery;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Bytes that containerd got from the agents, over all nodes.</summary>
/// <param name="FromPeers">From other nodes: what upstream did not have to send.</param>
/// <param name="FromRelay">Those of them that came from nodes that were still downloading.</param>
/// <param name="FromLocal">From the nodes' own stores.</param>
/// <param name="Since">When the count began; null if it has only the agents that run, each from its start.</param>
internal sealed record SavedOverview(long FromPeers, long FromRelay, long FromLocal, DateTimeOffset? Since)
{
    /// <param name="nodes">All NodeMirrorStatuses.</param>
    /// <param name="ended">The sum of the agents that have ended; null if the user may not read it.</param>
    public static SavedOverview Of(IReadOnlyList<NodeMirrorStatus> nodes, SavingsTotal? ended)
    {
        var total = (ended ?? SavingsTotal.None).Add(nodes);
        return new(total.FromPeers, total.FromRelay, total.FromLocal, ended is null ? null : total.Since);
    }

    public static async Task<SavingsTotal> ReadEndedAsync(Installation installation, CancellationToken cancellationToken)
    {
        var key = new NamespacedName(installation.Namespace, SavingsTotal.ConfigMapName);
        var map = await installation.Client.GetAsync(CoreKinds.ConfigMap, key, cancellationToken);
        return SavingsTotal.Parse(map?.Field("data").Text(SavingsTotal.Key));
    }
}
