using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Common;
using Peili.Operator.Features.ImageSets.Workloads;

namespace Peili.Operator.Features.ImageSets;

/// <summary>The changes that wake <see cref="ImageSetController"/>.</summary>
internal sealed class ImageSetWatches(
    ControllerQueue<ImageSetController> queue,
    ImageSetController controller,
    ControllerRunner runner,
    ClusterCache cache,
    AgentReports reports,
    WorkloadCache workloads) : IControllerWatches
{
    /// <summary>Without ImageSets, only an agent with an outdated list needs anything, and that is not urgent.</summary>
    private static readonly TimeSpan s_cleanupDelay = TimeSpan.FromSeconds(5);

    public void Subscribe()
    {
        cache.ImageSets.Subscribe(key =>
        {
            queue.AddSoon(ControllerQueue.SharedKey);
            queue.AddSoon(key.Name);
        });
        cache.Pods.Subscribe(key =>
        {
            if (cache.Pods.Items.GetValueOrDefault(key) is not { } pod)
            {
                // It may have been the last one that mounted the ConfigMap.
                EnqueueShared();
            }
            else if (pod.Metadata.Labels?.GetValueOrDefault(PullPod.SetLabel) is { } set)
            {
                queue.AddSoon(set);
            }
        });
        cache.Nodes.Subscribe(_ =>
        {
            EnqueueShared();
            controller.EnqueueAll();
        });
        cache.ConfigMaps.Subscribe(_ => EnqueueShared());
        cache.Secrets.Subscribe(_ => controller.EnqueueAll());
        cache.Mirrors.SubscribeToSpecs(controller.EnqueueAll);
        workloads.Changed += controller.EnqueueAll;
        reports.Changed += node =>
        {
            // The shared item enqueues the sets if the node's images have changed.
            EnqueueShared();
            var hasJustFallenSilent = reports.Of(node) is { } report && report.UnreachableSince == report.AskedAt;
            if (hasJustFallenSilent)
            {
                controller.EnqueueAll();
            }
        };

        void EnqueueShared()
        {
            if (cache.ImageSets.Items.Count > 0)
            {
                queue.AddSoon(ControllerQueue.SharedKey);
            }
            else
            {
                queue.AddAfter(ControllerQueue.SharedKey, s_cleanupDelay);
            }
        }
    }

    public Task RunAsync(CancellationToken cancellationToken) => Together.RunAsync(
        cancellationToken,
        token => runner.RunAsync(queue, controller, cache.ImageSets, name => new($"ImageSet {name}"), token),
        token => queue.AddSharedAfterAsync(cache.ImageSets.WaitForSyncAsync(token), token),
        workloads.RunAsync);
}
