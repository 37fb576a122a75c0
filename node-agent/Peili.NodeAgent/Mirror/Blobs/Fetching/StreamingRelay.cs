using System.Security.Cryptography;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Transfers;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Relays a blob while it arrives. containerd verifies it itself. Other clients get the last bytes only after the digest is verified.
/// </summary>
internal sealed class StreamingRelay(FetchServices services, WrongContent wrong, RefusalCheck refusals)
{
    /// <summary>Sends the requested bytes and disposes <paramref name="body"/>.</summary>
    /// <returns>The outcome, and the offset at which the response ended.</returns>
    public async Task<(TransferOutcome Outcome, long? Offset)> SendAsync(
        RelayContext context, SourceFinder finder, Digest digest, BodyStream body)
    {
        // A manifest is always fetched whole.
        context.Request = context.Request.Kind == RequestKind.Blob ? context.Request : context.Request with { Range = null };
        var range = context.Request.Range;
        var total = body.Answer.TotalLength;
        var end = range?.Of(total)?.End ?? total;
        var contentType = context.Request.Kind == RequestKind.Blob ? ContentTypes.Blob : body.Answer.ContentType;
        using var watch = new StallWatch(services.Time);
        using var hash = range is null && context.Session is null ? IncrementalHash.CreateHash(HashAlgorithmName.SHA256) : null;
        using var forwarder = context.Session is { IsChained: true } session ? new Forwarder(context, session) : null;
        using var fetch = new BlobFetch(finder, body, end, watch, maySplit: range is null) { Forwarder = forwarder };
        var sink = new ClientSink(context.Request, watch);

        // The first byte is read before the headers are sent: until then the response can still be 404.
        var first = new byte[1];
        if (await fetch.ReadAsync(first) == 0)
        {
            return (TransferOutcome.NotFound, null);
        }

        RegistryResponses.Begin(context.Request, digest, contentType, total);
        using var transfer = services.Statistics.Begin(context.Request, digest);
        transfer.Total = end - fetch.Offset + 1;
        var stream = new Transfer(context, fetch, hash, transfer, refusals);
        stream.Record(first);
        var tail = new byte[hash is null ? 0 : Math.Min(TransferLimits.WithheldTail, end - fetch.Offset)];
        var outcome = !await sink.SendAsync(first) ? TransferOutcome.ClientGone : await stream.CopyAsync(sink, end - tail.Length);
        if (outcome != TransferOutcome.Complete || hash is null)
        {
            return (outcome, fetch.Offset);
        }

        if (await fetch.FillAsync(tail) < tail.Length)
        {
            return (TransferOutcome.ClosedShort, end - tail.Length);
        }

        hash.AppendData(tail);
        if (Digest.Of(hash.GetCurrentHash()) != digest)
        {
            wrong.ReportOneOfAsync(fetch.Contributors, digest).Detach("report of a wrong blob");
            await wrong.TakeBackAsync(digest);
            return (TransferOutcome.WrongDigest, end - tail.Length);
        }

        transfer.Add(tail.Length, fetch.Source);
        return (await sink.SendAsync(tail) ? TransferOutcome.Complete : TransferOutcome.ClientGone, end);
    }

    private sealed class Transfer(
        FetchContext context, BlobFetch fetch, IncrementalHash? hash, ActiveTransfer progress, RefusalCheck refusals)
    {
        private int _senders;

        public async Task<TransferOutcome> CopyAsync(ClientSink sink, long end)
        {
            while (fetch.Offset < end)
            {
                // Full blocks: containerd writes nothing before it has a mebibyte, and each flush wakes it. A block that
                // crossed the end of a mebibyte would wait for the origin's next one.
                var restOfStep = TransferLimits.IngestStep - (fetch.Offset % TransferLimits.IngestStep);
                var memory = sink.Lease(Math.Min(restOfStep, end - fetch.Offset));
                var filled = await fetch.FillAsync(memory);
                if (filled == 0)
                {
                    return TransferOutcome.ClosedShort;
                }

                Record(memory.Span[..filled]);
                if (!await sink.SendLeasedAsync(filled))
                {
                    return TransferOutcome.ClientGone;
                }
            }

            return TransferOutcome.Complete;
        }

        /// <summary>Counts bytes before the client gets them, so that their senders are known if containerd refuses the blob.</summary>
        public void Record(ReadOnlySpan<byte> bytes)
        {
            if (_senders != fetch.Contributors.Count)
            {
                _senders = fetch.Contributors.Count;
                refusals.Add(context.Session?.Ingest, context.Content, fetch.Contributors, fetch.Parts);
            }

            hash?.AppendData(bytes);
            progress.Node = fetch.Peer;
            progress.Add(bytes.Length, fetch.Source);
        }
    }
}
