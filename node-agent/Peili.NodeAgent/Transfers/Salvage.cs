using System.Collections.Concurrent;
using Peili.Containerd;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Transfers;

/// <summary>
/// Keeps the deleted file of a refused blob open for the next pull, which then fetches only what the damaged node had sent. Otherwise one bad node among several
/// would cost the whole transfer twice.
/// </summary>
internal sealed class Salvage(PeerServices peers, ImageStoreWatcher watcher, TimeProvider time)
{
    private const int Most = 3;

    /// <summary>The open file takes disk space, and containerd needs the blob's size again, and more to unpack it.</summary>
    private const int FreeSizes = 5;

    /// <summary>kubelet retries a pull after 10 s, and then after 20.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<Digest, Refused> _refused = new();

    /// <summary>Offers a refused blob to the next pull. Ends when <paramref name="reader"/> is no longer needed.</summary>
    /// <param name="reader">Its file.</param>
    /// <param name="parts">Who sent what, in order.</param>
    /// <param name="cleared">The senders that turn out not to be to blame.</param>
    public async Task KeepAsync(GrowingBlobReader reader, IReadOnlyList<SentPart> parts, Task<IReadOnlyCollection<Peer>> cleared)
    {
        var (blob, refused) = (reader.Blob, new Refused(reader, parts, cleared, new TaskCompletionSource()));
        if (parts is not [{ Offset: 0 }, .., var last] || last.End != blob.Total || _refused.Count >= Most
            || new DriveInfo(watcher.ContentStore!.Root).AvailableFreeSpace < FreeSizes * blob.Total || !_refused.TryAdd(blob.Digest, refused))
        {
            return;
        }

        await Task.WhenAny(refused.Used.Task, Task.Delay(Lifetime, time));
        if (!_refused.TryRemove(KeyValuePair.Create(blob.Digest, refused)))
        {
            await refused.Used.Task;
        }
    }

    /// <summary>Answers a request for a whole blob with the good parts of the refused one, once.</summary>
    /// <param name="request">What is asked for.</param>
    /// <param name="digest">The blob's.</param>
    /// <param name="reuse">Told whose bytes are used again: they are suspects if the blob is still wrong.</param>
    /// <param name="relayAsync">Sends one of the other parts, from a node that holds the blob.</param>
    /// <returns>Null if nothing can be saved; nothing was written then.</returns>
    public async Task<TransferOutcome?> SendAsync(MirrorRequest request, Digest digest, Action<IReadOnlyCollection<Peer>> reuse, Func<SentPart, Task<TransferOutcome>> relayAsync)
    {
        if (!_refused.TryRemove(digest, out var refused))
        {
            return null;
        }

        try
        {
            if (await WaitForSendersAsync(request, refused.Cleared) is not { Count: > 0 } cleared)
            {
                return null;
            }

            reuse(cleared);
            RegistryResponses.Begin(request, digest, ContentTypes.Blob, refused.Reader.Blob.Total);
            await request.Response.Body.FlushAsync(request.Http.RequestAborted);
            foreach (var part in refused.Parts)
            {
                if (await (cleared.Contains(part.Sender) ? CopyAsync(request, refused.Reader, part) : relayAsync(part)) is var outcome and not TransferOutcome.Complete)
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

    private async Task<IReadOnlyCollection<Peer>> WaitForSendersAsync(MirrorRequest request, Task<IReadOnlyCollection<Peer>> cleared)
    {
        var clock = peers.Policy.ClockOf(request.Content);
        clock.Begin();
        await Task.WhenAny(cleared, Task.Delay(peers.Policy.SilenceOf(clock, request.Content.Registry, isGrowing: false), time, request.Http.RequestAborted));
        clock.End(TimeSpan.Zero);
        return cleared.IsCompleted ? await cleared : [];
    }

    private async Task<TransferOutcome> CopyAsync(MirrorRequest request, GrowingBlobReader reader, SentPart part)
    {
        using var watch = new StallWatch(time);
        var sink = new ClientSink(request, watch);
        var clock = peers.Policy.ClockOf(request.Content);
        for (var offset = part.Offset; offset < part.End;)
        {
            var read = await reader.ReadAsync(sink.Lease((int)Math.Min(TransferLimits.Block, part.End - offset)), offset, request.Http.RequestAborted);
            if (read == 0 || !await sink.SendLeasedAsync(read))
            {
                return read == 0 ? TransferOutcome.ClosedShort : TransferOutcome.ClientGone;
            }

            offset += read;
        }

        clock.Begin();
        clock.End(peers.Policy.WorthOf(request.Content.Registry, part.End - part.Offset, isGrowing: false));
        return TransferOutcome.Complete;
    }

    private sealed record Refused(GrowingBlobReader Reader, IReadOnlyList<SentPart> Parts, Task<IReadOnlyCollection<Peer>> Cleared, TaskCompletionSource Used);
}
