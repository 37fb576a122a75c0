using System.Runtime.CompilerServices;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Reads a content's bytes in order, from one source after the other. <see cref="SourceFinder"/> finds the next source, and
/// <see cref="FetchPolicy"/> decides when to leave a slow one.
/// </summary>
internal sealed class BlobFetch : IDisposable
{
    /// <summary>Enough for 30 GB from several nodes, in a mebibyte.</summary>
    private const int MaxParts = 32_768;

    /// <summary>A child that keeps up is at most one step of its parent's containerd behind.</summary>
    private const long MinBacklog = 2 * TransferLimits.IngestStep;

    private readonly HashSet<Contributor> _contributors = [];
    private readonly List<SentPart> _parts = [];
    private readonly SourceFinder _finder;
    private readonly FetchContext _context;
    private readonly FetchServices _services;
    private readonly OwnLinkCheck _ownLink;
    private readonly StallWatch _watch;
    private readonly bool _maySplit;
    private readonly Func<ValueTask<bool>> _keepWaiting;
    private BodyStream? _body;
    private ParentMonitor? _parent;
    private PullState _state;
    private TimeSpan _silenceTimeout;
    private (long At, long Offset, long PullBytes) _sample;
    private long _reviewedAt;
    private bool _isInOtherZone;

    /// <summary>True if the source began its pull with this node's, or later.</summary>
    private bool _beganTogether;

    /// <summary>True if the source is measured against the pull's pace, not against an assumed registry.</summary>
    private bool _isInRollout;

    /// <summary>True if the source had the next byte when the current read began.</summary>
    private bool _isAvailable;

    /// <summary>True if the current read was ended because its parent is not worth waiting for.</summary>
    private volatile bool _hasStoppedWaiting;

    /// <summary>The time that the current source has lost against upstream.</summary>
    private TimeSpan _lost;

    /// <param name="finder">Finds further sources.</param>
    /// <param name="first">The first source, which this instance owns.</param>
    /// <param name="end">The offset after the last byte.</param>
    /// <param name="watch">Bounds every read.</param>
    /// <param name="maySplit">True if several holders may send it at once, which needs a request for the whole blob.</param>
    public BlobFetch(SourceFinder finder, BodyStream first, long end, StallWatch watch, bool maySplit = false)
    {
        _finder = finder;
        _context = finder.Context;
        _services = finder.Context.Services;
        _ownLink = new OwnLinkCheck(_context);
        _watch = watch;
        _maySplit = maySplit;
        _keepWaiting = KeepWaitingAsync;
        Offset = first.Answer.Offset;
        End = end;
        TotalLength = first.Answer.TotalLength;
        Take(first, first.Peer);
    }

    /// <summary>Gets each read; null if no other node may have the bytes yet.</summary>
    public Forwarder? Forwarder { get; init; }

    /// <summary>The offset of the next byte.</summary>
    public long Offset { get; private set; }

    public long End { get; }

    /// <summary>The length of the whole content.</summary>
    public long TotalLength { get; }

    /// <summary>The kind of source that sent the last bytes.</summary>
    public TransferSource Source { get; private set; } = TransferSource.Peer;

    /// <summary>The name of the node that sent the last bytes.</summary>
    public string? Peer { get; private set; }

    public IReadOnlyCollection<Contributor> Contributors => _contributors;

    /// <summary>The senders of all bytes so far, in order. It grows with each read.</summary>
    public IReadOnlyList<SentPart> Parts => _parts;

    /// <summary>Reads until <paramref name="buffer"/> is full or no node can continue, and returns the number of bytes.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> FillAsync(Memory<byte> buffer)
    {
        var filled = 0;
        while (filled < buffer.Length && await ReadAsync(buffer[filled..]) is > 0 and var read)
        {
            filled += read;
        }

        return filled;
    }

    /// <summary>Reads the next bytes. Returns zero if no node can continue.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        while (_body is { } body)
        {
            if (_context.IsStarved(Offset))
            {
                _context.Reason = UpstreamReason.AgentStarved;
                _body = null;
                body.Dispose();
                break;
            }

            var start = _context.Now;
            _isAvailable = _parent?.Has(Offset) != false;
            var read = await body.ReadAsync(buffer, _watch, _isAvailable ? _silenceTimeout : _context.MaxSilence, _keepWaiting);
            Account(body, read, start);
            if (read == 0 && _context.IsStarved(Offset))
            {
                // The source is not to blame.
                continue;
            }

            if (read == 0 && _hasStoppedWaiting)
            {
                await ReplaceParentAsync(body, UpstreamReason.OriginTooSlow);
                continue;
            }

            if (read == 0)
            {
                body.Dispose();
                Take(_context.IsAbandoned ? null : await _finder.ReplaceAsync(body, Offset, End, _isInRollout), body.Peer);
                continue;
            }

            Forwarder?.Add(buffer.Span[..read], Offset);
            Advance(body, read);
            if (Offset < End && _context.Since(_reviewedAt) >= TransferTiming.Tick)
            {
                await ReviewAsync(body);
            }

            return read;
        }

