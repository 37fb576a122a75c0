namespace Peili.Operator.Cluster.Controllers;

/// <summary>Maps changes to the queue of one controller, and runs its workers. Only the leader calls it.</summary>
internal interface IControllerWatches
{
    /// <summary>Subscribes to all changes. Informers also report the objects that exist already.</summary>
    void Subscribe();

    /// <summary>Runs the controller until the token fires.</summary>
    Task RunAsync(CancellationToken cancellationToken);
}
