using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// The owner of this node's role in the download of one blob. All requests for one ingest share it: pieces, resumptions and retries.
/// Requests and <see cref="IngestFollower"/> call it from different threads, and only these methods change the state:
/// <code>
/// any state         Follow(path)              Child     a source in this zone, or one that is still receiving, has responded
/// any state         Follow(path, isGateway)   Gateway   a holder in another zone has responded; to a background fetch, any holder
/// Searching, Child  ClaimGateway()            Gateway   it is about to ask a holder in another zone for a small blob
/// Gateway           ReleaseGateway(), Leave() Child     or Searching, if it has had no source yet
/// any state         BecomeOrigin()            Origin    containerd continues upstream
/// </code>
/// </summary>
internal sealed class BlobSession(GrowingBlob ingest, TimeProvider time)
{
    /// <summary>Guards the changes of <see cref="_role"/>, <see cref="_countedUntil"/> and <see cref="_recordedIn"/>.</summary>
    private readonly Lock _lock = new();
    private volatile BlobRole _role = new();
    private long _countedUntil;
    private Pull? _recordedIn;
    private long _liveUntil;

    public GrowingBlob Ingest => ingest;

    public Digest Digest => ingest.Digest;

    /// <summary>The bytes that containerd has written.</summary>
    public long Received => ingest.State == GrowingBlobState.Committed ? ingest.Total : ingest.Length;

    /// <summary>The offset that the agent has fetched up to. Unlike <see cref="Received"/>, it grows steadily on a thin link.</summary>
    public long Fetched { get; set; }

    /// <summary>True if containerd writes it in one step.</summary>
    public bool IsSmall => ingest.Total <= RoleQuestion.SmallBlob;

    /// <summary>True if nodes pass it along a chain. For a tiny blob, a tracker names sources only when a node has all of it.</summary>
    public bool IsChained => ingest.Total > TransferLimits.MaxUnchained;

    /// <summary>True once another node has asked for the blob's bytes here.</summary>
    public bool HasChildren { get; set; }

    /// <summary>What limits its rate. Its fetch sets that, unless the node is an origin.</summary>
    public RelayLimit Limit
    {
        get => IsOrigin ? RelayLimit.Root : field;
        set;
    }

    /// <summary>The pull that asked for it last; null if containerd did not ask the agent.</summary>
    public Pull? Pull { get; set; }

    /// <summary>The key under which trackers assign its roles. Background fetches have a tree of their own.</summary>
    public DirectoryKey Key { get; init; } = AnnouncedKeys.Of(ingest.Digest);

    /// <summary>The name under which the blob was requested, if it is known.</summary>
    public IReadOnlyCollection<string> Names => Pull is { Registry: { } registry } pull ? [$"{registry}/{pull.Repository}@{Digest}"] : [];

    public BlobRole Role => _role;

    public bool IsOrigin => _role.State == BlobState.Origin;

    /// <summary>True while other nodes may wait here for more bytes. In an outage that includes its wait for a silent holder.</summary>
    public bool IsLive => !IsFailing && time.GetTimestamp() < Volatile.Read(ref _liveUntil);

    /// <summary>True until it gets beyond the offset at which downloads have failed. Meanwhile it holds no lease.</summary>
    public bool IsFailing => ingest.Length <= _role.FailingOffset;

    /// <summary>True once its ingest has ended. Nothing renews or releases its role after that.</summary>
    public bool HasEnded
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public EarlyWriteback Writeback { get; } = new();

    /// <summary>Makes it live for a time; by default until it has missed three heartbeats.</summary>
    public void KeepAlive(TimeSpan? duration = null) => Volatile.Write(
        ref _liveUntil, time.GetTimestamp() + (long)((duration ?? TransferTiming.RelayStall).TotalSeconds * time.TimestampFrequency));

    /// <summary>Adds what an origin has received since the last call to the record of its pull.</summary>
    public void CountUpstreamBytes()
    {
        lock (_lock)
        {
            var received = Received;
            if (IsOrigin && received > _countedUntil)
            {
                Pull?.AddBytes(TransferSource.None, received - _countedUntil);
                _countedUntil = received;
            }
        }
    }

