using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>The changes that wake <see cref="NodeController"/>.</summary>
internal sealed class NodeWatches(
    ControllerQueue<NodeController> queue,
    NodeController controller,
    ControllerRunner runner,
    ClusterCache cache,
    AgentReports reports) : IControllerWatches
{
    public void Subscribe()
    {
        cache.Mirrors.SubscribeToSpecs(queue.AddAllNodes);
        cache.Nodes.Subscribe(key => queue.Add(key.Name));
        cache.Statuses.Subscribe(key => queue.Add(key.Name));
        cache.Pods.Subscribe(key =>
        {
            if (cache.Pods.Items.GetValueOrDefault(key)?.TargetNode is { } node)
            {
                queue.Add(node);
            }
        });
        reports.Changed += queue.Add;
    }

    public Task RunAsync(CancellationToken cancellationToken) =>
        runner.RunAsync(queue, controller, cache.Nodes, name => new($"Node {name}", cache.MirrorOf(name)), cancellationToken);
}