        return 0;
    }

    public void Dispose() => _body?.Dispose();

    /// <summary>Called each heartbeat of a silence. This node still expects bytes, so its children should stay.</summary>
    private async ValueTask<bool> KeepWaitingAsync()
    {
        _context.Session?.KeepAlive();
        if (_context.IsStarved(Offset))
        {
            return false;
        }

        if (_isAvailable)
        {
            return true;
        }

        return !ShouldStopWaiting() && !_context.IsAbandoned && _parent is { } parent && !parent.Has(Offset) && await parent.PollAsync();
    }

    private bool ShouldStopWaiting()
    {
        var hasBacklog = _parent?.Has(Offset + MinBacklog) != false && _lost > TransferTiming.Tick;
        if (_body is { IsSplit: false } body && (body.IsGrowing || (_isInRollout && hasBacklog)) && _context.IsNeeded(Offset)
            && _finder.ShouldStopWaitingFor(body, _parent?.Report ?? body.Answer.Report, hasBacklog))
        {
            _hasStoppedWaiting = true;
        }

        return _hasStoppedWaiting;
    }

    private async ValueTask ReplaceParentAsync(BodyStream body, UpstreamReason reason)
    {
        _services.Counters.CountStall(RelayStall.TooSlow);
        body.Dispose();
        _context.Reason = reason;
        Take(await _finder.ReplaceParentAsync(body.Peer, Offset, End), body.Peer);
    }

    private void Account(BodyStream body, int read, long start)
    {
        if (_isAvailable)
        {
            var lost = _context.Account.AddRead(start, read, _state, body.IsGrowing, _isInOtherZone, _isInRollout);
            _lost = TimeSpan.FromTicks(Math.Max(0, (_lost + lost).Ticks));
        }
        else if (read == 0 && !body.WasClosed && !_hasStoppedWaiting)
        {
            _context.Account.AddSilentParent(Math.Max(start, _parent!.PolledAt));
        }
        else
        {
            _context.Account.AddWaitForParent(start);
        }
    }

    private void Advance(BodyStream body, int read)
    {
        var isNewSender = _contributors.Add(Contributor.Of(body));
        if (_parts is [.., var last] && last.End == Offset && last.Sender == body.Peer)
        {
            _parts[^1] = last with { End = Offset + read };
        }
        else if (isNewSender || _parts.Count < MaxParts)
        {
            _parts.Add(new SentPart(body.Peer, Offset, Offset + read));
        }

        Offset += read;
        _context.Session?.Fetched = Offset;
        Peer = body.Peer.Name;
        Source = body.IsGrowing ? TransferSource.Relay : TransferSource.Peer;
        _context.Pull.AddBytes(Source, read);
        _services.Pulls.Rates.AddRelayed(_context.Pull.Registry, read);
    }

    /// <summary>Replaces a slow source by another node, or leaves it for upstream.</summary>
    private async ValueTask ReviewAsync(BodyStream body)
    {
        if (_context.IsStarved(Offset))
        {
            // The lost time is this agent's own. The next read gives up, and blames nobody.
            return;
        }

        _ = _parent?.PollAsync();
        Refresh(body);
        var isSlow = _services.Policy.ShouldSwitch(_state, body.IsGrowing, _lost, _isInOtherZone);
        var isProvenFast = body.IsSplit || (!body.IsGrowing && _lost <= TransferTiming.Tick);
        if (_context.IsNeeded(Offset) && _finder.ShouldLeaveZoneOf(body.Peer))
        {
            body.Dispose();
            _context.Reason = UpstreamReason.PeersTooSlow;
            Take(await _finder.FindInZoneAsync(Offset, End), body.Peer);
        }
        else if (_context.IsNeeded(Offset) && !isProvenFast && _finder.IsKnownToBeSlow(body.Peer))
        {
            await ReplaceParentAsync(body, UpstreamReason.PeersTooSlow);
        }
        else if (ShouldStopWaiting())
        {
            await ReplaceParentAsync(body, UpstreamReason.OriginTooSlow);
        }
        else if (isSlow && !_isInRollout && await _ownLink.TryAdoptPaceAsync(body.Peer, _parent?.Report ?? body.Answer.Report))
        {
            Refresh(body);
        }
        else if (isSlow && !body.IsSplit && await _finder.FindFasterAsync(body, Offset, End) is { } faster)
        {
            body.Dispose();
            Take(faster, body.Peer);
        }
        else if (_context.IsNeeded(Offset) && await FindReasonToLeaveAsync(body, isSlow) is { } reason)
        {
            await LeaveAsync(body, reason);
        }

        _reviewedAt = _context.Now;
    }

    /// <summary>Leaves a working source for upstream. A background fetch has none, and changes to a holder if it finds one.</summary>
    private async ValueTask LeaveAsync(BodyStream body, UpstreamReason reason)
    {
        if (_context.Pull.IsBackground)
        {
            if (await _finder.FindHolderAsync(body, Offset, End) is { } holder)
            {
                body.Dispose();
                Take(holder, body.Peer);
            }

            return;
        }

        _services.Health.ReportBlobFailure(body.Peer, _context.Content.Digest);
        if (!body.IsGrowing)
        {
            _services.Slow.Suspect(body.Peer, leftBy: _context.Pull);
        }

        if (reason == UpstreamReason.PeersTooSlow && await _finder.MustFollowAsync(Offset))
        {
            await ReplaceParentAsync(body, reason);
            return;
        }

        _services.Counters.CountStall(RelayStall.TooSlow);
        _context.Reason = reason;
        _body = null;
        body.Dispose();
    }

    /// <summary>Returns the reason to leave a working source for upstream; null to stay.</summary>
    /// <remarks>Each reason counts against the peer as slowness. The caller decides on a change to another peer.</remarks>
    private async ValueTask<UpstreamReason?> FindReasonToLeaveAsync(BodyStream body, bool isSlow)
    {
        if (isSlow)
        {
            return _services.Policy.ShouldLeave(_state, body.IsGrowing) ? UpstreamReason.PeersTooSlow : null;
        }

        var elapsed = _context.Since(_sample.At);
        if (!body.IsGrowing || elapsed < FetchPolicy.OriginSampleTime(body.Answer.Path.Count))
        {
            return null;
        }

        var before = _sample;
        _sample = (_context.Now, Offset, _context.Pull.ColdBytes);
        var rate = (Offset - before.Offset) / elapsed.TotalSeconds;
        var pullRate = (_sample.PullBytes - before.PullBytes) / elapsed.TotalSeconds;
        var isTooSlow = _services.Policy.IsOriginTooSlow(_state, rate, _services.Sessions.Count, pullRate, End - Offset);
        if (!isTooSlow || await _ownLink.TryForgetUpstreamRateAsync(body.Peer, pullRate))
        {
            return null;
        }

        return await _finder.MayEscapeAsync(Offset) ? UpstreamReason.OriginTooSlow : null;
    }

    private RelayLimit FindLimit(BodyStream body)
    {
        if (_isInOtherZone || (!body.IsGrowing && !_isInRollout))
        {
            return RelayLimit.Root;
        }

        return _parent?.Has(Offset + MinBacklog) == false ? RelayLimit.Parent : RelayLimit.Backlog;
    }

    private void Refresh(BodyStream body)
    {
        _context.Session?.KeepAlive();
        _state = _context.State with { Downloads = _services.Sessions.Origins };
        _isInOtherZone = _context.IsInOtherZone(body.Peer);
        _isInRollout = _beganTogether || (_context.Pull.IsLinkFull && !_isInOtherZone);
        _context.Session?.Limit = FindLimit(body);
        _silenceTimeout = _services.Policy.SilenceTimeout(_state, body.IsGrowing) + (2 * _services.Locator.RoundTripOf(body.Peer).Timeout);
    }

    /// <param name="body">The next source; null for none.</param>
    /// <param name="before">The previous source. A new connection to the same node does not count as a resumption.</param>
    private void Take(BodyStream? body, Peer before)
    {
        _hasStoppedWaiting = false;
        if (body?.Answer.TotalLength != TotalLength)
        {
            body?.Dispose();
            _body = null;
            return;
        }

        _body = _maySplit && !body.IsGrowing && End - Offset >= SplitBody.MinLength ? new SplitBody(_context, body) : body;
        _parent = body.IsGrowing ? new ParentMonitor(_context, body) : null;
        _beganTogether = _context.IsInRollout(body.Answer);
        _lost = TimeSpan.Zero;
        _sample = (_context.Now, Offset, _context.Pull.ColdBytes);
        _reviewedAt = _context.Now;
        Refresh(body);
        if (body.Peer != before)
        {
            _services.Statistics.CountResumption();
        }
    }
}
