using System.Security.Cryptography;

namespace Peili.Demo.K3s;

/// <summary>Waits for grants. A grant follows its pull by a moment, and needs the registry.</summary>
internal static class K3sGrants
{
    /// <summary>Waits until <c>kubectl peili coverage</c> finds a grant for an image that a node has pulled.</summary>
    internal static async Task WaitForGrantAsync(this K3sCluster cluster, string image, CancellationToken cancellationToken)
    {
        var workload = $"grant-{RandomNumberGenerator.GetHexString(6, lowercase: true)}"; // coverage checks only the images of workloads
        await cluster.KubectlAsync($"create deployment {workload} --image={image} --replicas=0", cancellationToken);
        await ClusterState.UntilAsync(
            $"{image} has a grant",
            () => cluster.PluginAsync($"coverage --selector app={workload} --skip-sandbox --output json", cancellationToken),
            report => HasGrant(report, "Everybody") || HasGrant(report, "Credentials"),
            cancellationToken);
        await cluster.KubectlAsync($"delete deployment {workload}", cancellationToken);
    }

    private static bool HasGrant(string report, string grant) => report.Contains($"\"grant\": \"{grant}\"", StringComparison.Ordinal);
}
