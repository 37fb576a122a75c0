using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Common;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>The changes that wake <see cref="LoadedImageController"/>.</summary>
internal sealed class LoadedImageWatches(
    ControllerQueue<LoadedImageController> queue,
    LoadedImageController controller,
    ControllerRunner runner,
    ClusterCache cache,
    AgentReports reports,
    AgentPoller poller,
    LoadInputs loadInputs) : IControllerWatches
{
    public void Subscribe()
    {
        cache.LoadedImages.Subscribe(key =>
        {
            if (loadInputs.UpdateImage(key))
            {
                queue.Add(ControllerQueue.SharedKey);
            }

            queue.Add(key.Name);
        });
        cache.Mirrors.SubscribeToSpecs(() => queue.Add(ControllerQueue.SharedKey));
        cache.Nodes.Subscribe(key => EnqueueIfChanged(key.Name));
        reports.Changed += EnqueueIfChanged;

        void EnqueueIfChanged(string node)
        {
            if (!loadInputs.Update(node))
            {
                return;
            }

            var loading = reports.Of(node)?.Reply?.Loading;
            if (loading is { Copies.Count: > 0 })
            {
                // The plugin may be waiting for this copy.
                queue.Add(ControllerQueue.SharedKey);
            }
            else if (cache.LoadedImages.Items.Count > 0 || loading is { Version: not 0 })
            {
                // Also without LoadedImages: a node that was down during the last unload returns with its names.
                queue.AddSoon(ControllerQueue.SharedKey);
            }
        }
    }

    public Task RunAsync(CancellationToken cancellationToken) => Together.RunAsync(
        cancellationToken,
        token => runner.RunAsync(queue, controller, cache.LoadedImages, name => new($"LoadedImage {name}"), token),
        token => queue.AddSharedAfterAsync(Task.WhenAll(cache.LoadedImages.WaitForSyncAsync(token), poller.AskedAll), token));
}
