using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Fetches the rest of a blob from several holders at once. Streams are added while they add speed, and one that holds up the others is
/// ended. The reader makes all decisions, so nothing here needs a lock.
/// </summary>
internal sealed class ParallelDownload : IDisposable
{
    private const int MaxChunks = 2 * StreamCount.Max;
    private const int MinChunkSize = 256 * 1024;

    /// <summary>Each lookup names a few holders, and not always the same.</summary>
    private const int MaxLookups = 3;

    /// <summary>A stream is ended if it takes this many times as long for a chunk as the fastest one, while another one is idle.</summary>
    private const double StragglerFactor = 3;

    /// <summary>A holder that is this many times slower for the third time in a row is asked last for other blobs too.</summary>
    private const double SlowFactor = 10;

    private readonly FetchContext _context;
    private readonly BodyStream _first;
    private readonly ChunkQueue _queue;
    private readonly StreamCount _count;
    private readonly HashSet<Peer> _holders;
    private readonly List<ChunkStream> _streams = [];
    private readonly long _startedAt;
    private long _rebalancedAt;
    private long _received;

    /// <param name="context">The request.</param>
    /// <param name="first">The body that sends the bytes before <paramref name="start"/>.</param>
    /// <param name="start">The offset of the first byte. The last one is the blob's.</param>
    /// <param name="rate">Bytes a second that <paramref name="first"/> gave.</param>
    /// <param name="window">The reorder buffer, which this instance returns to the budget.</param>
    public ParallelDownload(FetchContext context, BodyStream first, long start, double rate, byte[] window)
    {
        _context = context;
        _first = first;
        Start = start;
        _startedAt = context.Now;
        _count = new StreamCount(rate);
        _holders = [first.Peer];

        // The round trip between two chunks should be a small part of a chunk's time.
        var duration = TransferTiming.RebalanceInterval + (4 * context.Services.Locator.RoundTripOf(first.Peer).Smoothed);
        var size = (int)Math.Clamp(rate * duration.TotalSeconds, MinChunkSize, window.Length / StreamCount.Max);
        var slots = Enumerable.Range(0, Math.Min(MaxChunks, window.Length / size));
        _queue = new ChunkQueue(start, first.Answer.TotalLength, slots.Select(slot => window.AsMemory(slot * size, size)));
    }

    public long Start { get; }

    public bool KnowsSeveralHolders => _holders.Count > 1;

    /// <summary>The holder that should continue alone, because several were no faster; null if that is not why the bytes ended.</summary>
    public Peer? Successor => _queue.Head is null ? _streams.MaxBy(stream => stream.Rate)?.Peer : null;

    /// <summary>True if every stream has failed.</summary>
    public bool HasFailed => _streams.Count == 0;

    private Digest Digest => _context.Content.Digest!.Value;

    private PeerHealth Health => _context.Services.Health;

    private IEnumerable<ChunkStream> Active => _streams.Where(stream => !stream.IsRetired);

    /// <summary>Reads the next bytes, all from one sender. The count is zero after the last chunk, a failure or the timeout.</summary>
    public async ValueTask<(int Count, Peer Sender)> ReadAsync(Memory<byte> buffer, TimeSpan timeout)
    {
        for (var start = _context.Now; ;)
        {
            if (_context.Since(_rebalancedAt) >= TransferTiming.RebalanceInterval)
            {
                await RebalanceAsync();
            }

            var count = _queue.Read(buffer.Span, out var sender);
            if (count > 0 || _queue.Head is not { } head || HasFailed || _context.Since(start) > timeout)
            {
                return (count, sender);
            }

            await WaitAsync(head, TransferTiming.RebalanceInterval);
        }
    }

    /// <summary>Waits for the first chunk. Returns false if no byte has arrived: a second connection can fail on a full link.</summary>
    public async ValueTask<bool> HasBegunAsync()
    {
        if (Interlocked.Read(ref _received) == 0 && !HasFailed)
        {
            await WaitAsync(_queue.Head!, TransferTiming.Heartbeat);
        }

        return Interlocked.Read(ref _received) > 0;
    }

