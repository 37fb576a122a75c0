using Peili.Kubernetes.Models;

namespace Peili.Kubernetes.Controllers;

/// <summary>Brings what belongs to an entity to where its spec wants it. As in KubeOps.</summary>
/// <typeparam name="TEntity">The kind.</typeparam>
public interface IEntityController<TEntity>
    where TEntity : ApiObject
{
    /// <summary>Reconciles an entity that is there, also one that waits for its finalizers.</summary>
    Task<ReconciliationResult<TEntity>> ReconcileAsync(TEntity entity, CancellationToken cancellationToken);

    /// <summary>Removes what is left of an entity that is gone. Only its namespace and name are known.</summary>
    Task<ReconciliationResult<TEntity>> DeletedAsync(TEntity entity, CancellationToken cancellationToken);
}
