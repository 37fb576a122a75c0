namespace Peili.Operator.Tests.RealNodes;

/// <summary>Nodes that the tests of installation share. Each test finds them without Peili, and deletes its RegistryMirrors.</summary>
public sealed class EmptyRealCluster : IAsyncDisposable
{
    private RealCluster? _cluster;

    /// <summary>Starts the cluster, or removes what the last test has installed and gives it this number of schedulable nodes.</summary>
    internal async Task<RealCluster> GetAsync(int nodes = 2)
    {
        // Only a failed test leaves a RegistryMirror, and perhaps no operator that would give its nodes back.
        if (_cluster is not null && (await _cluster.Kubernetes.KubectlAsync(["get", "registrymirrors", "-o", "name"])).Output.Length > 0)
        {
            await _cluster.DisposeAsync();
            _cluster = null;
        }

        if (_cluster is null)
        {
            _cluster = await RealCluster.StartAsync(nodes: nodes);
            return _cluster;
        }

        await _cluster.EndedPods.ReportAsync();
        await DeleteAsync(_cluster, "namespaces");
        await DeleteAsync(_cluster, "customresourcedefinitions,clusterroles,clusterrolebindings");
        await _cluster.RestoreNodesAsync(nodes);
        return _cluster;
    }

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static async Task DeleteAsync(RealCluster cluster, string kinds)
    {
        var names = await cluster.KubectlAsync("get", kinds, "-o", "name");
        var ours = names.Split('\n').Where(name => name.Contains("peili", StringComparison.Ordinal)).ToArray();
        if (ours.Length > 0)
        {
            await cluster.KubectlAsync(["delete", "--ignore-not-found", "--timeout=300s", .. ours]);
        }
    }
}
