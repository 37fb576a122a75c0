using Peili.Delivery;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Controllers;

namespace Peili.Operator.Features.Delivery;

/// <summary>The changes that wake <see cref="DeliveryController"/>.</summary>
internal sealed class DeliveryWatches(
    ControllerQueue<DeliveryController> queue,
    DeliveryController controller,
    ControllerRunner runner,
    ClusterCache cache) : IControllerWatches
{
    /// <summary>The plugin labels the first nodes just after it has written the ConfigMap of Peili's own images.</summary>
    private static readonly TimeSpan s_labelDelay = TimeSpan.FromSeconds(2);

    public void Subscribe()
    {
        cache.Nodes.Subscribe(key => queue.Add(key.Name));
        cache.Pods.Subscribe(EnqueueIfStuck);

        // The status changes when another node's agent starts, which makes that node a source.
        cache.Mirrors.Subscribe(_ =>
        {
            foreach (var pod in cache.Pods.Items.Keys)
            {
                EnqueueIfStuck(pod);
            }
        });
        cache.ConfigMaps.Subscribe(key =>
        {
            foreach (var node in key.Name == OwnImages.ConfigMap ? cache.Nodes.Items.Keys : [])
            {
                queue.AddAfter(node.Name, s_labelDelay);
            }
        });

        void EnqueueIfStuck(NamespacedName pod)
        {
            if (cache.Pods.Items.GetValueOrDefault(pod) is { IsAgent: true, LacksImage: true, Spec.NodeName: { } node })
            {
                queue.Add(node);
            }
        }
    }

    public Task RunAsync(CancellationToken cancellationToken) => runner.RunAsync(
        queue, controller, cache.Nodes, name => new($"the delivery of images to {name}", cache.MirrorOf(name)), cancellationToken);
}
