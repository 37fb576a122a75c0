using System.Diagnostics.CodeAnalysis;
using Peili.Kubernetes.Models;

namespace Peili.Kubernetes.Controllers;

/// <summary>How a reconciliation ended. As in KubeOps.</summary>
/// <typeparam name="TEntity">The kind.</typeparam>
[SuppressMessage("Design", "CA1000:Do not declare static members on generic types", Justification = "KubeOps does.")]
public sealed record ReconciliationResult<TEntity>
    where TEntity : ApiObject
{
    private ReconciliationResult(TEntity entity) => Entity = entity;

    /// <summary>The entity.</summary>
    public TEntity Entity { get; }

    /// <summary>Whether everything is as it should be, or on its way there.</summary>
    public bool IsSuccess => ErrorMessage is null;

    /// <summary>What failed; null for nothing.</summary>
    public string? ErrorMessage { get; private init; }

    /// <summary>The exception behind it, where there is one.</summary>
    public Exception? Error { get; private init; }

    /// <summary>When to reconcile again; null for when something changes.</summary>
    public TimeSpan? RequeueAfter { get; private init; }

    /// <summary>It went well.</summary>
    public static ReconciliationResult<TEntity> Success(TEntity entity, TimeSpan? requeueAfter = null) => new(entity) { RequeueAfter = requeueAfter };

    /// <summary>It failed, and is tried again, later and later.</summary>
    public static ReconciliationResult<TEntity> Failure(TEntity entity, string errorMessage, Exception? error = null) =>
        new(entity) { ErrorMessage = errorMessage, Error = error };
}
