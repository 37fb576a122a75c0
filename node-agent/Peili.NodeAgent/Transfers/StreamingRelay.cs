using System.Buffers;
using System.Security.Cryptography;
using Peili.Containerd;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Transfers;

/// <summary>
/// Relays large blobs while they arrive. containerd verifies them itself; for other clients the relay withholds the last bytes until the digest is verified.
/// </summary>
internal sealed partial class StreamingRelay(PeerServices peers, WrongContent wrong, RefusalCheck refusals, FetchMemory fetchMemory, TimeProvider time, ILogger<StreamingRelay> logger)
{
    /// <summary>Sends what is asked for: what <paramref name="body"/> begins, and <paramref name="sources"/> go on with. Owns <paramref name="body"/>.</summary>
    /// <param name="request">What is asked for. When the answer has begun, it ends short where nobody has a byte.</param>
    /// <param name="digest">The blob's.</param>
    /// <param name="body">Where it begins.</param>
    /// <param name="sources">Who is asked next.</param>
    /// <param name="ingest">What containerd has of it; null where that is not known.</param>
    public async Task<TransferOutcome> SendAsync(MirrorRequest request, Digest digest, BodyStream body, ISources sources, GrowingBlob? ingest)
    {
        using var watch = new StallWatch(time);
        var total = body.Answer.TotalLength;
        var end = request.Range?.Of(total)?.End ?? total;
        using var hash = request.Range is null && ingest is null ? IncrementalHash.CreateHash(HashAlgorithmName.SHA256) : null;
        var splitter = request.Range is not null ? null : new Splitter(request.Content, end, peers, fetchMemory, time);
        using var fetch = new BlobFetch(request.Content, body, end, sources, peers, watch, splitter);
        var scratch = ArrayPool<byte>.Shared.Rent(TransferLimits.WithheldTail);
        try
        {
            var outcome = await SendAsync(request, digest, fetch, hash, ingest, scratch.AsMemory(0, TransferLimits.WithheldTail), watch);
            return outcome == TransferOutcome.ClosedShort
                ? CloseShort(request, digest, fetch.Offset, end, sources, ingest, fetch.Contributors, fetch.Source == TransferSource.Relay)
                : outcome;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(scratch);
        }
    }

    /// <summary>Nobody can go on: containerd does, upstream.</summary>
    public TransferOutcome CloseShort(
        MirrorRequest request, Digest digest, long offset, long end, ISources sources, GrowingBlob? ingest, IReadOnlyCollection<Peer> senders, bool isGrowing)
    {
        if (request.IsAbandoned)
        {
            return TransferOutcome.ClientGone;
        }

        var isOpen = request.Range is null or { Last: null };
        peers.Statistics.Missed.Add(request.Content.At(digest), offset, isOpen ? null : end);
        if (isOpen)
        {
            peers.Policy.LeaveToUpstream(digest, request.Content.Registry, isGrowing);
            sources.LeftAt(offset);
        }

        if (senders.Count > 0)
        {
            refusals.Add(ingest, request.Content, senders, []);
        }

        LogClosedShort(digest, offset, end);
        return TransferOutcome.ClosedShort;
    }

    private async Task<TransferOutcome> SendAsync(
        MirrorRequest request, Digest digest, BlobFetch fetch, IncrementalHash? hash, GrowingBlob? ingest, Memory<byte> scratch, StallWatch watch)
    {
        // The first bytes are in hand before the headers go out: until then the answer can still be 404.
        var read = await fetch.ReadAsync(scratch[..(int)Math.Min(scratch.Length, fetch.End - fetch.Offset)], request.Http.RequestAborted);
        if (read == 0)
        {
            return request.Response.HasStarted ? TransferOutcome.ClosedShort : TransferOutcome.NotFound;
        }

        if (!request.Response.HasStarted)
        {
            RegistryResponses.Begin(request, digest, ContentTypes.Blob, fetch.TotalLength);
        }

        using var transfer = peers.Statistics.Begin(request, digest);
        var sink = new ClientSink(request, watch);
        transfer.Total = read + fetch.End - fetch.Offset;
        transfer.Node = fetch.Peer;
        hash?.AppendData(scratch.Span[..read]);
        transfer.Add(read, fetch.Source);
        if (hash is null)
        {
            refusals.Add(ingest, request.Content, fetch.Contributors, fetch.Parts);
        }

        if (!await sink.SendAsync(scratch.Span[..read]))
        {
            return TransferOutcome.ClientGone;
        }

        var tail = scratch[..(hash is null ? 0 : (int)Math.Min(scratch.Length, fetch.End - fetch.Offset))];
        if (await CopyAsync(request, fetch, hash, ingest, fetch.End - tail.Length, sink, transfer) is var outcome and not TransferOutcome.Complete)
        {
            return outcome;
        }

        return hash is null ? TransferOutcome.Complete : await SendTailAsync(request, digest, fetch, hash, tail, sink, transfer);
    }

    private async Task<TransferOutcome> CopyAsync(
        MirrorRequest request, BlobFetch fetch, IncrementalHash? hash, GrowingBlob? ingest, long end, ClientSink sink, ActiveTransfer transfer)
    {
        while (fetch.Offset < end)
        {
            // Full blocks: containerd writes nothing before it has a mebibyte, and each flush wakes it.
            var memory = sink.Lease((int)Math.Min(TransferLimits.Block, end - fetch.Offset));
            var filled = await fetch.FillAsync(memory, request.Http.RequestAborted);
            if (filled == 0)
            {
                return TransferOutcome.ClosedShort;
            }

            if (hash is null && transfer.Node != fetch.Peer)
            {
                refusals.Add(ingest, request.Content, fetch.Contributors, fetch.Parts);
            }

            transfer.Node = fetch.Peer;
            hash?.AppendData(memory.Span[..filled]);
            transfer.Add(filled, fetch.Source);
            if (!await sink.SendLeasedAsync(filled))
            {
                return TransferOutcome.ClientGone;
            }
        }

        return TransferOutcome.Complete;
    }

    private async Task<TransferOutcome> SendTailAsync(
        MirrorRequest request, Digest digest, BlobFetch fetch, IncrementalHash hash, Memory<byte> tail, ClientSink sink, ActiveTransfer transfer)
    {
        if (await fetch.FillAsync(tail, request.Http.RequestAborted) < tail.Length)
        {
            return TransferOutcome.ClosedShort;
        }

        hash.AppendData(tail.Span);
        if (Digest.Of(hash.GetCurrentHash()) != digest)
        {
            _ = wrong.ReportOneOfAsync(fetch.Contributors, digest);
            await wrong.TakeBackAsync(digest);
            return TransferOutcome.WrongDigest;
        }

        transfer.Add(tail.Length, fetch.Source);
        return await sink.SendAsync(tail.Span) ? TransferOutcome.Complete : TransferOutcome.ClientGone;
    }

    [LoggerMessage(EventId = 410, Level = LogLevel.Warning, Message = "No peer can continue {Digest} at byte {Offset} of {End}. Closing the connection, so that containerd continues upstream")]
    private partial void LogClosedShort(Digest digest, long offset, long end);
}
