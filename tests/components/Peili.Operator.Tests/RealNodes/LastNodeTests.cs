namespace Peili.Operator.Tests.RealNodes;

/// <summary>The operator's PodDisruptionBudget with a real scheduler and disruption controller.</summary>
public sealed class LastNodeTests
{
    [Fact]
    public async Task Drain_of_the_only_node_evicts_both_replicas()
    {
        await using var cluster = await RealCluster.StartAsync(nodes: 1);
        await cluster.InstallAsync();

        await cluster.KubectlAsync("drain", cluster.Nodes[0].Name, "--ignore-daemonsets", "--timeout=300s");

        (await cluster.KubectlAsync("get", "pods", "-n", "peili-system", "-o", "jsonpath={.items[*].spec.nodeName}")).ShouldBeEmpty();
    }
}
