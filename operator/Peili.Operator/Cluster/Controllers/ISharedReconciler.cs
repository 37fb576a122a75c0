namespace Peili.Operator.Cluster.Controllers;

/// <summary>
/// A controller whose objects share state, such as the one list of images that each agent gets. That state is one more item on the
/// controller's queue, <see cref="ControllerQueue.SharedKey"/>. The queue has one worker, so the state needs no lock.
/// </summary>
internal interface ISharedReconciler
{
    /// <summary>The name of the shared state in logs and conditions.</summary>
    string SharedSubject { get; }

    /// <summary>Reconciles the shared state. Returns the time until its next deadline; null if it has none.</summary>
    Task<TimeSpan?> ReconcileSharedAsync(CancellationToken cancellationToken);
}
