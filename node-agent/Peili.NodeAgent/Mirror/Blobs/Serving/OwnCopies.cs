using System.Collections.Concurrent;
using System.Security.Cryptography;
using Peili.Containerd;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Blobs.Serving;

/// <summary>
/// Hashes a blob of this node for a peer that received it wrong, perhaps from several nodes. A damaged copy is not served any more until its file changes, so it fails
/// one pull in the cluster, not one on each node. No peer's word is taken for that.
/// </summary>
internal sealed partial class OwnCopies(ImageStoreWatcher watcher, DamagedBlobs damaged, TimeProvider time, ILogger<OwnCopies> logger)
    : IDisposable
{
    /// <summary>A POST on the peer listener, with a slash and the digest behind it.</summary>
    public const string Path = "/peili/v1/Verify";

    private const int Most = 4096;

    private readonly ConcurrentDictionary<Digest, (DateTime WrittenAt, bool IsDamaged, long At)> _results = new();
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>The answer for a damaged copy. Without a copy it is empty.</summary>
    public static ReadOnlySpan<byte> Damaged => "damaged"u8;

    /// <summary>The answer for a copy that has its digest.</summary>
    public static ReadOnlySpan<byte> Intact => "intact"u8;

    /// <summary>Whether this very file was found to be damaged.</summary>
    public bool IsDamaged(Digest digest, BlobFile file) =>
        _results.TryGetValue(digest, out var result) && result.IsDamaged && result.WrittenAt == File.GetLastWriteTimeUtc(file.Handle);

    /// <summary>Returns true for a request that <see cref="HandleAsync"/> answers.</summary>
    public static bool Has(HttpRequest request) => request.Path.StartsWithSegments(Path, StringComparison.Ordinal);

    /// <summary>Answers a peer.</summary>
    public async Task HandleAsync(HttpContext http)
    {
        var name = http.Request.Path.Value![Path.Length..];
        if (!HttpMethods.IsPost(http.Request.Method) || !Digest.TryParse(name.TrimStart('/'), out var digest))
        {
            http.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }

        var answer = await FindDamageAsync(digest, http.RequestAborted) is { } isDamaged ? (isDamaged ? Damaged : Intact).ToArray() : [];
        http.Response.ContentLength = answer.Length;
        await http.Response.Body.WriteAsync(answer, http.RequestAborted);
    }

    public void Dispose() => _turn.Dispose();

    private async Task<bool?> FindDamageAsync(Digest digest, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            using var file = watcher.ContentStore?.TryOpenBlob(digest);
            if (file is null)
            {
                return null;
            }

            var writtenAt = File.GetLastWriteTimeUtc(file.Handle);
            if (_results.TryGetValue(digest, out var known) && known.WrittenAt == writtenAt
                && (known.IsDamaged || time.GetElapsedTime(known.At) < TransferTiming.Backoff))
            {
                return known.IsDamaged;
            }

            var isDamaged = await HashAsync(file, cancellationToken) != digest;
            if (_results.Count >= Most)
            {
                _results.Clear();
            }

            _results[digest] = (writtenAt, isDamaged, time.GetTimestamp());
            if (isDamaged)
            {
                LogDamaged(digest);
                damaged.Report(digest, writtenAt);
            }

            return isDamaged;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Null if the disk cannot read it, which is damage too.</summary>
    private static async Task<Digest?> HashAsync(BlobFile file, CancellationToken cancellationToken)
    {
        try
        {
            await using var stream = new FileStream(file.Handle, FileAccess.Read, TransferLimits.Block);
            return Digest.Of(await SHA256.HashDataAsync(stream, cancellationToken));
        }
        catch (IOException)
        {
            return null;
        }
    }

    [LoggerMessage(EventId = 422, Level = LogLevel.Error, Message = "This node's copy of {Digest} is damaged and no longer served. Check the disk, then remove the image and pull it again")]
    private partial void LogDamaged(Digest digest);
}
