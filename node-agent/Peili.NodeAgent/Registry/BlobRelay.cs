using Peili.Containerd;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.ColdStart;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Transfers;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Registry;

/// <summary>
/// Answers a request of this node's containerd with other nodes' bytes. Where containerd has opened an ingest for the blob, others may be fetching it as well, and
/// when nobody has it this node is who fetches it for them; whatever else is asked for comes from nodes that hold it.
/// </summary>
internal sealed class BlobRelay(
    PeerServices peers, ColdStartServices coldStart, BufferedRelay buffered, StreamingRelay streaming, PieceRelay pieces, Salvage salvage,
    RefusalCheck refusals, PullRetries retries)
{
    /// <summary>Finds somebody and sends what it has. When the result is <see cref="TransferOutcome.NotFound"/> nothing was written yet, and containerd goes upstream.</summary>
    public async Task<TransferOutcome> SendAsync(MirrorRequest request)
    {
        var outcome = await RelayAsync(request);

        // Only containerd opens an ingest.
        if (outcome == TransferOutcome.NotFound && request is { IsHead: false, IsAbandoned: false, Content.Digest: { } digest }
            && coldStart.Blobs.Find(digest) is not null)
        {
            var hasLeftHolder = peers.Policy.HasLostTime(request.Content) || peers.Policy.IsLeftToUpstream(digest)
                || peers.Health.IsDoubtful(digest);
            retries.AddMiss(request.Content, digest, hasLeftHolder);
        }

        return outcome;
    }

    private async Task<TransferOutcome> RelayAsync(MirrorRequest request)
    {
        // A digest says what a content is only from its first byte on. So what is asked for whole is answered whole, with 200, also when it was asked for as a range.
        request = request.Range is { IsWhole: true } ? request with { Range = null } : request;
        if (request.IsHead || request.Content.Digest is not { } digest || !(request.Kind == RequestKind.Blob || IsSharedManifest(request, digest)))
        {
            return await SendHeldAsync(request);
        }

        var ingest = request.Range is { First: null } ? null : coldStart.Blobs.Find(digest);
        if (ingest is not null && request.Range is null
            && await salvage.SendAsync(request, digest, senders => refusals.Add(ingest, request.Content, senders, []), part => SendPartAsync(request, ingest, part)) is { } salvaged)
        {
            return salvaged;
        }

        var clock = peers.Policy.ClockOf(request.Content);
        if ((peers.Policy.IsLeftToUpstream(digest) && !clock.IsRetry)
            || (peers.Health.IsDoubtful(digest) && peers.Policy.CanFallBack(clock, request.Content.Registry)))
        {
            return TransferOutcome.NotFound;
        }

        if (ingest is not null && pieces.IsPiece(request, ingest))
        {
            return await pieces.SendAsync(request, digest, ingest);
        }

        var offset = request.Range?.First ?? 0;
        var sources = SourcesOf(request, digest, ingest);
        Opening first;
        if (request.Range is { } range && ingest is null)
        {
            first = await OpenAsync(request, HttpMethod.Get, range, clock, TimeSpan.Zero);
        }
        else
        {
            clock.Begin();
            first = new Opening(await sources.NextAsync(null, offset, request.Range?.Last + 1, request.Http.RequestAborted), null);
            clock.End(first.Body is not null && request.Kind == RequestKind.Manifest ? PullPolicy.RoundTrip : TimeSpan.Zero);
        }

        if (first.UnsatisfiableLength is { } length)
        {
            RegistryResponses.RefuseRange(request.Response, length);
            return TransferOutcome.Complete;
        }

        var outcome = first.Body is { } body ? await SendAsync(request, digest, body, sources, ingest) : TransferOutcome.NotFound;
        if (outcome == TransferOutcome.NotFound && !request.IsAbandoned)
        {
            sources.LeftAt(offset);
        }

        return outcome;
    }

    /// <summary>Registries limit pulls by the manifests that they send. So one node fetches a manifest for all that want it at once, like a small blob.</summary>
    private bool IsSharedManifest(MirrorRequest request, Digest digest) => request.Range is null && coldStart.Blobs.Find(digest) is { Total: > 0 and <= GrantRequest.SmallBlob };

    /// <summary>Goes on with an answer that has begun. Where it closes short, containerd asks for the rest.</summary>
    private async Task<TransferOutcome> SendPartAsync(MirrorRequest request, GrowingBlob ingest, SentPart part)
    {
        var (holders, clock) = (new HolderSources(request.Content, peers, ingest.Total), peers.Policy.ClockOf(request.Content));
        clock.Begin();
        var body = await holders.NextAsync(null, part.Offset, part.End, request.Http.RequestAborted);
        clock.End(TimeSpan.Zero);
        return body is null ? TransferOutcome.ClosedShort
            : await streaming.SendAsync(request with { Range = new ByteRange(part.Offset, part.End - 1) }, ingest.Digest, body, holders, ingest);
    }

    private ISources SourcesOf(MirrorRequest request, Digest digest, GrowingBlob? ingest) =>
        ingest is not null && coldStart.Options.Relay.IsOn && request.Content.Registry is { } registry && coldStart.Overlay.Node is { } node
            ? new RoleSources(coldStart, node, request.Content, coldStart.Leases.Begin(digest, registry, request.Content.Path.Repository), ingest)
            : new HolderSources(request.Content, peers, ingest is { Total: > 0 and var total } ? total : null);

    /// <summary>Asks those that hold it: of how long it is, nothing is known here.</summary>
    /// <param name="request">What is asked for.</param>
    /// <param name="method">GET or HEAD.</param>
    /// <param name="range">The part that is wanted; null for all.</param>
    /// <param name="clock">The image's.</param>
    /// <param name="paid">What upstream would have taken for an answer.</param>
    private async ValueTask<Opening> OpenAsync(MirrorRequest request, HttpMethod method, ByteRange? range, PullClock clock, TimeSpan paid)
    {
        if (peers.Policy.IsSpent(clock, request.Content.Registry))
        {
            // Nobody waits here: an image that is asked for again and again must be forgotten in time, too.
            return default;
        }

        clock.Begin();
        var holders = await peers.LocateAsync(request.Content, request.Http.RequestAborted);
        var opening = holders.Count == 0 ? default
            : await peers.Opener.OpenAsync(
                method, request.Content, range, holders, request.Http.RequestAborted, timeout: peers.Policy.OpeningOf(request.Content));
        clock.End(opening.Body is null ? TimeSpan.Zero : paid);
        return opening;
    }

    private async Task<TransferOutcome> SendAsync(MirrorRequest request, Digest digest, BodyStream body, ISources sources, GrowingBlob? ingest)
    {
        if (request.Range is not null || body.IsGrowing || body.Answer.TotalLength > TransferLimits.MaxBuffered)
        {
            return await streaming.SendAsync(request, digest, body, sources, ingest);
        }

        var outcome = await buffered.SendAsync(request, digest, body, sources);

        // This ends, for who sent wrong bytes is not among the holders any more.
        return outcome == TransferOutcome.WrongDigest ? await RelayAsync(request) : outcome;
    }

    /// <summary>Manifests, tags, and whether somebody has a content.</summary>
    private async Task<TransferOutcome> SendHeldAsync(MirrorRequest request)
    {
        var opening = await OpenAsync(request, request.Method, null, peers.Policy.ClockOf(request.Content), PullPolicy.RoundTrip);
        if (opening.Body is not { } body)
        {
            return TransferOutcome.NotFound;
        }

        var digest = request.Content.Digest ?? body.Answer.Digest!.Value;
        if (request.IsHead)
        {
            RegistryResponses.Begin(request, digest, body.Answer.ContentType, body.Answer.TotalLength);
            body.Dispose();
            return TransferOutcome.Complete;
        }

        var content = request.Content.At(digest);
        var outcome = await buffered.SendAsync(request, digest, body, new HolderSources(content, peers));
        return outcome == TransferOutcome.WrongDigest ? await SendHeldAsync(request with { Content = content }) : outcome;
    }
}
