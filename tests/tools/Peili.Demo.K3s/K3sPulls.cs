using System.Security.Cryptography;

namespace Peili.Demo.K3s;

/// <summary>Pulls images through kubelet, with pods. The images contain no program, so a pod ends after its pull.</summary>
internal static class K3sPulls
{
    private const string State = "{.status.containerStatuses[0].imageID}|{.status.containerStatuses[0].state.waiting}";

    /// <summary>Pulls an image on a node. The first attempt must succeed.</summary>
    /// <exception cref="InvalidOperationException">It failed; the message has kubelet's error.</exception>
    internal static async Task PullAsync(this K3sCluster cluster, K3sNode node, string image, CancellationToken cancellationToken)
    {
        var pod = $"pull-{RandomNumberGenerator.GetHexString(6, lowercase: true)}";
        var overrides = $$$"""{"apiVersion":"v1","spec":{"nodeName":"{{{node.Name}}}","automountServiceAccountToken":false}}""";
        await cluster.KubectlAsync($"run {pod} --image={image} --restart=Never --overrides={overrides}", cancellationToken);
        var state = await ClusterState.UntilAsync(
            $"{node.Name} has pulled {image}",
            () => cluster.KubectlAsync($"get pod {pod} -o jsonpath={State}", cancellationToken),
            seen => IsPulled(seen) || HasFailed(seen),
            cancellationToken);
        await cluster.KubectlAsync($"delete pod {pod} --wait=false", cancellationToken);
        if (!IsPulled(state))
        {
            throw new InvalidOperationException($"{node.Name} did not pull {image}: {state[1..]}");
        }
    }

    private static bool IsPulled(string state) => !state.StartsWith('|');

    private static bool HasFailed(string state) => state.Contains("ImagePull", StringComparison.Ordinal);
}
