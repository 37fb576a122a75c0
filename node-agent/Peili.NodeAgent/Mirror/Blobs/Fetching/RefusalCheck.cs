using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using Peili.Containerd.Ingests;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Finds the sender of a blob that containerd refused. containerd verifies the digest of every blob before it commits it, so the agent does not hash blobs on their way
/// to containerd. It hashes an ingest only after containerd refused it. If the digest is wrong, the sender is avoided and the ingest is aborted; otherwise later pulls
/// would resume it and fail too. An interrupted pull leaves its bytes in the ingest, so their senders are kept until the ingest ends.
/// </summary>
internal sealed class RefusalCheck(WrongContent wrong, Salvage salvage, TimeProvider time)
{
    /// <summary>The number of ingests that the agent follows.</summary>
    private const int MostChecks = 4096;

    /// <summary>A complete ingest that is still open after this time is hashed, in case containerd has refused it.</summary>
    private static readonly TimeSpan s_commitTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<GrowingBlob, (string Repository, ConcurrentDictionary<Contributor, byte> All)> _senders = new();

    /// <summary>Ingests that containerd has neither committed nor refused yet.</summary>
    public int Count => _senders.Count;

    /// <summary>Records the senders of a blob or of a part of it. Call it before containerd has the last byte.</summary>
    /// <param name="ingest">containerd's ingest of the blob; null if there is none.</param>
    /// <param name="content">As what containerd asked for it.</param>
    /// <param name="senders">The nodes, or upstream.</param>
    /// <param name="parts">Who sent what. The first list of an ingest counts, and is read after its last byte.</param>
    public void Add(GrowingBlob? ingest, ContentRequest content, IEnumerable<Contributor> senders, IReadOnlyList<SentPart> parts)
    {
        if (ingest is null || (_senders.Count >= MostChecks && !_senders.ContainsKey(ingest)))
        {
            return;
        }

        var known = new ConcurrentDictionary<Contributor, byte>();
        var all = _senders.GetOrAdd(ingest, (content.Path.Repository, known)).All;
        foreach (var sender in senders)
        {
            all.TryAdd(sender, 0);
        }

        if (ReferenceEquals(all, known))
        {
            // Opened now: containerd may delete what it refused before the agent looks at it.
            var reader = ingest.TryOpenReader();
            Task.Run(() => CheckAsync(ingest, reader, all, parts)).Detach("check of a refused blob");
        }
    }

    /// <summary>Waits while a repository's ingest that containerd has just refused is checked. A pull that began now, as for the next pod, would resume it or ask the same node, and fail too.</summary>
    public async ValueTask WaitForRefusedAsync(MirrorRequest request)
    {
        // Each pull begins with a HEAD. At that time the refusal may be too fresh to be known here.
        bool IsConcerned(GrowingBlob ingest, string repository) => request.IsHead ? repository == request.Content.Path.Repository : ingest.Digest == request.Content.Digest;
        bool IsChecking() => _senders.Any(entry => IsConcerned(entry.Key, entry.Value.Repository) && IsLeftWhole(entry.Key));
        for (var waited = TimeSpan.Zero; waited < TransferTiming.RefusalWait && IsChecking(); waited += TransferTiming.CommitPoll)
        {
            await Task.Delay(TransferTiming.CommitPoll, time, request.Http.RequestAborted);
        }
    }

    private static bool IsLeftWhole(GrowingBlob ingest) => ingest.Length >= ingest.Total && IsOver(ingest) && ingest.State != GrowingBlobState.Committed;

    private async Task CheckAsync(
        GrowingBlob ingest, GrowingBlobReader? reader, ConcurrentDictionary<Contributor, byte> senders, IReadOnlyList<SentPart> parts)
    {
        using var opened = reader;
        var kept = Task.CompletedTask;
        try
        {
            if (reader is not null && await IsRefusedAsync(ingest) && await HashAsync(reader) is { } hash && hash != ingest.Digest)
            {
                kept = salvage.KeepAsync(reader, parts, wrong.ReportOneOfAsync([.. senders.Keys], ingest.Digest));
                if (ingest.State != GrowingBlobState.Aborted)
                {
                    await wrong.TakeBackAsync(ingest.Digest);
                }
            }
        }
        catch (IOException)
        {
            // The disk fails. GrowingSender and containerd report that.
        }
        finally
        {
            _senders.TryRemove(ingest, out _);
            await kept;
        }
    }

    /// <summary>True if containerd has all bytes and does not commit them, or has deleted them.</summary>
    private async ValueTask<bool> IsRefusedAsync(GrowingBlob ingest)
    {
        for (var paused = TimeSpan.Zero; !await ingest.WaitPastAsync(ingest.Total - 1, CancellationToken.None);
            paused += TransferTiming.Heartbeat)
        {
            if (HasEnded(ingest) || paused >= TransferTiming.MaxDownload)
            {
                return false;
            }

            await Task.Delay(TransferTiming.Heartbeat, time);
        }

        var wasOver = false;
        for (var waited = TimeSpan.Zero; waited < s_commitTimeout && !(wasOver && IsOver(ingest));
            waited += TransferTiming.CommitPoll)
        {
            wasOver = IsOver(ingest);
            await Task.Delay(TransferTiming.CommitPoll, time);
            if (HasEnded(ingest))
            {
                break;
            }
        }

        return ingest.State is not (GrowingBlobState.Committed or GrowingBlobState.Truncated);
    }

    private static bool HasEnded(GrowingBlob ingest) => ingest.State is GrowingBlobState.Committed or GrowingBlobState.Aborted or GrowingBlobState.Truncated;

    private static bool IsOver(GrowingBlob ingest) => ingest.IsClosed || !ingest.IsActive;

    /// <summary>Null if containerd committed the ingest in the meantime.</summary>
    private static async ValueTask<Digest?> HashAsync(GrowingBlobReader reader)
    {
        var ingest = reader.Blob;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = ArrayPool<byte>.Shared.Rent(TransferLimits.Block);
        try
        {
            for (var offset = 0L; offset < ingest.Total;)
            {
                var read = ingest.State == GrowingBlobState.Committed ? 0 : await reader.ReadAsync(buffer, offset, CancellationToken.None);
                if (read == 0)
                {
                    return null;
                }

                hash.AppendData(buffer, 0, read);
                offset += read;
            }

            return Digest.Of(hash.GetCurrentHash());
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
