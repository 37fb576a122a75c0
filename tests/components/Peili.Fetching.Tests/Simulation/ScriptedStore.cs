using Microsoft.Win32.SafeHandles;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>The committed blobs of one node.</summary>
internal sealed class ScriptedStore(VirtualCluster cluster, VirtualNode node) : ILocalContent, IDisposable
{
    /// <summary>The time that a busy disk takes to record a change, after which the agent's list has it.</summary>
    private static readonly TimeSpan s_listingDelay = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<Digest, Blob> _blobs = [];
    private readonly Dictionary<Digest, SafeFileHandle> _damaged = [];
    private readonly HashSet<Digest> _withheld = [];
    private HashSet<Digest> _listed = [];

    public IEnumerable<Digest> Digests => _blobs.Keys;

    public bool HasDamage => _damaged.Count > 0;

    public bool Has(Blob blob) => _blobs.ContainsKey(blob.Digest);

    public int LengthOf(Digest digest) => _blobs[digest].Length;

    /// <summary>Adds a blob that the agent lists at once.</summary>
    public void Add(Blob blob)
    {
        _blobs[blob.Digest] = blob;
        ListChanges();
    }

    /// <summary>Adds the blob of a download.</summary>
    public void Commit(Blob blob)
    {
        _blobs[blob.Digest] = blob;
        cluster.Clock.Schedule(s_listingDelay, ListChanges);
    }

    public void Delete(Blob blob)
    {
        _blobs.Remove(blob.Digest);
        cluster.Clock.Schedule(s_listingDelay, ListChanges);
    }

    /// <summary>Lists everything for an agent that has just started.</summary>
    public void ListAll()
    {
        _listed = [];
        ListChanges();
    }

    /// <summary>Replaces the file of a blob, as a failing disk does.</summary>
    public void Damage(Blob blob, ReadOnlySpan<byte> content) => _damaged.Add(blob.Digest, Blob.CreateFile(content));

    /// <summary>Flips one bit in each stretch of a blob's file.</summary>
    public void Corrupt(Blob blob, int stretch)
    {
        var bytes = blob.Bytes.ToArray();
        for (var offset = stretch / 2; offset < bytes.Length; offset += stretch)
        {
            bytes[offset] ^= 1;
        }

        Damage(blob, bytes);
    }

    /// <summary>Returns false for a damaged copy, which is then no longer served.</summary>
    public bool Verify(Digest digest)
    {
        var isDamaged = _damaged.ContainsKey(digest);
        if (isDamaged)
        {
            _withheld.Add(digest);
        }

        return !isDamaged;
    }

    public ValueTask<LocalBlob?> OpenAsync(ContentRequest request, CancellationToken cancellationToken)
    {
        if (!_blobs.TryGetValue(request.Digest!.Value, out var blob) || _withheld.Contains(blob.Digest))
        {
            return ValueTask.FromResult<LocalBlob?>(null);
        }

        var file = _damaged.TryGetValue(blob.Digest, out var damaged) ? Blob.Borrow(damaged) : blob.Open();
        return new(new LocalBlob(blob.Digest, ContentTypes.Of(blob.Kind, blob.Bytes.Span)!, new BlobFile(file)));
    }

    public void Dispose() => _damaged.Values.ToList().ForEach(file => file.Dispose());

    private void ListChanges()
    {
        var added = _blobs.Keys.Except(_listed).Select(AnnouncedKeys.Of).ToList();
        var removed = _listed.Except(_blobs.Keys).Select(AnnouncedKeys.Of).ToList();
        _listed = [.. _blobs.Keys];
        node.Agent?.Get<Announcements>().Update(added, removed);
    }
}
