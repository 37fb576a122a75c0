using Peili.Containerd.Configuration;
using Peili.Containerd.Ingests;
using Peili.Containerd.Unpacking;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>A node's containerd, as far as the agent can tell: its ingests, and the pulls of <see cref="ScriptedPull"/>.</summary>
internal sealed class ScriptedContainerd(VirtualCluster cluster, VirtualNode node) : ILocalContainerd, IDisposable
{
    private readonly Dictionary<Digest, ScriptedIngest> _ingests = [];
    private Action<GrowingBlob, GrowingBlobState>? _onChange;
    private CancellationTokenSource _running = new();
    private long _countedSocketBytes;

    public ReleaseNumber? Release => cluster.Release;

    public long FreeBytes => long.MaxValue;

    /// <summary>The bytes that it has received from the registry.</summary>
    public long UpstreamBytes { get; set; }

    /// <summary>While true, it reads nothing, as on a disk that does not respond.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Fires when this run of containerd is killed.</summary>
    public CancellationToken Killed => _running.Token;

    /// <summary>Fails the running pulls. Their ingests stay.</summary>
    public void Restart()
    {
        using var killed = _running;
        _running = new CancellationTokenSource();
        killed.Cancel();
    }

    public long ReceivedOf(Blob blob) => node.Store.Has(blob) ? blob.Length : _ingests.GetValueOrDefault(blob.Digest)?.Received ?? 0;

    /// <summary>Opens a blob's ingest. It continues the one of a failed pull.</summary>
    public ScriptedIngest OpenIngest(Blob blob)
    {
        if (!_ingests.TryGetValue(blob.Digest, out var ingest))
        {
            var mayBeDamaged = cluster.MayCorruptDownloads || cluster.Nodes.Any(other => other.Store.HasDamage);
            ingest = new ScriptedIngest(blob, mayBeDamaged, (growing, state) => _onChange?.Invoke(growing, state));
            _ingests.Add(blob.Digest, ingest);
        }

        ingest.Open();
        return ingest;
    }

    /// <exception cref="IOException">The bytes do not have the digest.</exception>
    public void Commit(Blob blob, ScriptedIngest ingest)
    {
        if (!ingest.IsIntact)
        {
            throw new IOException($"unexpected commit digest of {blob.Digest}");
        }

        node.Store.Commit(blob);
        _ingests.Remove(blob.Digest);
        ingest.Close(GrowingBlobState.Committed);
    }

    public bool TryWatchIngests(Action<GrowingBlob, GrowingBlobState> onChange)
    {
        _onChange = onChange;
        return true;
    }

    public GrowingBlob? FindIngest(Digest digest) => _ingests.GetValueOrDefault(digest)?.Growing;

    public bool HasBlob(Digest digest) => node.Store.Digests.Contains(digest);

    public Task<bool> AbortIngestAsync(Digest layer)
    {
        var exists = _ingests.Remove(layer, out var ingest);
        ingest?.Close(GrowingBlobState.Aborted);
        return Task.FromResult(exists);
    }

    public Task<IContentWriter> OpenWriterAsync(
        Descriptor blob, TimeSpan stallTimeout, LeasedWrite? owner, CancellationToken cancellationToken) =>
        Task.FromResult<IContentWriter>(new ScriptedWriter(cluster, node, TestImage.Find(blob.Digest), stallTimeout, cancellationToken));

    /// <summary>The test images share no layers, so no pull waits for another one's.</summary>
    public IReadOnlyList<Descriptor>? TryReadChildren(Digest manifest) => null;

    public long ReadNewSocketBytes(int peerPort)
    {
        var bytes = UpstreamBytes - _countedSocketBytes;
        ResetSocketBytes();
        return bytes;
    }

    public void ResetSocketBytes() => _countedSocketBytes = UpstreamBytes;

    public void Dispose() => _running.Dispose();
}
