using System.Text.Json.Nodes;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>One cluster for the tests of a collection, with the operator installed and a RegistryMirror that has every node.</summary>
public sealed class SharedRealCluster : IAsyncDisposable
{
    private RealCluster? _cluster;

    /// <summary>The cluster, as every test begins with it.</summary>
    internal async Task<RealCluster> GetAsync(JsonObject? mirrorSpec = null)
    {
        if (_cluster is null)
        {
            _cluster = await RealCluster.StartAsync();
            await _cluster.InstallAsync();
        }

        await _cluster.EndedPods.ReportAsync();
        await _cluster.ApplyMirrorAsync("default", mirrorSpec);
        await _cluster.WaitUntilReadyAsync();
        return _cluster;
    }

    /// <summary>The same after a test that has changed nodes or agents: three nodes, no workload, and no rollout under way.</summary>
    internal async Task<RealCluster> GetSettledAsync(JsonObject? mirrorSpec = null)
    {
        if (_cluster is not null)
        {
            // A node that is removed takes the logs of its pods with it.
            await _cluster.EndedPods.ReportAsync();
            await _cluster.KubectlAsync("delete", "imagesets,deployments,statefulsets,jobs", "--all", "--wait=false");
            await _cluster.KubectlAsync("delete", "pods", "--all", "--force");
            await _cluster.RestoreNodesAsync(3);
        }

        var cluster = await GetAsync(mirrorSpec);
        await cluster.KubectlAsync("rollout", "status", "-n", "peili-system", "deployments,daemonsets", "--timeout=300s");
        const string peersAndReady = """jsonpath={range .items[*].status}{.overlay.alive}{.conditions[?(@.type=="Ready")].status},{end}""";
        await RealCluster.IsTrueAsync(
            async () => await cluster.KubectlAsync("get", "nodemirrorstatus", "-o", peersAndReady) == "3True,3True,3True,",
            "the nodes mirror and know each other");
        await cluster.WaitUntilReadyAsync();
        return cluster;
    }

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;
}