    /// <summary>Starts the missing streams, at holders that have none yet if possible.</summary>
    /// <param name="isBesideFirst">True while the first body still counts as a stream.</param>
    public async ValueTask AddStreamsAsync(bool isBesideFirst = false)
    {
        int Load(Peer peer) => StreamsOf(peer) + (isBesideFirst && peer == _first.Peer ? 1 : 0);
        using var deadline = new CancellationTokenSource(TransferTiming.Tick, _context.Services.Time);
        while (Active.Count() < _count.Value - (isBesideFirst ? 1 : 0))
        {
            for (var lookup = 0; lookup < MaxLookups && !_holders.Any(peer => Load(peer) == 0 && IsUsable(peer)); lookup++)
            {
                // A blob that this zone holds does not enter it again.
                var found = await _context.Services.Opener.LocateAsync(_context.Content, deadline.Token);
                _holders.UnionWith(found.Where(peer => _context.IsInOtherZone(_first.Peer) || !_context.IsInOtherZone(peer)));
            }

            if (_holders.Where(IsUsable).OrderBy(Load).ToList() is not [var holder, ..])
            {
                return;
            }

            _streams.Add(new ChunkStream(_context, holder, _first.Answer.TotalLength));
            _ = _streams[^1].RunAsync(_queue, bytes => Interlocked.Add(ref _received, bytes));
        }
    }

    public void Dispose()
    {
        _streams.ForEach(stream => stream.Dispose());
        _context.Services.Memory.ReturnWindow(Digest);
    }

    private async Task WaitAsync(Chunk chunk, TimeSpan timeout) =>
        await ((Task)chunk.Ended.Task).WaitAsync(timeout, _context.Services.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private int StreamsOf(Peer peer) => Active.Count(stream => stream.Peer == peer);

    private bool IsUsable(Peer peer) => !Health.IsOnProbation(peer, Digest) && !_context.Services.Opener.IsSlow(peer);

    private async ValueTask RebalanceAsync()
    {
        EndStraggler();
        var hasChanged = _streams.RemoveAll(stream => stream.HasEnded) > 0 || _rebalancedAt == 0;
        var hasUnused = _holders.Any(peer => StreamsOf(peer) == 0 && IsUsable(peer));
        var isStarting = Active.Any(stream => stream.Rate == 0);
        var received = Interlocked.Read(ref _received);
        hasChanged |= _count.Value > 1 && _count.Measure(_context.Since(_startedAt), received, isStarting, hasUnused);
        if (_count.Value == 1)
        {
            _queue.Stop();
        }

        // The newest streams go first, and a holder's second stream makes room for a holder that has none.
        Active.Skip(Math.Max(2, _count.Value)).ToList().ForEach(stream => stream.IsRetired = true);
        if (hasUnused && Active.Count() == _count.Value)
        {
            Active.LastOrDefault(stream => StreamsOf(stream.Peer) > 1)?.IsRetired = true;
        }

        if (hasChanged || hasUnused)
        {
            await AddStreamsAsync();
        }

        _rebalancedAt = _context.Now;
    }

    private void EndStraggler()
    {
        if (_queue.Head is not { } head || _streams.Find(stream => stream.Chunk == head) is not { } late
            || _queue.Unassigned.Count > 0 || !Active.Any(stream => stream.Chunk is null))
        {
            return;
        }

        var bestRate = _streams.Where(stream => stream != late).Select(stream => stream.Rate).Append(1).Max();
        var seconds = _context.Since(late.ChunkStartedAt).TotalSeconds;
        if (seconds < TransferTiming.RebalanceInterval.TotalSeconds + (StragglerFactor * head.Memory.Length / bestRate))
        {
            return;
        }

        if (!late.IsProven && Health.FailuresOf(late.Peer, Digest) > 1 && head.Filled / seconds < bestRate / SlowFactor)
        {
            _context.Services.Slow.Suspect(late.Peer);
        }

        late.Fail();
    }
}
