using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>
/// The images that are to be on this node for one purpose. A list defines what is missing, and how it is held.
/// <see cref="ImageReconciler{TImage}"/> decides when anything happens. It calls all methods but <see cref="PlaceAsync"/> in turn.
/// </summary>
internal abstract class ImageList<TImage> : IDisposable
    where TImage : WantedImage
{
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Wakes the reconciler. The list sets it when its images change.</summary>
    public WakeSignal Changed { get; } = new();

    /// <summary>The objects that hold its images in containerd, for the report of a failure.</summary>
    public abstract string Holds { get; }

    /// <summary>True if there is nothing to do until <see cref="Changed"/> is set.</summary>
    public abstract bool IsIdle { get; }

    /// <summary>Releases the holds of images that are no longer wanted, and repairs the others.</summary>
    public virtual Task UpdateHoldsAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns the images that need an attempt, the most important first. The attempt of any other is cancelled.</summary>
    public abstract IReadOnlyList<TImage> ListMissing();

    /// <summary>Makes one attempt: it chooses the blobs and their <see cref="IHold"/> for <see cref="BlobFetcher"/>, or throws.</summary>
    public abstract Task PlaceAsync(TImage image, CancellationToken cancellationToken);

    /// <summary>Turns the end of an attempt into the state that the operator gets. The failure is null after a success.</summary>
    public abstract Task RecordAsync(TImage image, Exception? failure, CancellationToken cancellationToken);

    /// <summary>Runs a change of the images' holds or attempts. No other change runs meanwhile.</summary>
    public async Task InTurnAsync(Func<Task> change, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            await change();
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();
}
