using Peili.NodeAgent.Common;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Pulls;
using Peili.NodeAgent.Transfers;

namespace Peili.NodeAgent.Fetching;

/// <summary>One request of this node's containerd, or of another client, for content that other nodes have to send.</summary>
internal sealed class FetchContext(FetchServices services, MirrorRequest request, Pull pull, BlobSession? session)
{
    public FetchServices Services => services;

    /// <summary>The request. A tag is replaced by its digest as soon as a peer has named it.</summary>
    public MirrorRequest Request { get; set; } = request;

    public ContentRequest Content => Request.Content;

    public Pull Pull => pull;

    /// <summary>The session of containerd's ingest; null for other clients.</summary>
    public BlobSession? Session => session;

    /// <summary>
    /// True for a later piece of a layer that containerd fetches in parallel. containerd asks only the host that sent the first piece,
    /// and fails on 404. So a piece is waited for, and if that ends, the response closes short. containerd then continues upstream.
    /// </summary>
    public bool IsPiece { get; } = request.Range?.First is > 0 and var first && first < session?.Ingest.Total
        && session is { IsOrigin: false } and ({ Path.Count: > 0 } or { Yields: > 0 });

    /// <summary>The reason why no node continues, once the fetch has given up.</summary>
    public UpstreamReason Reason { get; set; }

    public CancellationToken Aborted => Request.Http.RequestAborted;

    public PullState State => services.Pulls.StateOf(pull);

    public long Now => services.Time.GetTimestamp();

    public TimeSpan Since(long timestamp) => services.Time.GetElapsedTime(timestamp);

    public bool IsInOtherZone(Peer peer) => services.Locator.IsInOtherZone(peer);

    /// <summary>Returns true for a peer in another zone, while the link there is slower than upstream.</summary>
    public bool IsBehindSlowLink(Peer peer) => services.Pulls.OtherZones.IsSlow && State.StaysInZone && IsInOtherZone(peer);

    /// <summary>Returns false for a peer behind a slow link, unless there is no upstream and the source is behind it too.</summary>
    public bool MayReplace(Peer source, Peer peer) =>
        !services.Pulls.OtherZones.IsSlow || !IsInOtherZone(peer) || (!State.StaysInZone && IsInOtherZone(source));

    /// <summary>
    /// Returns the holders that this pull has left for upstream, and that still count as slow. Otherwise each of many small blobs would try
    /// them again, and leave them again.
    /// </summary>
    public List<Peer> FindTooSlow() =>
        pull.LeftHolders.Count > 0 && State.Upstream == UpstreamCondition.Up ? [.. pull.LeftHolders.Where(services.Health.IsSlow)] : [];

    /// <summary>Returns false for a piece that containerd cannot write yet. Waiting for it costs the pull nothing.</summary>
    public bool IsNeeded(long offset) =>
        !IsPiece || session!.Ingest.Length + TransferLimits.IngestStep >= offset || !session.Ingest.IsActive;

    /// <summary>Returns a request to a peer for a part of the content.</summary>
    public PeerRequest CreateRequest(ByteRange? range, bool isRelay = false) =>
        new(Request.Method, Content, services.Policy.ResponseTimeout(State, isRelay))
        {
            Range = range,
            Total = session?.Ingest.Total is > 0 and var total ? total : null,
        };

    /// <summary>Sends the headers before there is a byte. Only a request with a session knows the length.</summary>
    public async ValueTask SendHeadersAsync()
    {
        if (session is not null && !Request.Response.HasStarted)
        {
            RegistryResponses.Begin(Request, session.Digest, ContentTypes.Blob, session.Ingest.Total);
            await Request.Response.Body.FlushAsync(Aborted);
        }
    }
}
