using Peili.Containerd;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Transfers;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Pulls;

/// <summary>This node's part in the download of one blob. All requests for one ingest share it: pieces, resumptions and retries.</summary>
internal sealed class BlobSession(GrowingBlob ingest, TimeProvider time)
{
    private long _liveUntil;
    private long _countedUntil;

    public GrowingBlob Ingest => ingest;

    public Digest Digest => ingest.Digest;

    /// <summary>The bytes that containerd has written.</summary>
    public long Received => ingest.State == GrowingBlobState.Committed ? ingest.Total : ingest.Length;

    /// <summary>True if containerd writes it in one step. A tracker names its sources only when a node has all of it.</summary>
    public bool IsSmall => ingest.Total <= GrantRequest.SmallBlob;

    /// <summary>The pull that asked for it last; null if containerd did not ask the agent.</summary>
    public Pull? Pull { get; set; }

    /// <summary>The pull whose record counts it as left to upstream. containerd asks again for each piece and after a break.</summary>
    public Pull? RecordedIn { get; set; }

    /// <summary>Its place among the nodes that asked a tracker; 0 before the tracker's response.</summary>
    public uint Ordinal { get; set; }

    /// <summary>True if this node's containerd downloads it from upstream.</summary>
    public bool IsOrigin { get; private set; }

    /// <summary>The nodes that the bytes come through, from the origin or a holder down to the parent. Empty for an origin.</summary>
    public IReadOnlyList<string> Path { get; private set; } = [];

    /// <summary>The parents that a tracker named last, best first.</summary>
    public IReadOnlyList<string> Candidates { get; set; } = [];

    /// <summary>True while it fetches from a holder in another zone. It holds a lease then, so that every tracker names it.</summary>
    public bool IsGateway { get; set; }

    /// <summary>True if containerd downloads it from upstream in pieces, each of which queues for a download slot.</summary>
    public bool IsInPieces { get; set; }

    /// <summary>The number of responses that ended without a byte to free a download slot of containerd.</summary>
    public int Yields { get; set; }

    /// <summary>The timestamp at which it became an origin.</summary>
    public long OriginAt { get; private set; }

    /// <summary>True if it became an origin while no other blob could be ahead of it in containerd's queue.</summary>
    public bool StartsAtOnce { get; set; }

    /// <summary>True if it became an origin in the middle of a response. containerd asks the agent for the rest first.</summary>
    public bool WasClosedShort { get; private set; }

    /// <summary>The progress of an origin's download.</summary>
    public DownloadProgress Progress { get; private set; } = new(0, 0);

    /// <summary>True while other nodes may wait here for more bytes. In an outage that includes its wait for a silent holder.</summary>
    public bool IsLive => time.GetTimestamp() < Volatile.Read(ref _liveUntil);

    public EarlyWriteback Writeback { get; } = new();

    /// <summary>Makes it live for a time; by default until it has missed three heartbeats.</summary>
    public void KeepAlive(TimeSpan? duration = null) => Volatile.Write(
        ref _liveUntil, time.GetTimestamp() + (long)((duration ?? TransferTiming.RelayStall).TotalSeconds * time.TimestampFrequency));

    /// <summary>Adds what an origin has received since the last call to the record of its pull.</summary>
    public void CountUpstreamBytes()
    {
        if (IsOrigin && Received is var length && length > _countedUntil)
        {
            Pull?.AddBytes(TransferSource.None, length - Interlocked.Exchange(ref _countedUntil, length));
        }
    }

    /// <summary>Records the nodes that the bytes now come through. A gateway forgets other parents: they may come to wait for it.</summary>
    public void Follow(IReadOnlyList<string> path, bool isGateway = false)
    {
        CountUpstreamBytes();
        (IsOrigin, Path, IsGateway, Candidates) = (false, path, isGateway, isGateway ? [] : Candidates);
    }

    /// <summary>Records that containerd continues upstream. Other nodes may stream from this one.</summary>
    /// <param name="wasClosedShort">True if a response had begun.</param>
    /// <param name="offset">The first byte from upstream, if it is known. containerd may not have written all bytes before it.</param>
    public void BecomeOrigin(bool wasClosedShort, long? offset = null)
    {
        _countedUntil = Math.Min(IsOrigin ? _countedUntil : long.MaxValue, offset ?? ingest.Length);
        OriginAt = time.GetTimestamp();
        Progress = new DownloadProgress(ingest.Length, OriginAt);
        (Path, WasClosedShort, IsOrigin) = ([], wasClosedShort, true);
        KeepAlive();
    }
}
