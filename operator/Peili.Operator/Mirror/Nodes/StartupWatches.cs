using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>The changes that wake <see cref="StartupController"/>.</summary>
internal sealed class StartupWatches(
    ControllerQueue<StartupController> queue,
    StartupController controller,
    ControllerRunner runner,
    ClusterCache cache,
    AgentReports reports,
    NodeRegistrations registrations,
    OperatorOptions options) : IControllerWatches
{
    public void Subscribe()
    {
        registrations.Subscribe();
        cache.Mirrors.SubscribeToSpecs(queue.AddAllNodes);
        cache.Nodes.Subscribe(key => queue.Add(key.Name));
        cache.Pods.Subscribe(key =>
        {
            if (cache.Pods.Items.GetValueOrDefault(key) is { IsAgent: true, Spec.NodeName: { } node })
            {
                EnqueueIfTainted(node);
            }
        });
        reports.Changed += EnqueueIfTainted;
    }

    public Task RunAsync(CancellationToken cancellationToken) =>
        runner.RunAsync(queue, controller, cache.Nodes, name => new($"the start of Node {name}", cache.MirrorOf(name)), cancellationToken);

    private void EnqueueIfTainted(string node)
    {
        if (cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, node))?.HasStartupTaint(options.StartupTaint) == true)
        {
            queue.Add(node);
        }
    }
}
