namespace Peili.Operator.Tests.RealNodes;

/// <summary>The operator's PodDisruptionBudget with a real scheduler and disruption controller.</summary>
[Collection(typeof(InstallationCluster))]
public sealed class LastNodeTests(EmptyRealCluster shared)
{
    [Fact]
    public async Task Drain_of_the_only_node_evicts_both_replicas()
    {
        var cluster = await shared.GetAsync(nodes: 1);
        await cluster.InstallAsync();

        await cluster.KubectlAsync("drain", cluster.Nodes[0].Name, "--ignore-daemonsets", "--timeout=300s");

        (await cluster.KubectlAsync("get", "pods", "-n", "peili-system", "-o", "jsonpath={.items[*].spec.nodeName}")).ShouldBeEmpty();
    }
}
