using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>Answers a request of this node's containerd with other nodes' bytes, or sends containerd upstream.</summary>
internal sealed partial class BlobRelay(
    FetchServices services,
    ILocalContainerd containerd,
    BufferedRelay buffered,
    StreamingRelay streaming,
    Salvage salvage,
    RefusalCheck refusals,
    PullRetries retries,
    IRegistryHealth registries,
    ILogger<BlobRelay> logger)
{
    /// <summary>Sends the content. After <see cref="TransferOutcome.NotFound"/> nothing has been written.</summary>
    /// <remarks>
    /// <code>
    /// containerd               this agent              tracker       other agent      registry
    ///     |--(1) GET blob--------->|                      |               |               |
    ///     |                        |--(2) which role?---->|               |               |
    ///     |                        |--(3) GET blob----------------------->|               |
    ///     |==(4) bytes=============|==bytes, also while they arrive there=|               |
    ///     |==(5) 404, or too few===|                      |               |               |
    ///     |--(6) GET the rest------------------------------------------------------------>|
    ///     |                        |--(7) lease---------->|               |               |
    /// </code>
    /// 1. The request joins its <see cref="Pull"/>, which has the time budget, and the <see cref="BlobSession"/> of containerd's ingest.
    /// 2. <see cref="ParentSearch"/> asks the blob's tracker. It names parents, or makes this node the origin if no node has the blob.
    /// 3. <see cref="SourceFinder"/> asks the parents, and then any holders.
    /// 4. <see cref="BufferedRelay"/> or <see cref="StreamingRelay"/> sends what <see cref="BlobFetch"/> reads. That replaces a source
    ///    which fails or is slow, and gives up when <see cref="FetchPolicy"/> expects upstream to be faster.
    /// 5. Without a source, <see cref="FallBack"/> makes this node an origin.
    /// 6. containerd continues at its next host, with its own credentials. The agent never sees these bytes. If that host fails, so does
    ///    the pull, also by a 429 for one piece of a layer. <see cref="PullRetries"/> keeps kubelet's retry with the holders.
    /// 7. While the ingest grows, <see cref="IngestFollower"/> renews the lease, and trackers name this node as a parent.
    /// </remarks>
    public async Task<TransferOutcome> SendAsync(MirrorRequest request)
    {
        // Only a whole content can be verified. So a range that asks for all of it gets 200, and containerd does not split it.
        var offersPieces = request.Range is { IsWhole: true };
        request = request.IsHead || offersPieces ? request with { Range = null } : request;
        var pull = services.Pulls.Of(request.Content);
        var context = new RelayContext(services, request, pull, BeginSession(request));
        var isLeft = IsLeftToUpstream(context);
        pull.Manifest = request.Content is { Path.Kind: ContentKind.Manifest, Digest: { } manifest } ? manifest : pull.Manifest;
        context.Session?.Pull = pull;
        if (offersPieces)
        {
            context.Session?.MarkInPieces();
        }

        if (isLeft && !await HasUpstreamJustFailedAsync(context))
        {
            return SendUpstream(context);
        }

        pull.BeginRequest(isDownload: !request.IsHead);
        try
        {
            var wasOutageKnown = IsOutageKnown(context);
            var (outcome, offset) = await RelayAsync(context);
            if (outcome == TransferOutcome.NotFound && context.Reason != UpstreamReason.NotInCluster && !wasOutageKnown
                && (IsOutageKnown(context) || await HasUpstreamJustFailedAsync(context)))
            {
                (outcome, offset) = await RelayAsync(context);
            }

            if (outcome is not (TransferOutcome.NotFound or TransferOutcome.ClosedShort) || request.IsHead)
            {
                return outcome;
            }

            return request.IsAbandoned ? TransferOutcome.ClientGone : FallBack(context, offset ?? request.Range?.First ?? 0);
        }
        finally
        {
            pull.EndRequest();
        }
    }

    /// <summary>Only containerd opens an ingest before it asks.</summary>
    private BlobSession? BeginSession(MirrorRequest request) =>
        request is { IsHead: false, Content.Digest: { } digest, Range: null or { First: not null } }
            && containerd.FindIngest(digest) is { } ingest
            ? services.Sessions.Begin(ingest)
            : null;

    /// <summary>Returns true for containerd's request for the rest, after the agent has closed a response short.</summary>
    private static bool IsLeftToUpstream(RelayContext context) =>
        context.Session is { Role.Download: { WasClosedShort: true } download } session && session.Pull == context.Pull
        && context.Since(download.StartedAt) < TransferTiming.Attempt && context.State.Upstream != UpstreamCondition.Down;

    /// <summary>Another blob's probe can find an outage while this one is already leaving its holder.</summary>
    private bool IsOutageKnown(RelayContext context) =>
        context is { Session: not null, Content.Registry: { } registry } && registries.Read(registry).IsDown;

    /// <summary>
    /// Probes a registry that counts as up, before the agent gives up on a holder: after a 404, containerd does not ask again. Bytes
    /// that the pull has just received from upstream replace the probe, unless this blob's own download has broken off.
    /// </summary>
    private async ValueTask<bool> HasUpstreamJustFailedAsync(RelayContext context)
    {
        if (context is not { State: { Upstream: UpstreamCondition.Up } state, Session: { } session, Content.Registry: { } registry }
            || (!session.IsOrigin && state.SinceUpstreamBytes < TransferTiming.Tick) || context.Request.ShouldLeave())
        {
            return false;
        }

        // A registry that is only slow must not hold up the download.
        var request = new ProbeRequest(registry, context.Content.Path) { Purpose = ProbePurpose.Download };
        var reuse = session.IsOrigin ? ProbeReuse.AnyPending : ProbeReuse.AnyRequest;
        await registries.ProbeAsync(request, reuse, ProbeWait.Brief, context.Aborted);
        return registries.Read(registry).IsDown;
    }

    /// <summary>Returns the outcome, and the offset at which the response ended if it has a body.</summary>
    private async Task<(TransferOutcome Outcome, long? Offset)> RelayAsync(RelayContext context)
    {
        var request = context.Request;
        void Reuse(IEnumerable<Peer> senders) =>
            refusals.Add(context.Session?.Ingest, request.Content, senders.Select(sender => new Contributor(sender)), []);
        if (context.Session is { } session && request.Range is null
            && await salvage.SendAsync(context, Reuse, SendPartAsync) is { } salvaged)
        {
            return (salvaged, session.Ingest.Length);
        }

        if (request.Content.Digest is { } digest && services.Health.IsDoubtful(digest) && context.State.Upstream == UpstreamCondition.Up)
        {
            context.Reason = UpstreamReason.CorruptCopy;
            return (TransferOutcome.NotFound, null);
        }

        if (context.IsPiece)
        {
            await context.SendHeadersAsync();
        }

        // Terminates: a peer that sent a corrupt copy is not asked again.
        var finder = new SourceFinder(context);
        while (true)
        {
            var opening = await finder.FindAsync(request.Kind == RequestKind.Blob ? request.Range : null);
            var result = await SendFromAsync(context, finder, opening);
            if (result is not (TransferOutcome.WrongDigest, null))
            {
                return result;
            }

            context.Reason = UpstreamReason.CorruptCopy;
        }
    }

    private async Task<(TransferOutcome Outcome, long? Offset)> SendFromAsync(RelayContext context, SourceFinder finder, Opening opening)
    {
        if (opening.IsPending)
        {
            // containerd asks again for a body that ended early. Until then other nodes must not wait here.
            context.Session!.CountYield();
            context.Session.KeepAlive(TransferTiming.RetryDelay);
            await context.SendHeadersAsync();
            return (TransferOutcome.Yielded, null);
        }

        if (opening.UnsatisfiableLength is { } length)
        {
            RegistryResponses.RefuseRange(context.Request.Response, length);
            return (TransferOutcome.Complete, null);
        }

        if (opening.Body is not { } body)
        {
            return (TransferOutcome.NotFound, null);
        }

        var digest = context.Content.Digest ?? body.Answer.Digest!.Value;
        context.Request = context.Request with { Content = context.Content.At(digest) };
        if (context.Request.IsHead)
        {
            RegistryResponses.Begin(context.Request, digest, body.Answer.ContentType, body.Answer.TotalLength);
            body.Dispose();
            return (TransferOutcome.Complete, null);
        }

        return await buffered.TrySendAsync(context.Request, finder, digest, body) is { } outcome ? (outcome, null)
            : await streaming.SendAsync(context, finder, digest, body);
    }

    /// <summary>Continues a response with a part from a node that holds the blob.</summary>
    private async Task<TransferOutcome> SendPartAsync(RelayContext whole, SentPart part)
    {
        var range = new ByteRange(part.Offset, part.End - 1);
        var context = new RelayContext(services, whole.Request with { Range = range }, whole.Pull, whole.Session);
        var finder = new SourceFinder(context);
        return (await finder.FindAsync(range)).Body is { } body
            ? (await streaming.SendAsync(context, finder, whole.Session!.Digest, body)).Outcome
            : TransferOutcome.ClosedShort;
    }

    /// <summary>Sends containerd upstream: by 404, or by closing a response that has begun. This node becomes an origin.</summary>
    private TransferOutcome FallBack(RelayContext context, long offset)
    {
        var request = context.Request;
        var hasStarted = request.Response.HasStarted;
        if (context.Session?.TryRecordFallback(context.Pull) != false)
        {
            context.Pull.AddFallback(context.RecordedReason);
        }

        if (context.Session is { } session && request.Range?.Last is null)
        {
            var startsAtOnce = !services.Sessions.RequeuesDownloads || services.Sessions.Count == 1;
            session.BecomeOrigin(hasStarted, context.IsPiece ? null : offset, startsAtOnce);
            refusals.Add(session.IsChained ? session.Ingest : null, request.Content, [Contributor.Upstream], []);
            retries.AddMiss(request.Content, session.Digest, context.Pull.IsRetry || context.Reason != UpstreamReason.NotInCluster);
        }

        if (!hasStarted)
        {
            return SendUpstream(context);
        }

        services.Statistics.Missed.Add(request.Content, offset, request.Range?.Last + 1);
        LogClosedShort(request.Content.Digest, offset, context.RecordedReason);
        return TransferOutcome.ClosedShort;
    }

    /// <summary>Answers 404. containerd asks here again whenever upstream's response breaks off, which shows a failing download.</summary>
    private TransferOutcome SendUpstream(RelayContext context)
    {
        var offset = context.Request.Range?.First ?? 0;
        if (context is { Session: { } session, Request.Range: null or { Last: null } } && session.RecordAttempt(offset)
            && services.Options.Relay.IsOn)
        {
            services.Overlay.Node?.ReportLease(session.Key, LeasePhase.Failed, offset);
            LogFailing(session.Digest, offset);
        }

        return TransferOutcome.NotFound;
    }

    [LoggerMessage(EventId = 412, Level = LogLevel.Information, Message =
        "The download of {Digest} from upstream keeps breaking off at byte {Offset}. Other nodes no longer wait for it")]
    private partial void LogFailing(Digest digest, long offset);

    [LoggerMessage(EventId = 410, Level = LogLevel.Warning, Message =
        "No peer can continue {Digest} at byte {Offset} ({Reason}). Closing the connection, so that containerd continues upstream")]
    private partial void LogClosedShort(Digest? digest, long offset, UpstreamReason reason);
}
