using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Transfers;

/// <summary>
/// A large blob's body that comes from several nodes at the same time. It begins as the body of one of them, and goes on with stretches that each node is asked for, one
/// after the other. More streams are added while they add speed; when two are no faster than one, it ends, and the blob goes on from one node. Who
/// holds up the others is left for a while.
/// </summary>
internal sealed class SplitBody : BodyStream
{
    /// <summary>Read together: less would cost a switch of threads for each record.</summary>
    private const int Worthwhile = 64 * 1024;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    /// <summary>A new stream needs a moment, then a moment is measured.</summary>
    private static readonly TimeSpan Warming = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan Measuring = TimeSpan.FromMilliseconds(350);

    /// <summary>Timeout for the first byte of the other streams.</summary>
    private static readonly TimeSpan LongestStart = TimeSpan.FromMilliseconds(500);

    /// <summary>Nodes that have the blob meanwhile are worth another try.</summary>
    private static readonly TimeSpan TryAgain = TimeSpan.FromSeconds(5);

    /// <summary>The same while a known node sends nothing: one bad measurement must not cost its speed for long.</summary>
    private static readonly TimeSpan TryUnused = TimeSpan.FromSeconds(1);

    /// <summary>Who takes so many times as long for a stretch as the fastest one, while that has nothing to do, is left.</summary>
    private const double MuchLonger = 3;

    /// <summary>Who sends so many times less, for the third time in a row, is asked last by others, too.</summary>
    private const double Crawling = 10;

    private readonly CancellationTokenSource _end = new();
    private readonly Lock _lock = new();
    private readonly List<Lane> _lanes = [];
    private readonly HashSet<Peer> _known = [];
    private readonly Probation _left;
    private readonly BodyStream _first;
    private readonly long _start;
    private readonly ContentRequest _content;
    private readonly PeerServices _peers;
    private readonly FetchWindow _window;
    private readonly StreamCount _count;
    private readonly TimeProvider _time;
    private readonly Action _ended;
    private readonly ITimer _timer;
    private long _offset;
    private long _received;
    private long _changedAt;
    private long _markedAt;
    private long _mark;
    private int _isThinking;
    private int _isDisposed;
    private bool _isAdjusting;
    private bool _isInVain;

    /// <param name="first">The body that it begins with, and owns.</param>
    /// <param name="offset">Offset in the blob of the next byte there.</param>
    /// <param name="end">Offset after the last byte that others have.</param>
    /// <param name="rate">What that body gave, in bytes a second.</param>
    /// <param name="memory">For what comes out of order.</param>
    /// <param name="content">What is fetched.</param>
    /// <param name="peers">Who else can be asked; told who failed.</param>
    /// <param name="time">The clock.</param>
    /// <param name="ended">Called once, when the memory is free.</param>
    public SplitBody(BodyStream first, long offset, long end, double rate, byte[] memory, ContentRequest content, PeerServices peers, TimeProvider time, Action ended)
        : base(first.Answer)
    {
        (_first, _offset, _content, _peers, _time, _ended) = (first, offset, content, peers, time, ended);

        // The first one goes on until the others have begun.
        _start = offset + (long)Math.Clamp(rate * Step.TotalSeconds, 256 * 1024, 4 * 1024 * 1024);
        _window = new FetchWindow(_start, end, memory);
        _count = new StreamCount(rate);
        _left = new Probation(time);
        _known.Add(first.Peer);
        _timer = time.CreateTimer(static state => ((SplitBody)state!).Think(), this, Step, Step);
        _ = AdjustAsync();
    }

    /// <summary>Whether others send than the node that it began with.</summary>
    public bool HasBegun => _offset >= _start;

    /// <summary>Whether it found more than one holder.</summary>
    public bool KnowsSeveral => _known.Count > 1;

    /// <summary>Who had better go on alone, for several are no faster; null when that is not why it ended.</summary>
    public Peer? Successor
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
        if (!_isInVain)
        {
            return null;
        }

        End();
        return _first;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, StallWatch watch, IPeerLocator locator, TimeSpan silence)
    {
        if (_offset < _start)
        {
            var read = await _first.ReadAsync(buffer[..(int)Math.Min(buffer.Length, _start - _offset)], watch, locator, silence);
            (Failure, IsGone, WasClosed) = (_first.Failure, _first.IsGone, _first.WasClosed);
            _offset += read;
            if (_offset == _start)
            {
                await SwitchAsync();
            }

            return read;
        }

        var stalled = watch.Begin(silence);
        try
        {
            await _window.ReadableAsync(Math.Min(buffer.Length, Worthwhile)).WaitAsync(stalled);
        }
        catch (OperationCanceledException)
        {
            Failure = $"no byte of several nodes for {silence.TotalSeconds:0.0} s";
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
        _ended();
    }

    /// <summary>Replaces the first stream by the others if they have begun.</summary>
    private async ValueTask SwitchAsync()
    {
        // The first connection stays open meanwhile, and its bytes are buffered.
        await _window.ReadableAsync(1).WaitAsync(LongestStart, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isInVain = Interlocked.Read(ref _received) == 0;
        if (!_isInVain)
        {
            _first.Dispose();
            _changedAt = _time.GetTimestamp();
            _ = AdjustAsync();
        }
    }

    /// <summary>Twenty times a second.</summary>
    private void Think()
    {
        if (_offset < _start || _end.IsCancellationRequested || Interlocked.Exchange(ref _isThinking, 1) == 1)
        {
            return;
        }

        LeaveWhoHoldsUp();
        Measure(hasUnused: MakeRoomForUnused());
        Volatile.Write(ref _isThinking, 0);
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

    private bool IsUsable(Peer peer) => !_left.Bars(peer) && !_peers.Health.IsSlow(peer);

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
            if (_time.GetElapsedTime(_changedAt, now) >= Warming + (IsStarting() ? LongestStart : TimeSpan.Zero))
            {
                (_markedAt, _mark) = (now, Interlocked.Read(ref _received));
            }

            return;
        }

        var measured = _time.GetElapsedTime(_markedAt, now);
        if (measured < (!_count.IsSettled ? Measuring : hasUnused ? TryUnused : TryAgain))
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

    private void LeaveWhoHoldsUp()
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

            if (_left.FailuresOf(late.Peer, late.Bytes) > 1 && (awaited.Filled - awaited.Start) / late.Elapsed.TotalSeconds < best / Crawling)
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
            var found = await _peers.LocateAsync(_content, _end.Token);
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
            if (!isFine)
            {
                _left.Add(lane.Peer, lane.Bytes);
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
        using var body = await _peers.OpenPartAsync(_content, lane.Peer, stretch.Filled, stretch.End, lane.Token);
        if (body is null || body.Answer.TotalLength != Answer.TotalLength)
        {
            return false;
        }

        while (stretch.Filled < stretch.End && !lane.Token.IsCancellationRequested)
        {
            var read = await body.ReadAsync(_window.MemoryOf(stretch), lane.Watch, _peers.Locator, TransferLimits.OpenTimeout);
            if (read == 0)
            {
                if (!lane.Token.IsCancellationRequested)
                {
                    _peers.Health.ReportFailure(lane.Peer, body.Failure ?? "the connection ended early");
                }

                return false;
            }

            Interlocked.Add(ref _received, read);
            _window.Fill(stretch, read);
        }

        return stretch.Filled == stretch.End;
    }
}
