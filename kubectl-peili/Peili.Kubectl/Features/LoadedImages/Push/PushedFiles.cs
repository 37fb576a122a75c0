using Peili.Kubectl.Common.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>Shows the buffer as an OCI layout to one load. Each blob that it has opened stays readable until it is disposed.</summary>
internal sealed class PushedFiles(PushBuffer buffer) : IArchiveFiles
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Digest, BufferedBlob> _acquired = [];

    /// <summary>There is no index.json: the request names the manifest.</summary>
    public IEnumerable<string> Paths => [];

    public Stream? TryOpen(string path) =>
        Digest.TryParseHex(Path.GetFileName(path), out var digest) ? TryAcquire(digest)?.Open() : null;

    /// <summary>Keeps a blob readable. Returns null if the buffer lacks it.</summary>
    public BufferedBlob? TryAcquire(Digest digest)
    {
        lock (_lock)
        {
            if (!_acquired.ContainsKey(digest) && buffer.TryAcquire(digest) is { } blob)
            {
                _acquired[digest] = blob;
            }

            return _acquired.GetValueOrDefault(digest);
        }
    }

    /// <summary>Ends a push. Small blobs that no node keeps, such as attestations, can be read back while the buffer has room.</summary>
    /// <param name="stored">The blobs that the nodes have now.</param>
    public void Complete(IEnumerable<Descriptor> stored)
    {
        var onNodes = stored.Select(blob => blob.Digest).ToHashSet();
        foreach (var (digest, blob) in _acquired)
        {
            blob.IsExpendable = true;
            if (onNodes.Contains(digest) || blob.Size > Manifest.MaxLength)
            {
                buffer.Remove(digest);
            }
        }
    }

    /// <summary>Reads a blob of the size of a manifest. Returns null if the buffer lacks it, or it is larger.</summary>
    public byte[]? TryReadSmall(Digest digest)
    {
        if (TryAcquire(digest) is not { Size: <= Manifest.MaxLength } blob)
        {
            return null;
        }

        using var stream = blob.Open();
        var bytes = new byte[blob.Size];
        stream.ReadExactly(bytes);
        return bytes;
    }

    public void Dispose()
    {
        foreach (var blob in _acquired.Values)
        {
            buffer.Release(blob);
        }
    }
}
