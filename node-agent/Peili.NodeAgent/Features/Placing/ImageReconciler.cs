using Grpc.Core;
using Peili.Hosting;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>
/// Puts images on this node. It is the only loop that does so, and runs once for each list, so that no list waits for another.
/// <code>
/// list                         images                  hold        source
/// ImageSets: LayerFiller       of ImageSets, pulled    LabelHold   peers
/// Bootstrap: BootstrapLayers   for new nodes, pulled   LabelHold   peers, then the registry
/// ImageSets: ImageStager       not pulled yet          LeaseHold   peers; containerd unpacks each layer
/// ImageSets: PinnedCopies      copies, pulled          a pin       none
/// LoadedImages: LoadedCopies   loaded                  PinHold     peers
/// </code>
/// A list has one attempt at a time. <see cref="BlobFetcher"/> moves its bytes, and NodeDisk grants its space.
/// </summary>
internal sealed class ImageReconciler<TImage>(
    string jobName, ImageList<TImage> list, INodeStore store, FailureTable failures, TimeProvider time)
    where TImage : WantedImage
{
    /// <summary>Pulls and kubelet change the store too.</summary>
    private readonly TimeSpan _period = TimeSpan.FromSeconds(1);

    /// <summary>The image of the last attempt that was started.</summary>
    private TImage? _current;

    /// <summary>The time from the last reconcile to the next.</summary>
    private TimeSpan _wait;

    private bool _hasFailed;

    /// <summary>Reconciles until <paramref name="cancellationToken"/> fires. It does not wake up while the list is idle.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await store.WaitForFirstListAsync(cancellationToken);
        try
        {
            while (true)
            {
                await list.InTurnAsync(() => ReconcileAsync(cancellationToken), cancellationToken);
                var timeout = list.IsIdle && !_hasFailed ? Timeout.InfiniteTimeSpan : _wait;
                await using var timer = time.CreateTimer(_ => list.Changed.Set(), null, timeout, Timeout.InfiniteTimeSpan);
                await list.Changed.WaitAsync(cancellationToken);
            }
        }
        finally
        {
            await list.InTurnAsync(EndAttemptAsync, CancellationToken.None);
        }
    }

    private async Task ReconcileAsync(CancellationToken cancellationToken)
    {
        _hasFailed = false;
        await TryAsync(() => RecordFinishedAttemptAsync(cancellationToken));
        await TryAsync(() => list.UpdateHoldsAsync(cancellationToken));
        if (!_hasFailed)
        {
            failures.Clear(jobName, list.Holds);
        }

        var missing = list.ListMissing();
        if (_current is not null && !missing.Contains(_current))
        {
            await EndAttemptAsync();
        }

        // A timer rounds down to milliseconds, and must not fire before the pause ends.
        var pauses = missing.Select(image => image.Retry.Remaining(time)).Where(pause => pause > TimeSpan.Zero);
        _wait = pauses.Select(pause => pause + TimeSpan.FromMilliseconds(1)).Append(_period).Min();
        if (_current?.Attempt is null && missing.FirstOrDefault(IsDue) is { } next)
        {
            StartAttempt(next);
        }
    }

    private bool IsDue(TImage image)
    {
        // The snapshot of the store lags, so an image may still seem to be missing right after its success.
        var wasJustPlaced = image.PlacedAt is { } placedAt && time.GetElapsedTime(placedAt) < _period;
        return !wasJustPlaced && image.Retry.IsDue(time);
    }

    private void StartAttempt(TImage image)
    {
        var cancellation = new CancellationTokenSource();
        var failure = TryPlaceAsync(image, cancellation.Token);
        image.Attempt = new Attempt(failure, cancellation);
        _current = image;
        failure.GetAwaiter().OnCompleted(list.Changed.Set);
    }

    private async Task<Exception?> TryPlaceAsync(TImage image, CancellationToken cancellationToken)
    {
        try
        {
            await list.PlaceAsync(image, cancellationToken);
            return null;
        }
#pragma warning disable CA1031 // Whatever it is concerns this image: the list reports it, and the other images go on.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return failure;
        }
    }

    private async Task RecordFinishedAttemptAsync(CancellationToken cancellationToken)
    {
        if (_current is not { Attempt: { Failure.IsCompleted: true } attempt } image)
        {
            return;
        }

        await image.EndAttemptAsync();
        var failure = await attempt.Failure;
        if (failure is null)
        {
            image.Retry.Reset();
            image.PlacedAt = time.GetTimestamp();
        }
        else
        {
            image.Retry.Pause(time);
        }

        await list.RecordAsync(image, failure, cancellationToken);
    }

    private Task EndAttemptAsync() => _current?.EndAttemptAsync() ?? Task.CompletedTask;

    /// <summary>A failed step does not skip the others, and is repeated in the next period.</summary>
    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (Exception failure) when (failure is RpcException or IOException or UnauthorizedAccessException)
        {
            // The watcher reports a containerd that is away.
            if (failure is not RpcException { StatusCode: StatusCode.Unavailable or StatusCode.Cancelled })
            {
                failures.Record(Failure.Of(jobName, list.Holds, failure));
            }

            _hasFailed = true;
        }
    }
}
