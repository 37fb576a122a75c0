using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Installation;

/// <summary>The changes that wake <see cref="InstallationController"/>.</summary>
internal sealed class InstallationWatches(
    ControllerQueue<InstallationController> queue,
    InstallationController controller,
    ControllerRunner runner,
    ClusterCache cache,
    AgentReports reports,
    OperatorOptions options) : IControllerWatches
{
    public void Subscribe()
    {
        queue.Add(options.Namespace);
        cache.Mirrors.SubscribeToSpecs(() => queue.Add(options.Namespace));
        cache.Nodes.Subscribe(_ => queue.AddSoon(options.Namespace));
        cache.SubscribeToInstallationObjects(() => queue.AddSoon(options.Namespace));
        cache.Pods.Subscribe(key =>
        {
            if (cache.Pods.Items.GetValueOrDefault(key) is null or { IsAgent: true })
            {
                queue.AddSoon(options.Namespace);
            }
        });
        reports.ReachabilityChanged += node =>
        {
            // With a ready pod the node can be a seed either way. A new leader gets thousands of such first answers.
            if (cache.AgentPodOn(node) is not { IsReady: true })
            {
                queue.AddSoon(options.Namespace);
            }
        };
        reports.Changed += _ =>
        {
            if (controller.IsRotating)
            {
                queue.AddSoon(options.Namespace);
            }
        };
    }

    public Task RunAsync(CancellationToken cancellationToken) =>
        runner.RunAsync(queue, controller, cache.Namespaces, _ => new("the installation"), cancellationToken);
}
