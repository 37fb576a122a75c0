using System.Net;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>
/// Keeps pushed blobs until their image is loaded. A client sends the manifest last, and no agent accepts a blob before it. Thread-safe.
/// </summary>
/// <param name="maxBytes">The limit of all files together.</param>
/// <param name="time">The clock.</param>
internal sealed class PushBuffer(long maxBytes, TimeProvider time) : IDisposable
{
    /// <summary>Each blob is an open file.</summary>
    public const int MaxBlobs = 2048;

    /// <summary>A blob that was not used for so long belongs to a push that has failed, and goes when room is needed.</summary>
    public static readonly TimeSpan MaxIdle = TimeSpan.FromMinutes(10);

    private const int BlockSize = 64 * 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, BufferedBlob> _uploads = new(StringComparer.Ordinal);
    private readonly Dictionary<Digest, BufferedBlob> _blobs = [];
    private long _bytes;

    /// <summary>Begins an upload, and returns its name.</summary>
    /// <exception cref="PushException">There are too many blobs.</exception>
    public string Begin()
    {
        lock (_lock)
        {
            RequireRoom(bytes: 0, blobs: 1);
            var upload = new BufferedBlob { UsedAt = time.GetTimestamp() };
            _uploads[upload.Id] = upload;
            return upload.Id;
        }
    }

    /// <summary>Adds a request's body to an upload, and returns the upload's size. An upload whose request fails is dropped.</summary>
    /// <param name="id">The upload.</param>
    /// <param name="body">The bytes.</param>
    /// <param name="offset">The size that the upload must have so far; null for any.</param>
    /// <param name="digest">Completes the upload as this blob; null if more follows.</param>
    /// <param name="cancellationToken">Ends the reading.</param>
    /// <exception cref="PushException">The upload is unknown or busy, has another offset or digest, or does not fit.</exception>
    public async Task<long> AppendAsync(string id, Stream body, long? offset, Digest? digest, CancellationToken cancellationToken)
    {
        var upload = AcquireUpload(id, offset);
        try
        {
            var block = new byte[BlockSize];
            while (await body.ReadAsync(block, cancellationToken) is > 0 and var count)
            {
                Reserve(upload, count);
                upload.Append(block.AsSpan(0, count));
            }

            if (digest is not null)
            {
                Complete(upload, digest.Value);
            }

            return upload.Size;
        }
        catch
        {
            Cancel(id);
            throw;
        }
        finally
        {
            Release(upload);
        }
    }

    /// <summary>Stores a small blob in one step.</summary>
    public async Task AddAsync(byte[] content, CancellationToken cancellationToken)
    {
        using var body = new MemoryStream(content);
        await AppendAsync(Begin(), body, offset: null, Digest.Compute(content), cancellationToken);
    }

    /// <exception cref="PushException">The upload is unknown.</exception>
    public long SizeOfUpload(string id)
    {
        lock (_lock)
        {
            return FindUpload(id).Size;
        }
    }

    public void Cancel(string id)
    {
        lock (_lock)
        {
            if (_uploads.Remove(id, out var upload))
            {
                Drop(upload);
            }
        }
    }

    /// <summary>Returns the size of a complete blob; null if there is none. Asking counts as a use.</summary>
    public long? SizeOf(Digest digest)
    {
        lock (_lock)
        {
            var blob = _blobs.GetValueOrDefault(digest);
            blob?.UsedAt = time.GetTimestamp();
            blob?.IsExpendable = false;
            return blob?.Size;
        }
    }

    /// <summary>Returns a complete blob, which stays readable until <see cref="Release"/>; null if there is none.</summary>
    public BufferedBlob? TryAcquire(Digest digest)
    {
        lock (_lock)
        {
            var blob = _blobs.GetValueOrDefault(digest);
            blob?.Users += 1;
            return blob;
        }
    }

    public void Release(BufferedBlob blob)
    {
        lock (_lock)
        {
            blob.Users--;
            blob.UsedAt = time.GetTimestamp();
            if (blob.IsRemoved)
            {
                Drop(blob);
            }
        }
    }

    public void Remove(Digest digest)
    {
        lock (_lock)
        {
            if (_blobs.Remove(digest, out var blob))
            {
                Drop(blob);
            }
        }
    }

    public void Dispose()
    {
        foreach (var blob in _uploads.Values.Concat(_blobs.Values))
        {
            blob.Dispose();
        }
    }

    private BufferedBlob FindUpload(string id) => _uploads.GetValueOrDefault(id)
        ?? throw new PushException(HttpStatusCode.NotFound, "BLOB_UPLOAD_UNKNOWN", "there is no such upload");

    private BufferedBlob AcquireUpload(string id, long? offset)
    {
        lock (_lock)
        {
            var upload = FindUpload(id);
            if (upload.Users > 0 || (offset is not null && offset != upload.Size))
            {
                throw new PushException(
                    HttpStatusCode.RequestedRangeNotSatisfiable, "BLOB_UPLOAD_INVALID", $"the next chunk must begin at byte {upload.Size}");
            }

            upload.Users++;
            return upload;
        }
    }

    private void Reserve(BufferedBlob upload, int bytes)
    {
        lock (_lock)
        {
            RequireRoom(bytes, blobs: 0);
            upload.Reserved += bytes;
            _bytes += bytes;
        }
    }

    private void Complete(BufferedBlob upload, Digest digest)
    {
        if (upload.ComputeDigest() != digest)
        {
            throw new PushException(HttpStatusCode.BadRequest, "DIGEST_INVALID", $"the content does not match the digest {digest}");
        }

        lock (_lock)
        {
            // Another request may have cancelled it.
            _uploads.Remove(FindUpload(upload.Id).Id);
            Remove(digest);
            _blobs[digest] = upload;
        }
    }

    /// <summary>The caller has the lock.</summary>
    private void RequireRoom(long bytes, int blobs)
    {
        if (Fits())
        {
            return;
        }

        foreach (var (id, _) in _uploads.Where(pair => IsAbandoned(pair.Value)).ToList())
        {
            Cancel(id);
        }

        foreach (var (digest, _) in _blobs.Where(pair => IsAbandoned(pair.Value)).ToList())
        {
            Remove(digest);
        }

        if (!Fits())
        {
            throw new PushException(
                HttpStatusCode.RequestEntityTooLarge,
                "SIZE_INVALID",
                $"the buffer takes {ByteCount.Format(maxBytes)} in {MaxBlobs} blobs, and is full. Push fewer images at once, "
                + "or run kubectl peili load --listen with a larger --buffer-size");
        }

        bool Fits() => _bytes + bytes <= maxBytes && _uploads.Count + _blobs.Count + blobs <= MaxBlobs;
    }

    private bool IsAbandoned(BufferedBlob blob) => blob.Users == 0 && (blob.IsExpendable || time.GetElapsedTime(blob.UsedAt) >= MaxIdle);

    /// <summary>Deletes a blob that is not listed any more, now or with its last user. The caller has the lock.</summary>
    private void Drop(BufferedBlob blob)
    {
        blob.IsRemoved = true;
        if (blob.Users == 0)
        {
            _bytes -= blob.Reserved;
            blob.Dispose();
        }
    }
}
