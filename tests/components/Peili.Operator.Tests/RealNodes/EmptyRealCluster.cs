namespace Peili.Operator.Tests.RealNodes;

/// <summary>Two nodes that the tests of installation share. Each test finds them without Peili, and deletes its RegistryMirrors.</summary>
public sealed class EmptyRealCluster : IAsyncDisposable
{
    private RealCluster? _cluster;

    /// <summary>Starts the cluster, or removes what the last test has installed.</summary>
    internal async Task<RealCluster> GetAsync()
    {
        if (_cluster is null)
        {
            _cluster = await RealCluster.StartAsync(nodes: 2);
            return _cluster;
        }

        await DeleteAsync(_cluster, "namespaces");
        await DeleteAsync(_cluster, "customresourcedefinitions,clusterroles,clusterrolebindings");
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
