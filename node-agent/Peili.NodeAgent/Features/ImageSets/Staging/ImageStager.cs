using Grpc.Core;
using Peili.AgentApi;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;

namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>
/// The images that the operator wants staged. The lease of one ends when it is pulled, leaves the list, or loses its place on the disk.
/// See docs/architecture.md.
/// </summary>
internal sealed partial class ImageStager(
    INodeStore store,
    RegistryPolicy policy,
    StagingWorker worker,
    StagingLeases leases,
    NodeDisk disk,
    TimeProvider time,
    ILogger<ImageStager> logger) : ImageList<ListedImage>, IDiskTenant
{
    private static readonly TimeSpan s_sweepPeriod = TimeSpan.FromMinutes(1);

    /// <summary>The time in which the operator repeats its list to a restarted agent.</summary>
    private static readonly TimeSpan s_inheritanceGrace = TimeSpan.FromMinutes(5);

    private readonly long _startedAt = time.GetTimestamp();
    private readonly long[] _ended = new long[Enum.GetValues<StagingOutcome>().Length];
    private readonly Lock _listLock = new();
    private volatile StagingList _list = StagingList.Empty;

    /// <summary>The list that the leases follow. It and the fields below change only in turn.</summary>
    private volatile StagingList _applied = StagingList.Empty;
    private long _sweptAt;

    /// <summary>True at the start, because an earlier process may have left leases.</summary>
    private bool _isSweepDue = true;

    /// <summary>The images of the last request.</summary>
    public StagingList List => _list;

    public override string Holds => "the leases of staged images";

    public override bool IsIdle => !leases.HasInherited && _list.Images.All(image => image.Result.IsFinal);

    public DiskUse Use => DiskUse.StagedImages;

    public bool UsesSpace => leases.HasInherited || _applied.Images.Any(image => image.Lease is not null);

    public long EvictableBytes => _applied.Images.Sum(image => image.Bytes);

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

        Changed.Set();
        return new StageReply();
    }

    /// <summary>Gives up all images, after the node was released. Returns the error; null if no lease is left.</summary>
    public async Task<string?> ReleaseAllAsync()
    {
        var mayHaveLeases = _list.Images.Count > 0 || leases.MayHaveInherited;
        Stage(new StageRequest());
        return mayHaveLeases ? await TryInTurnAsync(UpdateHoldsAsync, CancellationToken.None) : null;
    }

    public async Task ReleaseExcessAsync(CancellationToken cancellationToken)
    {
        if (UsesSpace && await TryInTurnAsync(EvictExcessAsync, cancellationToken) is { } failure)
        {
            LogEvictionFailed(failure);
        }
    }

    public override async Task UpdateHoldsAsync(CancellationToken cancellationToken)
    {
        await EndUnwantedAsync(_list);
        if (!NeedsInherited() || (leases.HasInherited && !disk.MayWrite))
        {
            _isSweepDue |= leases.DropInherited();
        }

        if (_isSweepDue || time.GetElapsedTime(_sweptAt) >= s_sweepPeriod)
        {
            await SweepAsync(waitForCollection: false, cancellationToken);
            disk.ReportUse();
        }
    }

    public override IReadOnlyList<ListedImage> ListMissing() =>
        [.. _applied.Images.Where(image => image.NeedsAttempt && image.Result != StagingResult.ReadOnly)];

    public override Task PlaceAsync(ListedImage image, CancellationToken cancellationToken)
    {
        NotSharedException.ThrowIfExcluded(policy, image.Request!);
        return worker.StageAsync(image, cancellationToken);
    }

    public override async Task RecordAsync(ListedImage image, Exception? failure, CancellationToken cancellationToken)
    {
        if (failure is null)
        {
            image.Result = StagingResult.Staged;
            image.MinRoom = 0;
            LogStaged(image.Name, image.Bytes);
        }
        else if (failure is NoRoomException { NeededBytes: null })
        {
            await EvictAsync(image, hasFilledDisk: true, cancellationToken);
        }
        else if (failure is NoRoomException { NeededBytes: { } needed } && await TryMakeRoomAsync(image, needed, cancellationToken))
        {
            image.Retry.Reset();
        }
        else
        {
            await RecordFailureAsync(image, StagingResult.Of(failure));
        }
    }

    /// <summary>An image takes over its layers from an earlier process only in its attempt, which may have to wait long.</summary>
    private bool NeedsInherited()
    {
        if (_applied == StagingList.Empty)
        {
            return time.GetElapsedTime(_startedAt) < s_inheritanceGrace;
        }

        return _applied.Images.Any(image => image.NeedsAttempt && !image.HasLackedRoom);
    }

    private async Task RecordFailureAsync(ListedImage image, StagingResult result)
    {
        if (result.State != image.Result.State)
        {
            LogNotStaged(result.State == StagingState.Failed ? LogLevel.Warning : LogLevel.Information, image.Name, result.Message);
        }

        // After a failure that may pass, the lease keeps the finished layers for the next attempt.
        image.Result = result;
        if (result.IsFinal)
        {
            await EndAsync(image, StagingOutcome.Failed, result);
        }
    }

    /// <summary>Ends the attempts and the leases of images that left the list, were pulled, or may not be staged.</summary>
    private async Task EndUnwantedAsync(StagingList list)
    {
        if (list != _applied)
        {
            foreach (var image in _applied.Images.Except(list.Images))
            {
                await EndAsync(image, IsPulled(image) ? StagingOutcome.Pulled : StagingOutcome.Unused, image.Result);
            }

            _applied = list;
        }

        var mayWrite = list.Images.Count == 0 || disk.MayWrite;
        foreach (var image in list.Images.Where(image => image.Result.State != StagingState.Pulled))
        {
            if (IsPulled(image))
            {
                await EndAsync(image, StagingOutcome.Pulled, StagingResult.Pulled);
            }
            else if (!image.Result.IsFinal && !mayWrite)
            {
                await EndAsync(image, StagingOutcome.Unused, StagingResult.ReadOnly);
            }
            else if (image.Result == StagingResult.ReadOnly)
            {
                image.Result = StagingResult.Staging;
            }
        }
    }

    private bool IsPulled(ListedImage image) => image.Request?.Digest is { } digest && store.Snapshot.ImagesOf(digest).Count > 0;

    private async Task EvictExcessAsync(CancellationToken cancellationToken)
    {
        await DropInheritedUnlessRoomAsync(0, cancellationToken);
        while (_applied.Images.LastOrDefault(image => image.Lease is not null) is { } last && disk.ReadRoom(Use) < 0)
        {
            last.Retry.Pause(time);
            await EvictAsync(last, hasFilledDisk: last.Attempt is not null, cancellationToken);
            Changed.Set();
        }
    }

    /// <summary>Evicts less important images for one that needs their space. Returns false if they are too small.</summary>
    private async Task<bool> TryMakeRoomAsync(ListedImage image, long needed, CancellationToken cancellationToken)
    {
        image.HasLackedRoom = true;
        if (leases.HasInherited && _applied.Images.Any(other => other.AwaitsFirstAttempt))
        {
            // The space may be that of listed images. After their attempts it is known what an eviction would free.
            return false;
        }

        await DropInheritedUnlessRoomAsync(needed, cancellationToken);
        while (needed - disk.ReadRoom(Use) is > 0 and var missing)
        {
            if (_applied.SelectVictim(image, missing) is not { } victim)
            {
                return false;
            }

            victim.Retry.Pause(time);
            await EvictAsync(victim, hasFilledDisk: false, cancellationToken);
        }

        return true;
    }

    private async Task DropInheritedUnlessRoomAsync(long needed, CancellationToken cancellationToken)
    {
        if (leases.HasInherited && disk.ReadRoom(Use) < needed)
        {
            _isSweepDue |= leases.DropInherited();
            await SweepAsync(waitForCollection: true, cancellationToken);
        }
    }

    private async Task EvictAsync(ListedImage image, bool hasFilledDisk, CancellationToken cancellationToken)
    {
        // Without this, an image that is larger than its estimate would be staged and evicted in turn.
        image.MinRoom = Math.Max(image.MinRoom, image.Bytes);
        await EndAsync(image, StagingOutcome.Evicted, StagingResult.DiskFull);
        LogNotStaged(LogLevel.Information, image.Name, image.Result.Message);
        await SweepAsync(waitForCollection: true, cancellationToken);
        if (hasFilledDisk)
        {
            // The present room was too little, whatever the estimate says.
            image.MinRoom = Math.Max(image.MinRoom, disk.ReadRoom(Use) / 4 * 5);
        }
    }

    private async Task EndAsync(ListedImage image, StagingOutcome outcome, StagingResult result)
    {
        await image.EndAttemptAsync();
        image.Result = result;
        if (image.Lease is not null)
        {
            image.DropLease();
            _isSweepDue = true;
            Interlocked.Increment(ref _ended[(int)outcome]);
        }
    }

    private async Task SweepAsync(bool waitForCollection, CancellationToken cancellationToken)
    {
        await leases.SweepAsync(_applied.Images, waitForCollection, cancellationToken);
        _isSweepDue = false;
        _sweptAt = time.GetTimestamp();
    }

    /// <summary>Runs a change for a caller other than the reconciler. Returns the error; null on success.</summary>
    private async Task<string?> TryInTurnAsync(Func<CancellationToken, Task> change, CancellationToken cancellationToken)
    {
        try
        {
            await InTurnAsync(() => change(cancellationToken), cancellationToken);
            return null;
        }
        catch (Exception failure) when (failure is RpcException or IOException or UnauthorizedAccessException)
        {
            // The reconciler repeats the sweep, and warns if that fails too.
            Changed.Set();
            return failure.Message;
        }
    }

    [LoggerMessage(EventId = 1220, Level = LogLevel.Information, Message = "Staged {Image}, with {Bytes} bytes on disk")]
    private partial void LogStaged(string image, long bytes);

    [LoggerMessage(EventId = 1221, Message = "Cannot stage {Image}: {Reason}")]
    private partial void LogNotStaged(LogLevel level, string image, string reason);

    [LoggerMessage(EventId = 1223, Level = LogLevel.Debug, Message = "Cannot evict staged images, retrying: {Reason}")]
    private partial void LogEvictionFailed(string reason);
}
