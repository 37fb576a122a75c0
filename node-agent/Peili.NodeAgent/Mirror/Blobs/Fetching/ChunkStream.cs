using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>One stream of a <see cref="ParallelDownload"/>. It asks one holder for one chunk after the other.</summary>
internal sealed class ChunkStream(FetchContext context, Peer peer, long totalLength) : IDisposable
{
    /// <summary>After this many bytes, a holder's failure counts as its first again.</summary>
    private const long ProvenBytes = 8 * 1024 * 1024;

    private readonly CancellationTokenSource _cancellation = new();
    private TimeSpan _busy;
    private long _bytes;

    public Peer Peer => peer;

    /// <summary>The chunk that it is filling; null while it waits for one.</summary>
    public Chunk? Chunk { get; private set; }

    /// <summary>The timestamp at which it took its chunk.</summary>
    public long ChunkStartedAt { get; private set; }

    /// <summary>Bytes a second while it had a chunk; 0 until the first one has ended.</summary>
    public double Rate { get; private set; }

    public bool IsProven => _bytes >= ProvenBytes;

    /// <summary>True if it takes no further chunk.</summary>
    public bool IsRetired { get; set; }

    public bool HasEnded { get; private set; }

    /// <summary>Fills chunks until it is retired or disposed, or fails.</summary>
    public async Task RunAsync(ChunkQueue queue, Action<int> onBytes)
    {
        using var watch = new StallWatch(context.Services.Time);
        await using var cutting = _cancellation.Token.Register(watch.Cut);
        while (!IsRetired)
        {
            if (!queue.Unassigned.TryRead(out var chunk))
            {
                Task available = queue.Unassigned.WaitToReadAsync(_cancellation.Token).AsTask();
                await available.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            if ((chunk.Sender ?? peer) != peer)
            {
                context.Services.Statistics.CountResumption();
            }

            ChunkStartedAt = context.Now;
            Chunk = chunk;
            chunk.Sender = peer;
            await FillAsync(chunk, watch, onBytes);
            _busy += context.Since(ChunkStartedAt);
            _bytes += chunk.Filled;
            Chunk = null;
            Rate = _bytes / Math.Max(0.001, _busy.TotalSeconds);
            if (chunk.Filled < chunk.Memory.Length && !_cancellation.IsCancellationRequested)
            {
                Fail();
            }

            queue.Return(chunk);
        }

        HasEnded = true;
    }

    /// <summary>Ends the stream, and puts its holder on probation for the blob.</summary>
    public void Fail()
    {
        context.Services.Health.ReportBlobFailure(peer, context.Content.Digest, isFirst: IsProven);
        Dispose();
    }

    /// <summary>Ends the stream now. The token source has no timer and no links, and disposing it would race with the stream.</summary>
    public void Dispose()
    {
        IsRetired = true;
        _cancellation.Cancel();
    }

    private async ValueTask FillAsync(Chunk chunk, StallWatch watch, Action<int> onBytes)
    {
        var services = context.Services;
        var cancelled = _cancellation.Token;
        var request = context.CreateRequest(new ByteRange(chunk.Offset, chunk.Offset + chunk.Memory.Length - 1));
        using var body = (await services.Opener.OpenAsync(request with { Total = totalLength }, [peer], cancelled)).Body;
        var timeout = FetchPolicy.WithRoundTrips(request.Timeout, services.Locator.RoundTripOf(peer).Timeout);
        while (body is not null && chunk.Filled < chunk.Memory.Length && !cancelled.IsCancellationRequested)
        {
            var read = await body.ReadAsync(chunk.Memory[chunk.Filled..], watch, timeout);
            if (read == 0 && !cancelled.IsCancellationRequested)
            {
                services.Health.ReportFailure(peer, context.Content.Digest, body.Failure);
                return;
            }

            chunk.Filled += read;
            onBytes(read);
        }
    }
}
