using System.Collections.Concurrent;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Keeps the deleted file of a refused blob open for the next pull, which then fetches only what the damaged node had sent. Otherwise one bad node among several
/// would cost the whole transfer twice.
/// </summary>
internal sealed class Salvage(FetchServices services, ILocalContainerd containerd, TimeProvider time)
{
    private const int Most = 3;

    /// <summary>The open file takes disk space, and containerd needs the blob's size again, and more to unpack it.</summary>
    private const int FreeSizes = 5;

    private readonly ConcurrentDictionary<Digest, Refused> _refused = new();

    /// <summary>Offers a refused blob to the next pull. Ends when <paramref name="reader"/> is no longer needed.</summary>
    /// <param name="reader">Its file.</param>
    /// <param name="parts">Who sent what, in order.</param>
    /// <param name="cleared">The senders that turn out not to be to blame.</param>
    public async Task KeepAsync(GrowingBlobReader reader, IReadOnlyList<SentPart> parts, Task<IReadOnlyCollection<Peer>> cleared)
    {
        var blob = reader.Blob;
        var refused = new Refused(reader, parts, cleared, new TaskCompletionSource());
        if (parts is not [{ Offset: 0 }, .., var last] || last.End != blob.Total || _refused.Count >= Most
            || containerd.FreeBytes < FreeSizes * blob.Total || !_refused.TryAdd(blob.Digest, refused))
        {
            return;
        }

        await refused.Used.Task.WaitAsync(TransferTiming.Retries, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_refused.TryRemove(KeyValuePair.Create(blob.Digest, refused)))
        {
            await refused.Used.Task;
        }
    }

    /// <summary>Answers a request for a whole blob with the good parts of the refused one, once.</summary>
    /// <param name="context">The request, which has a session.</param>
    /// <param name="reuse">Told whose bytes are used again: they are suspects if the blob is still wrong.</param>
    /// <param name="relayAsync">Sends one of the other parts, from a node that holds the blob.</param>
    /// <returns>Null if nothing can be saved; nothing was written then.</returns>
    public async Task<TransferOutcome?> SendAsync(
        RelayContext context, Action<IReadOnlyCollection<Peer>> reuse, Func<RelayContext, SentPart, Task<TransferOutcome>> relayAsync)
    {
        if (!_refused.TryRemove(context.Session!.Digest, out var refused))
        {
            return null;
        }

        try
        {
            if (await WaitForSendersAsync(context, refused.Cleared) is not { Count: > 0 } cleared)
            {
                return null;
            }

            reuse(cleared);
            await context.SendHeadersAsync();
            foreach (var part in refused.Parts)
            {
                var outcome = await (cleared.Contains(part.Sender) ? CopyAsync(context, refused.Reader, part) : relayAsync(context, part));
                if (outcome != TransferOutcome.Complete)
                {
                    return outcome;
                }
            }

            return TransferOutcome.Complete;
        }
        finally
        {
            refused.Used.SetResult();
        }
    }

    private async Task<IReadOnlyCollection<Peer>> WaitForSendersAsync(RelayContext context, Task<IReadOnlyCollection<Peer>> cleared)
    {
        var start = context.Now;
        await Task.WhenAny(cleared, Task.Delay(services.Policy.SilenceTimeout(context.State, isRelay: false), time, context.Aborted));
        context.Account.AddHolderRequest(start);
        return cleared.IsCompleted ? await cleared : [];
    }

    private async Task<TransferOutcome> CopyAsync(RelayContext context, GrowingBlobReader reader, SentPart part)
    {
        using var watch = new StallWatch(time);
        var sink = new ClientSink(context.Request, watch);
        for (var offset = part.Offset; offset < part.End;)
        {
            var read = await reader.ReadAsync(sink.Lease(part.End - offset), offset, context.Aborted);
            if (read == 0 || !await sink.SendLeasedAsync(read))
            {
                return read == 0 ? TransferOutcome.ClosedShort : TransferOutcome.ClientGone;
            }

            offset += read;
        }

        context.Account.AddReusedBytes(part.End - part.Offset, context.State);
        return TransferOutcome.Complete;
    }

    private sealed record Refused(GrowingBlobReader Reader, IReadOnlyList<SentPart> Parts, Task<IReadOnlyCollection<Peer>> Cleared, TaskCompletionSource Used);
}
