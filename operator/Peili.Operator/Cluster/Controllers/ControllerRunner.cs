using Peili.AgentApi;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Watching;
using Peili.Operator.Common;

namespace Peili.Operator.Cluster.Controllers;

/// <summary>
/// Runs a controller on its queue, and measures each reconcile. A failure is logged, recorded for the condition Degraded, and retried
/// with a backoff. It delays no other item.
/// </summary>
internal sealed partial class ControllerRunner(
    OperatorMeter meter, ReconcileFailures failures, Refusals refusals, ILogger<ControllerRunner> logger)
{
    /// <summary>Runs the queue's workers until the token fires.</summary>
    /// <param name="queue">The names to reconcile.</param>
    /// <param name="controller">The controller.</param>
    /// <param name="informer">Has the objects with these names.</param>
    /// <param name="describe">Returns the subject for a name.</param>
    /// <param name="stoppingToken">Ends the workers.</param>
    public Task RunAsync<TEntity>(
        ControllerQueue queue,
        IEntityController<TEntity> controller,
        Informer<TEntity> informer,
        Func<string, ReconcileSubject> describe,
        CancellationToken stoppingToken)
        where TEntity : ApiObject, new()
    {
        return queue.Items.RunAsync(queue.Workers, MeasureAsync, (key, exception) => Report(SubjectOf(key), exception), stoppingToken);

        async Task<TimeSpan?> MeasureAsync(string key, CancellationToken cancellationToken)
        {
            var subject = SubjectOf(key).Name;
            var requeueAfter = await refusals.TrackAsync(
                subject, () => meter.MeasureAsync(queue.Name, () => ReconcileAsync(key, cancellationToken)));
            failures.Clear(subject);
            return requeueAfter;
        }

        Task<TimeSpan?> ReconcileAsync(string key, CancellationToken cancellationToken) =>
            key == ControllerQueue.SharedKey && controller is ISharedReconciler shared
                ? shared.ReconcileSharedAsync(cancellationToken)
                : controller.ReconcileAsync(informer, new NamespacedName(null, key), cancellationToken);

        ReconcileSubject SubjectOf(string key) =>
            key == ControllerQueue.SharedKey && controller is ISharedReconciler shared ? new(shared.SharedSubject) : describe(key);
    }

    private void Report(ReconcileSubject subject, Exception exception)
    {
        // Refusals has the rejected writes.
        if (exception is not ApiException { IsRefused: true })
        {
            failures.Record(subject.Name, subject.Mirror, exception);
        }

        if (exception is ApiException or AgentUnreachableException or InvalidDataException or ReconciliationException)
        {
            LogFailed(subject.Name, exception.Message);
        }
        else
        {
            LogUnexpected(exception, subject.Name);
        }
    }

    [LoggerMessage(EventId = 120, Level = LogLevel.Warning, Message = "Reconcile of {Item} failed, retrying: {Reason}")]
    private partial void LogFailed(string item, string reason);

    [LoggerMessage(EventId = 121, Level = LogLevel.Error, Message = "Reconcile of {Item} failed unexpectedly, retrying")]
    private partial void LogUnexpected(Exception exception, string item);
}
