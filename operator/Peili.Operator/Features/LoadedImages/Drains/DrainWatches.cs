using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Common;

namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>The changes that wake <see cref="DrainController"/>.</summary>
internal sealed class DrainWatches(
    ControllerQueue<DrainController> queue,
    DrainController controller,
    ControllerRunner runner,
    ClusterCache cache,
    AgentReports reports,
    AgentPoller poller) : IControllerWatches
{
    public void Subscribe()
    {
        cache.LoadedImages.Subscribe(_ => Enqueue());
        cache.Mirrors.SubscribeToSpecs(Enqueue);
        cache.Pods.Subscribe(EnqueueIfGuard);
        cache.ConfigMaps.Subscribe(EnqueueIfGuard);
        reports.Changed += _ => EnqueueIfLoaded();
        cache.Nodes.Subscribe(key =>
        {
            if (cache.Nodes.Items.GetValueOrDefault(key) is { IsLeaving: true })
            {
                // The budgets already hold all drains but one. That one evicts its guard at once, unless the rules change first.
                queue.AddSoon(ControllerQueue.SharedKey);
            }
            else
            {
                EnqueueIfLoaded();
            }
        });

        void EnqueueIfGuard(NamespacedName key)
        {
            if (key.Name.StartsWith(GuardPod.Name, StringComparison.Ordinal))
            {
                Enqueue();
            }
        }

        void EnqueueIfLoaded()
        {
            if (cache.LoadedImages.Items.Count > 0)
            {
                Enqueue();
            }
        }

        // A drain may follow a load or an uncordon at once. A plan reads all images and nodes, so the delay grows with them.
        void Enqueue() => queue.AddAfter(
            ControllerQueue.SharedKey, TimeSpan.FromMilliseconds(20 + cache.LoadedImages.Items.Count + (cache.Nodes.Items.Count * 0.4)));
    }

    public Task RunAsync(CancellationToken cancellationToken) => Together.RunAsync(
        cancellationToken,
        token => runner.RunAsync(queue, controller, cache.Nodes, name => new($"the guard pod of {name}", cache.MirrorOf(name)), token),
        token => queue.AddSharedAfterAsync(Task.WhenAll(cache.LoadedImages.WaitForSyncAsync(token), poller.AskedAll), token));
}
