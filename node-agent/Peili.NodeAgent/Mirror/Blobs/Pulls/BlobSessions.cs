using System.Collections.Concurrent;
using Peili.Containerd;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>The blobs that this node's containerd is receiving. <see cref="IngestFollower"/> ends their sessions.</summary>
internal sealed class BlobSessions(ILocalContainerd containerd, TimeProvider time)
{
    /// <summary>After another node has wanted one of its blobs, this node counts as part of a cold start for this long.</summary>
    private static readonly TimeSpan s_sharedPeriod = TimeSpan.FromSeconds(10);

    /// <summary>A committed blob is in containerd's lists within this time. Until then its session has its name.</summary>
    private static readonly TimeSpan s_listingDelay = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<Digest, BlobSession> _active = new();
    private readonly ConcurrentDictionary<Digest, (BlobSession Session, long At)> _committed = new();
    private long _sharedAt = long.MinValue;

    /// <summary>Called when a session begins.</summary>
    public Action? Begun { get; set; }

    public IEnumerable<BlobSession> Active => _active.Values;

    /// <summary>The sessions whose blobs were committed in the last seconds.</summary>
    public IEnumerable<BlobSession> JustCommitted => _committed.Values.Select(entry => entry.Session);

    public int Count => _active.Count;

    /// <summary>The bytes that are still to come of all active blobs.</summary>
    public long MissingBytes => Active.Sum(session => Math.Max(0, session.Ingest.Total - session.Received));

    /// <summary>The number of blobs that this node downloads from upstream.</summary>
    public int Origins => Active.Count(session => session.IsOrigin);

    /// <summary>The same if other nodes have wanted this node's downloads in the last seconds; otherwise 0.</summary>
    public int Load => IsShared ? Origins : 0;

    public bool IsShared =>
        Volatile.Read(ref _sharedAt) is not long.MinValue and var at && time.GetElapsedTime(at) < s_sharedPeriod;

    /// <summary>
    /// True for containerd 2.1 and newer. It holds a download slot for each request, not for each blob. After the agent's 404, a blob
    /// queues for a slot again, behind the requests that wait for other nodes.
    /// </summary>
    public bool RequeuesDownloads => containerd.Release is { } release && PullBehavior.HasSlotPerRequest(release);

    /// <summary>The longest that this node's containerd may be kept waiting without a byte.</summary>
    public TimeSpan MaxSilence => TransferTiming.MaxSilenceFor(containerd.Release);

    /// <summary>True if a download from upstream may be waiting for a slot.</summary>
    public bool HasQueuedDownload =>
        RequeuesDownloads && Active.Any(session => session is { Role.Download.Progress.HasGrown: false, Ingest.IsActive: true });

    /// <summary>Records that other nodes want a blob that this node is receiving.</summary>
    public void MarkShared() => Volatile.Write(ref _sharedAt, time.GetTimestamp());

    /// <summary>Records a peer's request for a blob.</summary>
    public void OnPeerRequest(Digest digest)
    {
        if (FindRecent(digest) is not null)
        {
            MarkShared();
        }
    }

    public BlobSession? Find(Digest digest) => _active.GetValueOrDefault(digest);

    /// <summary>Also finds a session whose blob was committed in the last seconds.</summary>
    public BlobSession? FindRecent(Digest digest) => Find(digest) ?? _committed.GetValueOrDefault(digest).Session;

    /// <summary>Returns the name under which containerd asked for a blob that is not in its lists yet.</summary>
    public IReadOnlyCollection<string> NamesOf(Digest digest) => FindRecent(digest)?.Names ?? [];

    /// <summary>Returns the session of an ingest, and begins one if there is none.</summary>
    public BlobSession Begin(GrowingBlob ingest)
    {
        var session = _active.AddOrUpdate(
            ingest.Digest,
            _ => new BlobSession(ingest, time),
            (_, known) => known.Ingest == ingest ? known : new BlobSession(ingest, time));
        Begun?.Invoke();
        return session;
    }

    /// <summary>Ends a session. Returns false if it had ended before.</summary>
    public bool End(BlobSession session)
    {
        session.HasEnded = true;
        if (session.Ingest.State == GrowingBlobState.Committed)
        {
            _committed[session.Digest] = (session, time.GetTimestamp());
        }

        return _active.TryRemove(KeyValuePair.Create(session.Digest, session));
    }

    public void ForgetCommitted()
    {
        foreach (var entry in _committed.Where(entry => time.GetElapsedTime(entry.Value.At) > s_listingDelay))
        {
            _committed.TryRemove(entry);
        }
    }
}
