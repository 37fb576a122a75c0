using Peili.Containerd;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>A fetch that answers a request of this node's containerd, or of another client.</summary>
internal sealed class RelayContext : FetchContext
{
    /// <summary>Giving up may take one more response without a byte.</summary>
    private const int MaxYields = PullBehavior.MaxEmptyResponses - 1;

    public RelayContext(FetchServices services, MirrorRequest request, Pull pull, BlobSession? session)
        : base(services, request.Content, pull, request.Http.RequestAborted)
    {
        Request = request;
        Session = session;
        ExpectedLength = session?.Ingest.Total > 0 ? session.Ingest.Total : null;
        IsPiece = session is not null && IsLaterPiece(request.Range, session);
    }

    /// <summary>The request. A tag is replaced by its digest as soon as a peer has named it.</summary>
    public MirrorRequest Request { get; set; }

    public override ContentRequest Content => Request.Content;

    /// <summary>
    /// True for a later piece of a layer that containerd fetches in parallel. containerd asks only the host that sent the first piece,
    /// and fails on 404. So a piece is waited for, and if that ends, the response closes short. containerd then continues upstream.
    /// </summary>
    public override bool IsPiece { get; }

    protected override HttpMethod Method => Request.Method;

    /// <summary>
    /// True if the blob probably waits for a slot at its origin. A node that leaves a slow peer queues the broken blobs behind all others.
    /// Its children have to do the same, or they would get nothing until it has the rest of the image.
    /// </summary>
    private bool IsRequeuedAtOrigin =>
        Since(Request.Asked) > TransferTiming.RelayStall && Services.Sessions.RequeuesDownloads && FindConfirmedSlow().Count > 0;

    public override bool IsNeeded(long offset) =>
        !IsPiece || Session!.Ingest.Length + TransferLimits.IngestStep >= offset || !Session.Ingest.IsActive;

    public override bool IsStarved(long offset) => Request.ShouldLeave() && IsNeeded(offset);

    /// <summary>
    /// Returns true if this request has to free its download slot instead of waiting. Otherwise nodes could fill all their slots with
    /// requests that wait for each other's queued downloads. containerd repeats the request behind this node's own downloads. Each
    /// request then waits only for downloads that were queued earlier, so there is no cycle. The second yield covers races.
    /// </summary>
    public override bool MustYield()
    {
        // A failing download has used up the empty responses that containerd tolerates.
        if (Session is null or { IsFailing: true } || Request.Response.HasStarted || !RegistryAccess.IsContainerd(Request.Http.Request))
        {
            return false;
        }

        var yields = Session.Role.Yields;
        var isDue = yields == 0 || (yields < MaxYields && Since(Request.Asked) > TransferTiming.MaxDelay);
        return (isDue && Services.Sessions.HasQueuedDownload) || (yields == 0 && IsRequeuedAtOrigin);
    }

    public override ValueTask KeepClientWaitingAsync() =>
        Since(Request.Asked) > TransferTiming.MaxHeaderDelay ? SendHeadersAsync() : ValueTask.CompletedTask;

    /// <summary>Sends the headers before there is a byte. Only a request with a session knows the length.</summary>
    public async ValueTask SendHeadersAsync()
    {
        if (Session is not null && !Request.Response.HasStarted)
        {
            RegistryResponses.Begin(Request, Session.Digest, ContentTypes.Blob, Session.Ingest.Total);
            await Request.Response.Body.FlushAsync(Aborted);
        }
    }

    /// <summary>The agent has answered the first piece if the node has had a parent, or has yielded.</summary>
    private static bool IsLaterPiece(ByteRange? range, BlobSession session)
    {
        var role = session.Role;
        var isInside = range?.First > 0 && range?.First < session.Ingest.Total;
        return isInside && role.State != BlobState.Origin && (role.Path.Count > 0 || role.Yields > 0);
    }
}
