using Peili.Kubernetes.Models;
using Peili.Kubernetes.Queues;
using Peili.Kubernetes.Watching;

namespace Peili.Kubernetes.Controllers;

/// <summary>The work of a <see cref="WorkQueue{TItem}"/> on one entity: its controller gets it as the informer has it.</summary>
public static class EntityReconciler
{
    /// <summary>Reconciles the entity of this key, or what is left of it.</summary>
    /// <returns>When to do it again; null for when something changes.</returns>
    /// <exception cref="ReconciliationException">The controller returned a failure that has no exception of its own, which is thrown otherwise.</exception>
    public static async Task<TimeSpan?> ReconcileAsync<TEntity>(
        this IEntityController<TEntity> controller, Informer<TEntity> informer, NamespacedName key, CancellationToken cancellationToken)
        where TEntity : ApiObject, new()
    {
        ArgumentNullException.ThrowIfNull(controller);
        ArgumentNullException.ThrowIfNull(informer);
        var result = await (informer.Items.TryGetValue(key, out var entity)
            ? controller.ReconcileAsync(entity, cancellationToken)
            : controller.DeletedAsync(new TEntity { Metadata = new ObjectMeta { Namespace = key.Namespace, Name = key.Name } }, cancellationToken));
        return result.IsSuccess ? result.RequeueAfter : throw result.Error ?? new ReconciliationException(result.ErrorMessage!);
    }
}
