using System.Threading.Channels;
using Grpc.Core;
using Peili.AgentApi;
using Peili.Containerd;
using Peili.NodeAgent.Layers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Staging;

/// <summary>
/// Reconciles containerd with the operator's list of images to stage: it runs one attempt at a time, and ends the leases of images that
/// were pulled, left the list or lost their place on the disk. See docs/design/staging.md.
/// </summary>
internal sealed partial class ImageStager(
    ImageStoreWatcher watcher,
    RegistryPolicy policy,
    LayerKeeper keeper,
    StagingWorker worker,
    StagingLeases leases,
    StagingDisk disk,
    TimeProvider time,
    ILogger<ImageStager> logger) : IDisposable
{
    /// <summary>Other programs fill the disk too. Staging reacts before the keeper of layers does.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_sweepPeriod = TimeSpan.FromMinutes(1);
    private static readonly StagingResult s_readOnly = new(StagingState.NotAllowed, "the node is only inspected, or was released");
    private static readonly StagingResult s_notShared = new(StagingState.NotAllowed, "the image is not shared") { IsFinal = true };

    private readonly Channel<bool> _changed =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private readonly long[] _ended = new long[Enum.GetValues<StagingOutcome>().Length];
    private readonly Lock _listLock = new();
    private volatile StagingList _list = StagingList.Empty;

    /// <summary>Held for one reconcile. It guards the fields below.</summary>
    private readonly SemaphoreSlim _gate = new(1);
    private StagingList _reconciled = StagingList.Empty;
    private Attempt? _attempt;
    private long _sweptAt;
    private string? _fault;

    /// <summary>True at the start, because an earlier process may have left leases.</summary>
    private bool _isSweepDue = true;

    /// <summary>The images of the last request.</summary>
    public StagingList List => _list;

    public StagingStatus Report() => _list.Report(worker.Progress.Count);

    public long CountEnded(StagingOutcome outcome) => Interlocked.Read(ref _ended[(int)outcome]);

    /// <summary>Replaces the list.</summary>
    /// <exception cref="ArgumentException">The request has too many images.</exception>
    public StageReply Stage(StageRequest request)
    {
        lock (_listLock)
        {
            _list = _list.Replace(request);
        }

        _changed.Writer.TryWrite(true);
        return new StageReply();
    }

    /// <summary>Gives up all images, after the node was released. Returns the error; null if no lease is left.</summary>
    public async Task<string?> ReleaseAllAsync()
    {
        var hadImages = _list.Images.Count > 0;
        Stage(new StageRequest());
        return hadImages ? await TryReconcileAsync(CancellationToken.None) : null;
    }

    /// <summary>Stages images until <paramref name="cancellationToken"/> fires. Without images it does not wake up.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await watcher.WaitForFirstListAsync(cancellationToken);
        try
        {
            while (true)
            {
                _changed.Reader.TryRead(out _);
                var isIdle = await TryReconcileAsync(cancellationToken) is null && _list.Images.All(image => image.Result.IsFinal);
                await using var timer = isIdle ? null : time.CreateTimer(_ => _changed.Writer.TryWrite(true), null, s_period, s_period);
                await _changed.Reader.WaitToReadAsync(cancellationToken);
            }
        }
        finally
        {
            await CancelAttemptAsync();
        }
    }

    public void Dispose() => _gate.Dispose();

    private async Task<string?> TryReconcileAsync(CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken);
        try
        {
            await ReconcileAsync(_list, cancellationToken);
            return _fault = null;
        }
        catch (Exception exception) when (exception is RpcException or IOException or UnauthorizedAccessException)
        {
            // The watcher reports a containerd that is away.
            if (_fault is null && exception is not RpcException { StatusCode: StatusCode.Unavailable or StatusCode.Cancelled })
            {
                LogReconcileFailed(exception.Message);
            }

            return _fault = exception.Message;
        }
        finally
        {
            _gate.Release();
        }
    }

    private async Task ReconcileAsync(StagingList list, CancellationToken cancellationToken)
    {
        await EndUnwantedAsync(list);
        if (_attempt is { Result.IsCompleted: true } finished)
        {
            await CancelAttemptAsync();
            await FinishAsync(list, finished.Image, await finished.Result, cancellationToken);
        }

        if (_isSweepDue || time.GetElapsedTime(_sweptAt) >= s_sweepPeriod)
        {
            await SweepAsync(list, waitForCollection: false, cancellationToken);
        }

        // An attempt ends by itself on a full disk, and its own image may be the one to go.
        if (_attempt is null)
        {
            while (list.Images.LastOrDefault(image => image.Lease is not null) is { } last && disk.ReadRoom() < 0)
            {
                await EvictAsync(list, last, cancellationToken);
            }

            _attempt = SelectNext(list) is { } next ? Start(next) : null;
        }
    }

    /// <summary>Ends the attempt and the leases of images that left the list, were pulled, or may not be staged.</summary>
    private async Task EndUnwantedAsync(StagingList list)
    {
        foreach (var image in list == _reconciled ? [] : _reconciled.Images.Except(list.Images))
        {
            await EndAsync(image, IsPulled(image) ? StagingOutcome.Pulled : StagingOutcome.Unused, image.Result);
        }

        _reconciled = list;
        var mayWrite = list.Images.Count == 0 || keeper.MayWrite;
        foreach (var image in list.Images.Where(image => image.Result.State != StagingState.Pulled))
        {
            if (IsPulled(image))
            {
                await EndAsync(image, StagingOutcome.Pulled, StagingResult.Pulled);
            }
            else if (!image.Result.IsFinal && !mayWrite)
            {
                await EndAsync(image, StagingOutcome.Unused, s_readOnly);
            }
            else if (image.Result == s_readOnly)
            {
                image.Result = StagingResult.Staging;
            }
        }
    }

    private bool IsPulled(ListedImage image) => image.Request?.Digest is { } digest && watcher.Current?.ImagesOf(digest).Count > 0;

    private ListedImage? SelectNext(StagingList list)
    {
        var now = time.GetUtcNow();
        return list.Images.FirstOrDefault(image => image.NeedsAttempt && image.Result != s_readOnly && image.RetryAt <= now);
    }

    private Attempt Start(ListedImage image)
    {
        var cancellation = new CancellationTokenSource();
        var result = policy.Check(image.Request!) is null ? worker.AttemptAsync(image, cancellation.Token) : Task.FromResult(s_notShared);
        result.GetAwaiter().OnCompleted(() => _changed.Writer.TryWrite(true));
        return new Attempt(image, result, cancellation);
    }

    private async Task FinishAsync(StagingList list, ListedImage image, StagingResult result, CancellationToken cancellationToken)
    {
        if (result.NeededBytes is { } needed && await TryMakeRoomAsync(list, image, needed, cancellationToken))
        {
            return;
        }

        if (result == StagingResult.Staged)
        {
            (image.Result, image.MinRoom) = (result, 0);
            LogStaged(image.Name, image.Bytes);
            return;
        }

        if (result == StagingResult.DiskFull)
        {
            await EvictAsync(list, image, cancellationToken);

            // The present room was too little, whatever the estimate says.
            image.MinRoom = Math.Max(image.MinRoom, disk.ReadRoom() / 4 * 5);
            return;
        }

        if (result.State != image.Result.State)
        {
            LogNotStaged(result.State == StagingState.Failed ? LogLevel.Warning : LogLevel.Information, image.Name, result.Message);
        }

        // After a failure that may pass, the lease keeps the finished layers for the next attempt.
        image.Result = result;
        image.BackOff(time.GetUtcNow());
        if (result.IsFinal)
        {
            await EndAsync(image, StagingOutcome.Failed, result);
        }
    }

    private async Task<bool> TryMakeRoomAsync(StagingList list, ListedImage image, long needed, CancellationToken cancellationToken)
    {
        while (needed - disk.ReadRoom() is > 0 and var missing)
        {
            if (list.SelectVictim(image, missing) is not { } victim)
            {
                return false;
            }

            await EvictAsync(list, victim, cancellationToken);
        }

        return true;
    }

    private async Task EvictAsync(StagingList list, ListedImage image, CancellationToken cancellationToken)
    {
        // Without this, an image that is larger than its estimate would be staged and evicted in turn.
        image.MinRoom = Math.Max(image.MinRoom, image.Bytes);
        await EndAsync(image, StagingOutcome.Evicted, StagingResult.DiskFull);
        image.BackOff(time.GetUtcNow());
        LogNotStaged(LogLevel.Information, image.Name, image.Result.Message);
        await SweepAsync(list, waitForCollection: true, cancellationToken);
    }

    private async Task EndAsync(ListedImage image, StagingOutcome outcome, StagingResult result)
    {
        if (_attempt?.Image == image)
        {
            await CancelAttemptAsync();
        }

        image.Result = result;
        if (image.Lease is not null)
        {
            image.DropLease();
            _isSweepDue = true;
            Interlocked.Increment(ref _ended[(int)outcome]);
        }
    }

    private async Task SweepAsync(StagingList list, bool waitForCollection, CancellationToken cancellationToken)
    {
        await leases.SweepAsync(list.Images, _attempt?.Image, waitForCollection, cancellationToken);
        (_isSweepDue, _sweptAt) = (false, time.GetTimestamp());
    }

    private async Task CancelAttemptAsync()
    {
        if (Interlocked.Exchange(ref _attempt, null) is { } attempt)
        {
            await attempt.Cancellation.CancelAsync();
            await ((Task)attempt.Result).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            attempt.Cancellation.Dispose();
        }
    }

    [LoggerMessage(EventId = 1220, Level = LogLevel.Information, Message = "Staged {Image}, with {Bytes} bytes on disk")]
    private partial void LogStaged(string image, long bytes);

    [LoggerMessage(EventId = 1221, Message = "Cannot stage {Image}: {Reason}")]
    private partial void LogNotStaged(LogLevel level, string image, string reason);

    [LoggerMessage(EventId = 1222, Level = LogLevel.Warning, Message = "Cannot update the leases of staged images, retrying: {Reason}")]
    private partial void LogReconcileFailed(string reason);

    private sealed record Attempt(ListedImage Image, Task<StagingResult> Result, CancellationTokenSource Cancellation);
}
