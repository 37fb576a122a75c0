using System.Threading.Channels;
using Peili.Containerd;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// Follows the ingests of all sessions. The agent never sees upstream's responses, so an origin's ingest shows whether its download
/// works. While it does, the origin renews its lease at the trackers. If it stalls, the lease is released and one more node tries.
/// However a download ends, the trackers hear of it at once: a lease expires only if this agent dies or hangs.
/// </summary>
internal sealed partial class IngestFollower(
    AgentOptions options,
    BlobSessions sessions,
    ILocalContainerd containerd,
    PullTable pulls,
    SlowParents slow,
    RegistryPolicy policy,
    IOverlayHost overlay,
    Announcements announcements,
    TimeProvider time,
    ILogger<IngestFollower> logger)
{
    private static readonly TimeSpan s_idlePeriod = TimeSpan.FromSeconds(10);

    /// <summary>Null only wakes the loop. The next heartbeat makes up for a lost change.</summary>
    private readonly Channel<GrowingBlob?> _changes =
        Channel.CreateBounded<GrowingBlob?>(new BoundedChannelOptions(4096) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly StallDetector _stalls = new(time);
    private long _heartbeatAt;

    private IEnumerable<BlobSession> Origins => sessions.Active.Where(session => session.IsOrigin);

    /// <summary>Runs until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        containerd.TryWatchIngests(OnChange);
        sessions.Begun = () => _changes.Writer.TryWrite(null);
        await overlay.WaitForStartAsync(cancellationToken);
        using var timer = new PeriodicTimer(TransferTiming.Heartbeat, time);
        var tick = timer.WaitForNextTickAsync(cancellationToken).AsTask();
        var change = _changes.Reader.WaitToReadAsync(cancellationToken).AsTask();
        while (true)
        {
            await await Task.WhenAny(tick, change);
            while (_changes.Reader.TryRead(out var blob))
            {
                if (blob is not null)
                {
                    Follow(blob);
                }
            }

            change = change.IsCompleted ? _changes.Reader.WaitToReadAsync(cancellationToken).AsTask() : change;
            if (tick.IsCompleted)
            {
                Heartbeat();
                tick = timer.WaitForNextTickAsync(cancellationToken).AsTask();
            }

            // An idle agent wakes rarely.
            var isBusy = !containerd.TryWatchIngests(OnChange) || sessions.Count > 0 || sessions.JustCommitted.Any();
            var period = isBusy ? TransferTiming.Heartbeat : s_idlePeriod;
            if (period != timer.Period)
            {
                timer.Period = period;
                _heartbeatAt = time.GetTimestamp();
                _stalls.Reset();
            }
        }
    }

    private void OnChange(GrowingBlob blob, GrowingBlobState state) => _changes.Writer.TryWrite(blob);

    private void Follow(GrowingBlob blob)
    {
        if (sessions.Find(blob.Digest) is { } session)
        {
            Update(session);
        }
        else if (blob.State == GrowingBlobState.Fetching && policy.Offers(blob.Digest, []))
        {
            // containerd began it before this agent started, or without asking it.
            sessions.Begin(blob).BecomeOrigin(wasClosedShort: false);
        }
    }

    private void Heartbeat()
    {
        pulls.Rates.Settle(time.GetElapsedTime(_heartbeatAt), Origins.Any(origin => !origin.IsSmall));
        _heartbeatAt = time.GetTimestamp();
        foreach (var session in sessions.Active)
        {
            Update(session);
        }

        RenewLeases([.. Origins]);
        foreach (var gateway in sessions.Active.Where(session => session is { Role.State: BlobState.Gateway, IsLive: true }))
        {
            Report(gateway, LeasePhase.Assigned);
        }

        pulls.FindIdle().FindAll(pull => pull.Manifest is { } manifest && HasActiveLayer(manifest)).ForEach(pull => pull.KeepAlive());
        slow.Review();
        sessions.ForgetCommitted();
        announcements.WithdrawUnlisted(blob => sessions.FindRecent(blob) is not null && containerd.HasBlob(blob));
        pulls.FinishIdle();
    }

    /// <summary>Counts a session's new bytes, and ends it with its ingest.</summary>
    private void Update(BlobSession session)
    {
        var ingest = session.Ingest;
        var state = ingest.State;
        session.Pull?.KeepAlive();
        var download = session.Role.Download;
        if (download is not null)
        {
            var all = sessions.Active.Select(other => other.Role.Download?.Progress).OfType<DownloadProgress>();
            var growth = _stalls.AddLength(download.Progress, session.Received, all);
            pulls.Rates.AddDirect(session.Pull?.Registry, growth);
            session.CountUpstreamBytes();
        }
        else if (options.Relay.IsOn)
        {
            session.Writeback.Advance(ingest);
        }

        if (state is GrowingBlobState.Waiting or GrowingBlobState.Fetching || !sessions.End(session))
        {
            return;
        }

        var isCommitted = state == GrowingBlobState.Committed;
        if (isCommitted && policy.Offers(session.Digest, session.Names))
        {
            // A release would make the next node an origin. The announcement sends it here instead.
            announcements.AddCommitted(session.Digest);
        }
        else
        {
            Report(session, !isCommitted && HasFailed(session) ? LeasePhase.Failed : LeasePhase.Released);
        }

        if (isCommitted && download is { StartsAtOnce: true } && session is { IsSmall: true, Pull.Registry: { } registry })
        {
            pulls.Rates.AddLatency(registry, time.GetElapsedTime(download.StartedAt));
        }
    }

    /// <summary>
    /// Returns true if a download that has ended was refused, and not cancelled. containerd reports neither. But a cancelled pull was
    /// receiving bytes, if only of other layers. containerd writes a mebibyte at a time, so an earlier cancellation counts as a refusal.
    /// </summary>
    private bool HasFailed(BlobSession session) =>
        session is { Role.Download: { } download, Pull: { } pull }
        && pulls.StateOf(pull).SinceProgress >= time.GetElapsedTime(download.StartedAt);

    /// <summary>Returns true if a layer of a manifest is being received. containerd fetches it once, for all pulls.</summary>
    private bool HasActiveLayer(Digest manifest)
    {
        try
        {
            return sessions.Count > 0 && containerd.TryReadChildren(manifest) is { } layers
                && layers.Any(layer => sessions.Find(layer.Digest) is not null);
        }
        catch (IOException exception)
        {
            LogUnreadable(manifest, exception.Message);
            return false;
        }
    }

    private void RenewLeases(List<BlobSession> origins)
    {
        if (origins.Count == 0)
        {
            _stalls.Reset();
        }

        if (_stalls.NeedsSockets)
        {
            _stalls.AddSocketBytes(containerd.ReadNewSocketBytes(overlay.AdvertisedAddress?.Port ?? 0), origins.Count);
        }
        else
        {
            containerd.ResetSocketBytes();
        }

        var relayed = sessions.Active.Count(session => session is { IsOrigin: false, IsLive: true });
        var areSlotsTaken = relayed >= PullBehavior.DownloadSlots;
        foreach (var origin in origins)
        {
            // A request may have found it another source meanwhile.
            var role = origin.Role;
            if (role.Download is not { Progress: var progress } || origin.IsFailing)
            {
                continue;
            }

            var mayBeQueued = sessions.RequeuesDownloads && !progress.HasGrown;
            PullState? pull = role.IsInPieces && origin.Pull is not null ? pulls.StateOf(origin.Pull) : null;
            var isStalled = _stalls.IsStalled(progress, origins.Count, mayBeQueued || role.IsInPieces, pull);
            if (!isStalled || (mayBeQueued && areSlotsTaken))
            {
                origin.KeepAlive();
                Report(origin, origin.Ingest.Length > 0 ? LeasePhase.Fetching : LeasePhase.Assigned);
            }
            else if (origin.IsLive)
            {
                origin.KeepAlive(TimeSpan.Zero);
                Report(origin, LeasePhase.Released);
                LogStalled(origin.Digest, origin.Ingest.Length);
            }
        }
    }

    private void Report(BlobSession origin, LeasePhase phase)
    {
        if (options.Relay.IsOn)
        {
            overlay.Node?.ReportLease(origin.Key, phase, origin.Ingest.Length);
        }
    }

    [LoggerMessage(EventId = 431, Level = LogLevel.Information, Message =
        "The download of {Digest} from upstream has stalled at byte {Offset}. Other nodes no longer wait for it")]
    private partial void LogStalled(Digest digest, long offset);

    [LoggerMessage(EventId = 435, Level = LogLevel.Debug, Message = "Cannot read manifest {Digest}: {Reason}")]
    private partial void LogUnreadable(Digest digest, string reason);
}
