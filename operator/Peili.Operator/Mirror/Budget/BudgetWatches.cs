using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Budget;

/// <summary>The changes that wake <see cref="BudgetController"/>.</summary>
internal sealed class BudgetWatches(
    ControllerQueue<BudgetController> queue,
    BudgetController controller,
    ControllerRunner runner,
    ClusterCache cache,
    OperatorOptions options) : IControllerWatches
{
    public void Subscribe()
    {
        queue.Add(options.Namespace);
        cache.OperatorPods.Subscribe(_ => queue.Add(options.Namespace));
        cache.Pods.Subscribe(_ => queue.AddSoon(options.Namespace));
        cache.Nodes.Subscribe(_ => queue.AddSoon(options.Namespace));
        cache.ConfigMaps.Subscribe(_ => queue.AddSoon(options.Namespace));
        cache.Mirrors.SubscribeToSpecs(() => queue.AddSoon(options.Namespace));
    }

    public Task RunAsync(CancellationToken cancellationToken) =>
        runner.RunAsync(queue, controller, cache.Namespaces, _ => new("the operator's PodDisruptionBudget"), cancellationToken);
}
