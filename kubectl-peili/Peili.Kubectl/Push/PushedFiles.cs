using Peili.Kubectl.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Push;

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

    /// <summary>Takes the blobs of this load out of the buffer.</summary>
    public void RemoveFromBuffer()
    {
        foreach (var digest in _acquired.Keys)
        {
            buffer.Remove(digest);
        }
    }

    public void Dispose()
    {
        foreach (var blob in _acquired.Values)
        {
            buffer.Release(blob);
        }
    }
}
