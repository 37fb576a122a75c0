using Peili.Containerd;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Pulls;
using Peili.NodeAgent.Transfers;

namespace Peili.NodeAgent.Fetching;

/// <summary>
/// A large blob's body that comes from several nodes at the same time. It begins as the body of one of them, and goes on with stretches that each node is asked for, one
/// after the other. More streams are added while they add speed; when two are no faster than one, it ends, and the blob goes on from one node. Who
/// holds up the others is left for a while.
/// </summary>
internal sealed class SplitBody : BodyStream
{
    /// <summary>Read together: less would cost a switch of threads for each record.</summary>
    private const int MinReadBytes = 64 * 1024;

    /// <summary>After this many bytes, a node's failure counts as its first again.</summary>
    private const long ProvenBytes = 8 * 1024 * 1024;

    /// <summary>Rebalancing intervals that a new stream gets to reach its rate, and that the rate is then measured for.</summary>
    private const int WarmUpIntervals = 3;
    private const int SampleIntervals = 7;

    /// <summary>Intervals until more streams are tried again, and the same while a known holder has no stream.</summary>
    private const int RetryIntervals = 100;
    private const int UnusedRetryIntervals = 20;

    /// <summary>Who takes so many times as long for a stretch as the fastest one, while that has nothing to do, is left.</summary>
    private const double MuchLonger = 3;

    /// <summary>Who sends so many times less, for the third time in a row, is asked last by others, too.</summary>
    private const double Crawling = 10;

    private static TimeSpan Step => TransferTiming.RebalanceInterval;

    private readonly CancellationTokenSource _end = new();
    private readonly Lock _lock = new();
    private readonly List<Lane> _lanes = [];
    private readonly HashSet<Peer> _known = [];
    private readonly BodyStream _first;
    private readonly long _start;
    private readonly FetchContext _context;
    private readonly Digest _digest;
    private readonly FetchServices _peers;
    private readonly FetchWindow _window;
    private readonly StreamCount _count;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private long _offset;
    private long _received;
    private long _changedAt;
    private long _markedAt;
    private long _mark;
    private int _isRebalancing;
    private int _isDisposed;
    private bool _isAdjusting;
    private bool _noOtherStreamStarted;

    /// <param name="first">The body that it begins with, and owns.</param>
    /// <param name="offset">Offset in the blob of the next byte there.</param>
    /// <param name="end">Offset after the last byte that others have.</param>
    /// <param name="rate">What that body gave, in bytes a second.</param>
    /// <param name="memory">For what comes out of order.</param>
    /// <param name="context">The request.</param>
    public SplitBody(BodyStream first, long offset, long end, double rate, byte[] memory, FetchContext context)
        : base(first.Answer)
    {
        (_first, _offset, _context, _digest) = (first, offset, context, context.Content.Digest!.Value);
        (_peers, _time) = (context.Services, context.Services.Time);

        // The first one goes on until the others have begun.
        _start = offset + (long)Math.Clamp(rate * Step.TotalSeconds, 256 * 1024, 4 * 1024 * 1024);
        _window = new FetchWindow(_start, end, memory);
        _count = new StreamCount(rate);
        _known.Add(first.Peer);
        _timer = _time.CreateTimer(static state => ((SplitBody)state!).Rebalance(), this, Step, Step);
        _ = AdjustAsync();
    }

    /// <summary>Whether others send than the node that it began with.</summary>
    public bool HasBegun => _offset >= _start;

    /// <summary>Whether it found more than one holder.</summary>
    public bool KnowsSeveral => _known.Count > 1;

    /// <summary>Who had better go on alone, for several are no faster; null when that is not why it ended.</summary>
    public override Peer? Successor
    {
        get
        {
            lock (_lock)
            {
                return _count.Value == 1 && _window.IsOver ? _lanes.MaxBy(static lane => lane.Rate)?.Peer : null;
            }
        }
    }

