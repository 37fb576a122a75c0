using System.Globalization;

namespace Peili.Demo.K3s;

/// <summary>The nodes share Docker's disk, which is often fuller than a node's. By default, loads stop at 84.5 % of it.</summary>
internal static class K3sDisk
{
    private const int FullPercent = 80;

    /// <summary>k3s evicts pods above this usage.</summary>
    private const int EvictionPercent = 95;

    /// <summary>Raises the limit of loads if the disk is nearly that full, and waits for the new agents.</summary>
    internal static async Task AllowLoadsAsync(this K3sCluster cluster, CancellationToken cancellationToken)
    {
        var table = await cluster.Nodes[0].RunAsync(cancellationToken, "df", "-P", K3sNode.DefaultDataDirectory);
        var usage = table.Split(' ').First(word => word.EndsWith('%')).TrimEnd('%');
        if (int.Parse(usage, CultureInfo.InvariantCulture) < FullPercent)
        {
            return;
        }

        var patch = $$"""{"spec":{"keepLayers":{"releasePercent":{{EvictionPercent}}""" + "}}}";
        var generation = await cluster.KubectlAsync(
            $"patch registrymirror default --type=merge --patch={patch} --output=jsonpath={{.metadata.generation}}", cancellationToken);
        await cluster.KubectlAsync(
            $"wait registrymirror default --for=jsonpath={{.status.observedGeneration}}={generation} --timeout=1m", cancellationToken);
        await cluster.KubectlAsync("rollout status -n peili-system daemonset/peili-default-k3s --timeout=5m", cancellationToken);
        await cluster.KubectlAsync("wait registrymirror default --for=condition=Ready --timeout=5m", cancellationToken);
    }
}
