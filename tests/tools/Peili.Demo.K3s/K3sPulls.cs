using System.Security.Cryptography;

namespace Peili.Demo.K3s;

/// <summary>Pulls images through kubelet, with pods. The images contain no program, so a pod ends after its pull.</summary>
internal static class K3sPulls
{
    private const string State = "{.status.containerStatuses[0].imageID}|{.status.containerStatuses[0].state.waiting}";

    /// <summary>Pulls an image on a node. The first attempt must succeed.</summary>
    /// <exception cref="InvalidOperationException">It failed; the message has kubelet's error.</exception>
    internal static Task PullAsync(this K3sCluster cluster, K3sNode node, string image, CancellationToken cancellationToken) =>
        cluster.PullAsync(node, image, secret: null, cancellationToken);

    /// <summary>The same for a pod with the pull secret of this name.</summary>
    internal static async Task PullAsync(
        this K3sCluster cluster, K3sNode node, string image, string? secret, CancellationToken cancellationToken)
    {
        if (await cluster.TryPullAsync(node, image, secret, cancellationToken) is { } error)
        {
            throw new InvalidOperationException($"{node.Name} did not pull {image}: {error}");
        }
    }

    /// <summary>Returns kubelet's error if its first attempt fails, or null.</summary>
    internal static async Task<string?> TryPullAsync(
        this K3sCluster cluster, K3sNode node, string image, string? secret, CancellationToken cancellationToken)
    {
        var pod = $"pull-{RandomNumberGenerator.GetHexString(6, lowercase: true)}";
        var secrets = secret is null ? "[]" : $$"""[{"name":"{{secret}}"}]""";
        var spec = $$"""{"nodeName":"{{node.Name}}","automountServiceAccountToken":false,"imagePullSecrets":{{secrets}}}""";
        var overrides = $$"""{"apiVersion":"v1","spec":{{spec}}}""";
        await cluster.KubectlAsync($"run {pod} --image={image} --restart=Never --overrides={overrides}", cancellationToken);
        var state = await ClusterState.UntilAsync(
            $"{node.Name} has pulled {image}",
            () => cluster.KubectlAsync($"get pod {pod} -o jsonpath={State}", cancellationToken),
            seen => IsPulled(seen) || HasFailed(seen),
            cancellationToken);
        await cluster.KubectlAsync($"delete pod {pod} --wait=false", cancellationToken);
        return IsPulled(state) ? null : state[1..];
    }

    private static bool IsPulled(string state) => !state.StartsWith('|');

    private static bool HasFailed(string state) => state.Contains("ImagePull", StringComparison.Ordinal);
}
