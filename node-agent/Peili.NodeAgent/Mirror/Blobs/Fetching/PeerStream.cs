using System.Runtime.CompilerServices;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Transfers;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Content from other nodes, for the agent's own use. It has all that <see cref="BlobFetch"/> has: hedging, several sources and
/// resumption. If no node can continue, it waits for one as long as the bytes so far have taken, which starting again would cost too.
/// </summary>
internal sealed class PeerStream : Stream
{
    /// <summary>The longest wait for a node that can continue: enough for the restart of an agent.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan s_searchInterval = TimeSpan.FromSeconds(2);

    private readonly FetchContext _context;
    private readonly StallWatch _watch;
    private readonly CancellationTokenRegistration _aborting;
    private readonly HashSet<Contributor> _earlierSenders = [];
    private readonly Contributor _firstSource;
    private readonly long _startedAt;
    private BlobFetch _fetch;
    private long _progressAt;
    private bool _isDisposed;

    private PeerStream(SourceFinder finder, BodyStream body, long end)
    {
        _context = finder.Context;
        _watch = new StallWatch(_context.Services.Time);
        _aborting = _context.Aborted.Register(_watch.Cut);
        _fetch = BeginFetch(finder, body, end);
        _startedAt = _context.Now;
        _progressAt = _startedAt;
        _firstSource = Contributor.Of(body);
        _context.Pull.BeginRequest(isDownload: true);
    }

    /// <summary>The nodes that have sent bytes, or else the one that has responded.</summary>
    public IReadOnlyCollection<Contributor> Senders => [.. _earlierSenders.Union(_fetch.Contributors).DefaultIfEmpty(_firstSource)];

    /// <summary>Told the number of bytes of each read.</summary>
    public Action<int>? OnBytes { get; set; }

    public override long Length => _fetch.TotalLength;

    public override long Position { get => _fetch.Offset; set => throw new NotSupportedException(); }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    /// <summary>Returns null if no node has the content.</summary>
    /// <param name="context">The fetch.</param>
    /// <param name="range">The bytes that will be read; null for all.</param>
    public static async Task<PeerStream?> OpenAsync(FetchContext context, ByteRange? range = null)
    {
        var finder = new SourceFinder(context);
        if ((await finder.FindAsync(range)).Body is not { } body)
        {
            return null;
        }

        var total = body.Answer.TotalLength;
        return new PeerStream(finder, body, range?.Of(total)?.End ?? total);
    }

    /// <exception cref="IOException">No node can continue.</exception>
    /// <exception cref="OperationCanceledException">The fetch is aborted.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (Position < _fetch.End && !buffer.IsEmpty)
        {
            cancellationToken.ThrowIfCancellationRequested();
            _context.Aborted.ThrowIfCancellationRequested();
            var read = await _fetch.ReadAsync(buffer);
            if (read > 0)
            {
                _progressAt = _context.Now;
                OnBytes?.Invoke(read);
                return read;
            }

            await SearchAgainAsync();
        }

        return 0;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush() => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing && !_isDisposed)
        {
            _isDisposed = true;
            _aborting.Dispose();
            _fetch.Dispose();
            _watch.Dispose();
            _context.Pull.EndRequest();
        }

        base.Dispose(disposing);
    }

    private BlobFetch BeginFetch(SourceFinder finder, BodyStream body, long end) =>
        new(finder, body, end, _watch, maySplit: end == body.Answer.TotalLength);

    private async Task SearchAgainAsync()
    {
        _context.Aborted.ThrowIfCancellationRequested();
        var invested = _context.Services.Time.GetElapsedTime(_startedAt, _progressAt);
        var waited = _context.Since(_progressAt);
        if (waited >= invested || waited >= MaxWait)
        {
            throw new IOException($"no node can continue at byte {Position}");
        }

        await Task.Delay(s_searchInterval, _context.Services.Time, _context.Aborted);
        var finder = new SourceFinder(_context);
        var opening = await finder.FindAsync(new ByteRange(Position, _fetch.End - 1));
        if (opening.Body?.Answer.TotalLength != Length)
        {
            opening.Body?.Dispose();
            return;
        }

        _earlierSenders.UnionWith(_fetch.Contributors);
        _fetch.Dispose();
        _fetch = BeginFetch(finder, opening.Body, _fetch.End);
    }
}