    /// <summary>
    /// Ends the split and returns the first body if no other stream began in time; otherwise null. On a slow link that the first stream fills, a second connection may
    /// fail.
    /// </summary>
    public BodyStream? TakeBackFirst()
    {
        if (!_noOtherStreamStarted)
        {
            return null;
        }

        End();
        return _first;
    }

    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer, StallWatch watch, TimeSpan timeout, Func<ValueTask<bool>>? keepWaiting = null)
    {
        if (_offset < _start)
        {
            var read = await _first.ReadAsync(buffer[..(int)Math.Min(buffer.Length, _start - _offset)], watch, timeout);
            (Failure, WasClosed) = (_first.Failure, _first.WasClosed);
            _offset += read;
            if (_offset == _start)
            {
                await SwitchAsync();
            }

            return read;
        }

        var stalled = watch.Begin(timeout);
        try
        {
            await _window.ReadableAsync(Math.Min(buffer.Length, MinReadBytes)).WaitAsync(stalled);
        }
        catch (OperationCanceledException)
        {
            return 0;
        }
        finally
        {
            watch.End();
        }

        var count = _window.Read(buffer.Span, out var sender);
        if (count > 0)
        {
            Peer = sender;
            _offset += count;
        }

        // Silence ends above: here every node closed its connection or refused another one.
        WasClosed = count == 0;

        return count;
    }

    /// <summary>Each further stream reports its own failure.</summary>
    public override void Report(PeerHealth health, Digest? digest)
    {
        if (!HasBegun)
        {
            base.Report(health, digest);
        }
    }

    public override void Dispose()
    {
        base.Dispose();
        End();
    }

    /// <summary>Ends the other streams and releases the memory.</summary>
    private void End()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
        {
            return;
        }

        // Whoever waits for one of these goes on at once, on this thread: not under the lock.
        _end.Cancel();
        Lane[] lanes;
        lock (_lock)
        {
            lanes = [.. _lanes];
        }

        Array.ForEach(lanes, static lane => lane.Cut());
        _timer.Dispose();
        _peers.Memory.ReturnWindow(_digest);
    }

    /// <summary>Replaces the first stream by the others if they have begun.</summary>
    private async ValueTask SwitchAsync()
    {
        // The first connection stays open meanwhile, and its bytes are buffered.
        await _window.ReadableAsync(1).WaitAsync(TransferTiming.Heartbeat, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _noOtherStreamStarted = Interlocked.Read(ref _received) == 0;
        if (!_noOtherStreamStarted)
        {
            _first.Dispose();
            _changedAt = _time.GetTimestamp();
            _ = AdjustAsync();
        }
    }

    private void Rebalance()
    {
        if (_offset < _start || _end.IsCancellationRequested || Interlocked.Exchange(ref _isRebalancing, 1) == 1)
        {
            return;
        }

        CancelStraggler();
        Measure(hasUnused: MakeRoomForUnused());
        Volatile.Write(ref _isRebalancing, 0);
    }

    /// <summary>A node without a stream, as after its probation, takes a free place or that of another node's second stream.</summary>
    /// <returns>Whether there is such a node.</returns>
    private bool MakeRoomForUnused()
    {
        lock (_lock)
        {
            if (_lanes.Count == 0 || !_known.Any(peer => StreamsOf(peer) == 0 && IsUsable(peer)))
            {
                return false;
            }

            if (_lanes.Count == _count.Value && !_lanes.Exists(static lane => lane.IsRetired))
            {
                _lanes.FindLast(lane => StreamsOf(lane.Peer) > 1)?.IsRetired = true;
            }
        }

        _ = AdjustAsync();
        return true;
    }

    private bool IsUsable(Peer peer) => !_peers.Health.IsOnProbation(peer, _digest) && !_peers.Health.IsSlow(peer);

    /// <summary>Whether a stream has not sent a stretch yet, as during its handshake: a trial would find that it adds nothing.</summary>
    private bool IsStarting()
    {
        lock (_lock)
        {
            return _lanes.Exists(static lane => lane.Bytes == 0);
        }
    }

    private void Measure(bool hasUnused)
    {
        var now = _time.GetTimestamp();
        if (_markedAt == 0)
        {
            if (_time.GetElapsedTime(_changedAt, now) >= (WarmUpIntervals * Step) + (IsStarting() ? TransferTiming.Heartbeat : default))
            {
                (_markedAt, _mark) = (now, Interlocked.Read(ref _received));
            }

            return;
        }

        var measured = _time.GetElapsedTime(_markedAt, now);
        if (measured < Step * (!_count.IsSettled ? SampleIntervals : hasUnused ? UnusedRetryIntervals : RetryIntervals))
        {
            return;
        }

        var isRetry = _count.IsSettled;
        _count.See((Interlocked.Read(ref _received) - _mark) / measured.TotalSeconds);
        if (isRetry)
        {
            _count.Retry();
        }

        (_changedAt, _markedAt) = (now, 0);
        if (_count.Value == 1)
        {
            _window.Stop();
        }
        else
        {
            _ = AdjustAsync();
        }
    }

    private void CancelStraggler()
    {
        Lane? late;
        lock (_lock)
        {
            if (_window.Awaited is not { } awaited || !_lanes.Exists(static lane => lane.Stretch is null))
            {
                return;
            }

            late = _lanes.Find(lane => lane.Stretch == awaited);
            if (late is null)
            {
                return;
            }

            var best = _lanes.Where(lane => lane != late).Max(static lane => lane.Rate);
            if (late.Elapsed < Step + TimeSpan.FromSeconds(MuchLonger * (awaited.End - awaited.Start) / Math.Max(1, best)))
            {
                return;
            }

            if (late.Bytes < ProvenBytes && _peers.Health.FailuresOf(late.Peer, _digest) > 1
                && (awaited.Filled - awaited.Start) / late.Elapsed.TotalSeconds < best / Crawling)
            {
                _peers.Health.ReportSlow(late.Peer);
            }
        }

        late.Cut();
    }

    /// <summary>Has as many streams as there should be.</summary>
    private async Task AdjustAsync()
    {
        lock (_lock)
        {
            if (_isAdjusting)
            {
                return;
            }

            _isAdjusting = true;
        }

        while (await FindAsync() is { } peer)
        {
            var lane = new Lane(peer, _time);
            lock (_lock)
            {
                if (_end.IsCancellationRequested)
                {
                    lane.Dispose();
                    break;
                }

                _lanes.Add(lane);
            }

            _ = RunAsync(lane);
        }

        lock (_lock)
        {
            _isAdjusting = false;
            foreach (var lane in _lanes.Skip(_count.Value))
            {
                lane.IsRetired = true;
            }

            if (_lanes.Count == 0 && _offset >= _start)
            {
                _window.Abandon();
            }
        }
    }

    /// <summary>A node for one more stream: first one that has none yet; null when there are enough.</summary>
    private async ValueTask<Peer?> FindAsync()
    {
        const int tries = 3;
        for (var tried = 0; ; tried++)
        {
            lock (_lock)
            {
                var wanted = _count.Value - (_offset < _start ? 1 : 0);
                if (_lanes.Count >= wanted || _end.IsCancellationRequested)
                {
                    return null;
                }

                var usable = _known.Where(IsUsable).ToDictionary(static peer => peer, StreamsOf);
                if (usable.Count > 0 && (tried == tries || usable.Values.Min() == 0))
                {
                    return usable.MinBy(static peer => peer.Value).Key;
                }
            }

            if (tried == tries)
            {
                return null;
            }

            // Each answer names a few, and not always the same.
            var found = await _peers.Opener.LocateAsync(_context.Content, _end.Token);
            lock (_lock)
            {
                _known.UnionWith(found);
            }
        }
    }

    private int StreamsOf(Peer peer) => _lanes.Count(lane => lane.Peer == peer) + (_offset < _start && _first.Peer == peer ? 1 : 0);

    private async Task RunAsync(Lane lane)
    {
        var isFine = true;
        while (isFine && !lane.IsRetired && !lane.Token.IsCancellationRequested)
        {
            if (_window.Take(lane.Peer, lane.NextLength, out var room) is not { } stretch)
            {
                await room.WaitAsync(lane.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            if (stretch.IsTakenOver)
            {
                _peers.Statistics.CountResumption();
            }

            lane.Begin(stretch);
            isFine = await FillAsync(lane, stretch);
            lane.End();
            if (!isFine)
            {
                _window.Leave(stretch);
            }
        }

        lock (_lock)
        {
            _lanes.Remove(lane);
            if (!isFine && !_end.IsCancellationRequested)
            {
                _peers.Health.ReportBlobFailure(lane.Peer, _digest, isFirst: lane.Bytes >= ProvenBytes);
            }
        }

        lane.Dispose();
        if (!isFine)
        {
            await AdjustAsync();
        }
    }

    /// <summary>False when the node did not send all of it.</summary>
    private async ValueTask<bool> FillAsync(Lane lane, Stretch stretch)
    {
        var request = _context.CreateRequest(new ByteRange(stretch.Filled, stretch.End - 1));
        using var body = (await _peers.Opener.OpenAsync(request, [lane.Peer], lane.Token)).Body;
        if (body is null || body.Answer.TotalLength != Answer.TotalLength)
        {
            return false;
        }

        var timeout = FetchPolicy.WithRoundTrips(request.Timeout, _peers.Locator.RoundTripOf(lane.Peer).Timeout);
        while (stretch.Filled < stretch.End && !lane.Token.IsCancellationRequested)
        {
            var read = await body.ReadAsync(_window.MemoryOf(stretch), lane.Watch, timeout);
            if (read == 0)
            {
                if (!lane.Token.IsCancellationRequested)
                {
                    _peers.Health.ReportFailure(lane.Peer, _digest, body.Failure);
                }

                return false;
            }

            Interlocked.Add(ref _received, read);
            _window.Fill(stretch, read);
        }

        return stretch.Filled == stretch.End;
    }
}