    /// <summary>Returns true once for each pull. containerd asks again for each piece and after a break.</summary>
    public bool TryRecordFallback(Pull pull)
    {
        lock (_lock)
        {
            var isFirst = _recordedIn != pull;
            _recordedIn = pull;
            return isFirst;
        }
    }

    /// <summary>Records that containerd has offered to fetch the blob in pieces.</summary>
    public void MarkInPieces() => Change(role => role with { IsInPieces = true });

    /// <summary>Records that a response has ended without a byte.</summary>
    public void CountYield() => Change(role => role with { Yields = role.Yields + 1 });

    /// <summary>Records that containerd asks upstream for the rest. Returns true if its last attempt there got no new byte.</summary>
    /// <remarks>A successor first repeats the bytes that the previous origin's containerd had not written yet. They are not new.</remarks>
    public bool RecordAttempt(long offset)
    {
        var hasFailed = offset <= _role.AttemptGoal;
        var isTakeover = _role.AttemptGoal is null && offset > 0;
        var goal = isTakeover ? offset + TransferLimits.IngestStep - 1 : offset;
        Change(role => role with { AttemptGoal = goal, FailingOffset = hasFailed ? offset : role.FailingOffset });
        return hasFailed;
    }

    /// <summary>Records that other nodes' downloads have failed, so that no node waits for this one's next byte.</summary>
    public void ExpectFailure(long offset) => Change(role => role with { FailingOffset = offset });

    /// <summary>Records the place that a tracker has assigned.</summary>
    public void SetOrdinal(uint ordinal) => Change(role => role with { Ordinal = ordinal });

    /// <summary>Records the parents that a tracker has named.</summary>
    public void SetCandidates(IReadOnlyList<string> candidates) => Change(role => role with { Candidates = candidates });

    /// <summary>Records the nodes that the bytes now come through. A gateway forgets other parents: they may come to wait for it.</summary>
    public void Follow(IReadOnlyList<string> path, bool isGateway = false)
    {
        lock (_lock)
        {
            CountUpstreamBytes();
            _role = isGateway
                ? _role with { State = BlobState.Gateway, Path = path, Download = null, Candidates = [] }
                : _role with { State = BlobState.Child, Path = path, Download = null };
        }
    }

    /// <summary>Becomes the gateway before the holder has responded. An origin stays one until then.</summary>
    public void ClaimGateway() => Change(role => role.State == BlobState.Origin ? role : role with { State = BlobState.Gateway });

    public void ReleaseGateway() => Change(WithoutGateway);

    /// <summary>Gives up its place: it is no gateway, and has to ask a tracker for new parents.</summary>
    public void Leave() => Change(role => WithoutGateway(role) with { Candidates = [] });

    /// <summary>Records that containerd continues upstream. Other nodes may stream from this one.</summary>
    /// <param name="wasClosedShort">True if a response had begun.</param>
    /// <param name="offset">The first byte from upstream, if it is known. containerd may not have written all bytes before it.</param>
    /// <param name="startsAtOnce">True if no other blob can be ahead of it in containerd's queue.</param>
    public void BecomeOrigin(bool wasClosedShort, long? offset = null, bool startsAtOnce = false)
    {
        lock (_lock)
        {
            var firstByte = offset ?? ingest.Length;
            _countedUntil = IsOrigin ? Math.Min(_countedUntil, firstByte) : firstByte;
            var now = time.GetTimestamp();
            var download = new OriginDownload(now, wasClosedShort, startsAtOnce, new DownloadProgress(ingest.Length, now));
            _role = _role with { State = BlobState.Origin, Path = [], Download = download };
        }

        KeepAlive();
    }

    private static BlobRole WithoutGateway(BlobRole role)
    {
        if (role.State != BlobState.Gateway)
        {
            return role;
        }

        return role with { State = role.Path.Count > 0 ? BlobState.Child : BlobState.Searching };
    }

    private void Change(Func<BlobRole, BlobRole> transition)
    {
        lock (_lock)
        {
            _role = transition(_role);
        }
    }
}
