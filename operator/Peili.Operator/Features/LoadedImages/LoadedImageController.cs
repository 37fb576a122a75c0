using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Common;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>
/// Reconciles LoadedImages. The shared item has <see cref="LoadPlanner"/> place all copies and uploads, and enqueues the images
/// that need it. The item of an image writes its status, follows its copies, and withdraws its upload if that is abandoned.
/// </summary>
internal sealed class LoadedImageController(
    OperatorOptions options,
    ClusterCache cache,
    ClusterWriter writer,
    ControllerQueue<LoadedImageController> queue,
    LoadPlanner planner,
    AbandonedUploads abandoned,
    AgentReports reports,
    AgentPoller poller,
    AgentAddresses addresses,
    EventRecorder events,
    TimeProvider time) : IEntityController<LoadedImage>, ISharedReconciler
{
    /// <summary>The number of statuses that are enqueued for one moment.</summary>
    private const int StatusBatch = 10;

    /// <summary>Somebody waits for the copies of a new image, and agents announce a change only every two seconds.</summary>
    private static readonly TimeSpan s_copyPollInterval = TimeSpan.FromMilliseconds(200);

    public string SharedSubject => "the LoadedImages";

    public async Task<TimeSpan?> ReconcileSharedAsync(CancellationToken cancellationToken)
    {
        // An incomplete view would make agents drop their copies. The item is enqueued again when the view is complete.
        if (!cache.LoadedImages.HasSynced || !poller.AskedAll.IsCompleted)
        {
            return null;
        }

        var images = cache.LoadedImages.Items.Values.ToList();
        await Parallel.ForEachAsync(FindUploaded(images), cancellationToken, AskAsync);
        var requeueAfter = await planner.PlanAsync(images, cancellationToken);
        EnqueueImages();
        return requeueAfter;
    }

    public async Task<ReconciliationResult<LoadedImage>> ReconcileAsync(LoadedImage image, CancellationToken cancellationToken)
    {
        var uploadDeadline = await abandoned.WithdrawAsync(image, cancellationToken);
        if (planner.Find(image) is not { } planned)
        {
            // The next plan enqueues the image again.
            return ReconciliationResult<LoadedImage>.Success(image, uploadDeadline);
        }

        if (planner.FindNewStatus(planned, image.Status) is { } status)
        {
            await WriteStatusAsync(image, status, cancellationToken);
            RecordLoss(image, status);
        }

        var nextPoll = await PollCopiesAsync(planned, cancellationToken);
        return ReconciliationResult<LoadedImage>.Success(image, Deadlines.Earliest(uploadDeadline, nextPoll));
    }

    /// <summary>The shared item takes the image off the agents' lists.</summary>
    public Task<ReconciliationResult<LoadedImage>> DeletedAsync(LoadedImage image, CancellationToken cancellationToken)
    {
        abandoned.Forget(image.Key.Name);
        return Task.FromResult(ReconciliationResult<LoadedImage>.Success(image));
    }

    /// <summary>
    /// Enqueues the images whose status is outdated, at the rate of writes. A lost node changes hundreds of statuses, and the next plan
    /// must not wait behind them.
    /// </summary>
    private void EnqueueImages()
    {
        var outdated = new List<LoadedImage>();
        foreach (var image in cache.LoadedImages.Items.Values)
        {
            if (planner.Find(image) is not { } planned)
            {
                continue;
            }

            if (planner.FindCopying(planned).Count > 0)
            {
                queue.Add(image.Key.Name);
            }
            else if (planner.FindNewStatus(planned, image.Status) is not null)
            {
                outdated.Add(image);
            }
        }

        // The plugin waits for the status of a new spec.
        var batchTime = TimeSpan.FromSeconds(StatusBatch) / options.WritesPerSecond;
        foreach (var (position, image) in outdated.OrderBy(image => image.Status?.ObservedGeneration == image.Metadata.Generation).Index())
        {
            var batch = position / StatusBatch;
            queue.AddAfter(image.Key.Name, batch * batchTime);
        }
    }

    private async Task WriteStatusAsync(LoadedImage image, LoadedImageStatus status, CancellationToken cancellationToken)
    {
        try
        {
            await writer.ApplyStatusAsync(
                CrdKinds.LoadedImage, image.Key.Name, status, CrdJson.Default.LoadedImageStatus, cancellationToken, mirror: "");
        }
        catch (ApiException gone) when (gone.IsNotFound)
        {
            // It was unloaded meanwhile.
        }
    }

    private void RecordLoss(LoadedImage image, LoadedImageStatus status)
    {
        var generation = image.Metadata.Generation;
        if (LoadStatusReport.SaysLost(status, generation) && !LoadStatusReport.SaysLost(image.Status, generation))
        {
            var message = $"{image.Spec.Image} is lost: no node whose agent responds has it. "
                + "Bring its nodes back, load it again, or unload it if nothing needs it.";
            events.Record(CrdKinds.LoadedImage, image, isWarning: true, EventReasons.ImageLost, "Store", message);
        }
    }

    /// <summary>The nodes of uploads that have just ended. Their last report may still say that the image is lost.</summary>
    private IEnumerable<Node> FindUploaded(List<LoadedImage> images)
    {
        // A new upload may follow a refusal for lack of room, which the node's last report does not show.
        var ended = images.Where(image => image.Spec.Upload is null || planner.Find(image) is null);
        var names = ended.Select(image => image.Status?.UploadNode ?? "").Distinct(StringComparer.Ordinal);
        return names.Select(name => cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, name))).OfType<Node>();
    }

    /// <summary>Queries the nodes that copy an image. A changed report causes a new plan. Returns the time until the next query.</summary>
    private async Task<TimeSpan?> PollCopiesAsync(PlannedImage planned, CancellationToken cancellationToken)
    {
        var copying = planner.FindCopying(planned);

        // Each plan enqueues the image, and must not cause a query.
        var recently = time.GetUtcNow() - (s_copyPollInterval / 2);
        await Parallel.ForEachAsync(copying.Where(node => reports.Of(node.Name)?.AskedAt < recently), cancellationToken, AskAsync);
        return copying.Count > 0 ? s_copyPollInterval : null;
    }

    private async ValueTask AskAsync(Node node, CancellationToken cancellationToken)
    {
        if (addresses.Of(node) is { } agent)
        {
            await poller.AskAsync(agent, cancellationToken);
        }
    }
}
