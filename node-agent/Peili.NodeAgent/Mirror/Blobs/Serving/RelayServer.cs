using System.Net;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Mirror.Blobs.Serving;

/// <summary>Answers agents that want to stream a blob from this node, whether it is complete or still being downloaded.</summary>
internal sealed class RelayServer(
    AgentOptions options,
    ILocalContainerd containerd,
    BlobSessions sessions,
    PullTable pulls,
    SlowParents slow,
    BackgroundSessions background,
    ILocalContent local,
    BlobSender sender,
    GrowingSender growing,
    RegistryPolicy policy,
    Admission admission,
    TimeProvider time)
{
    /// <summary>Answers one request. A HEAD asks how much of the blob this node has.</summary>
    public async Task<Answer> AnswerAsync(MirrorRequest request, Digest digest, RelayQuestion question)
    {
        if (!question.IsBackground)
        {
            Report(request, digest);
        }

        var offset = request.Range?.First ?? 0;
        using var found = await local.OpenAsync(request.Content, request.Http.RequestAborted);
        if (found is not null)
        {
            var length = found.File.Length;
            var admitted = request.IsHead ? default
                : AdmissionOf(question).TryAdmit(question.Child, AnnouncedKeys.Of(digest), offset, () => length, []);
            using var place = admitted.Upload;
            return place is null ? Refuse(request, length, admitted.Instead ?? [])
                : Answer.Of(await sender.SendAsync(request, found, place));
        }

        if (!options.Relay.IsOn || FindOfferedIngest(digest, question) is not { } blob)
        {
            return Answer.Missing(request.Content.Path, "this node neither holds nor fetches it");
        }

        // A blob of one step is committed with its first byte. A reader keeps its file open.
        using var claim = blob.TryOpenReader();
        using var deadline = new CancellationTokenSource(question.Wait, time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, request.Http.RequestAborted);
        return request.IsHead || question.Child == options.NodeName || !await HasByteAsync(blob, offset, question, waiting.Token)
            ? Refuse(request, blob.Length, [])
            : await SendAsync(request, question, blob, waiting.Token);
    }

    private static Answer Refuse(MirrorRequest request, long received, IReadOnlyList<string> instead)
    {
        request.Response.StatusCode = (int)HttpStatusCode.ServiceUnavailable;
        request.Response.ContentLength = 0;
        RelayHeaders.WriteNames(request.Response, RelayHeaders.Instead, instead);
        RelayHeaders.WriteReceived(request.Response, received);
        return new Answer(RequestOutcome.Redirected);
    }

    /// <summary>Tells a child how this node's own pull of the image goes, or else how fast its pulls were.</summary>
    private void Report(MirrorRequest request, Digest digest)
    {
        var session = sessions.FindRecent(digest);
        var pull = session?.Pull ?? pulls.Find(request.Content);
        if (pull is not null && slow.ListConfirmed(pull) is [_, ..] confirmed)
        {
            RelayHeaders.WriteNames(request.Response, RelayHeaders.LeftPeers, confirmed);
        }

        if (pull is { HasDownloads: true })
        {
            var report = new ParentReport(session?.Limit ?? RelayLimit.None, (long)pull.Rate, (long)pull.Pace, pull.Elapsed);
            request.Response.Headers[ParentReport.Header] = report.ToString();
        }
        else if (request.Content.Registry is { } registry && pulls.Rates.Of(registry) is > 0 and var rate)
        {
            request.Response.Headers[ParentReport.Header] = ParentReport.OfHolder(rate).ToString();
        }
    }

    private Admission AdmissionOf(RelayQuestion question) => question.IsBackground ? background.Admission : admission;

    private BlobSession? FindSession(Digest digest, RelayQuestion question) =>
        question.IsBackground ? background.Find(digest) : sessions.Find(digest);

    private GrowingBlob? FindOfferedIngest(Digest digest, RelayQuestion question)
    {
        if (question.IsBackground)
        {
            return background.Find(digest) is { } session && policy.Offers(digest, session.Names) ? session.Ingest : null;
        }

        return policy.Offers(digest, sessions.NamesOf(digest)) ? containerd.FindIngest(digest) : null;
    }

    /// <summary>Waits for a byte only if this node expects it, and not from the child. The headers are sent after the first byte.</summary>
    private async ValueTask<bool> HasByteAsync(GrowingBlob blob, long offset, RelayQuestion question, CancellationToken waiting)
    {
        var session = FindSession(blob.Digest, question);
        session?.HasChildren = true;
        if (blob.Length > offset)
        {
            return true;
        }

        try
        {
            return session is { IsLive: true }
                && session.Role.LetsWait(question.Child, question.Ordinal)
                && await blob.WaitPastAsync(offset, includesTail: true, waiting);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private async Task<Answer> SendAsync(MirrorRequest request, RelayQuestion question, GrowingBlob blob, CancellationToken waiting)
    {
        var session = FindSession(blob.Digest, question);
        var path = session?.Role.Path ?? [];
        var key = session?.Key ?? AnnouncedKeys.Of(blob.Digest);
        var admitted = AdmissionOf(question).TryAdmit(question.Child, key, request.Range?.First ?? 0, () => blob.Length, path);
        using var upload = admitted.Upload;
        using var reader = upload is null ? null : blob.TryOpenReader();
        if (reader is not null)
        {
            RelayHeaders.WriteNames(request.Response, RelayHeaders.Path, [.. path, options.NodeName]);
            return Answer.Of(await growing.SendAsync(request, reader, upload!, () => FindSession(blob.Digest, question)?.IsLive == true));
        }

        if (admitted is { Verdict: AdmissionVerdict.Full, Instead.Count: 0 })
        {
            // Its download has not ended, so the child loses nothing by waiting for a place.
            await Task.Delay(Timeout.InfiniteTimeSpan, time, waiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return Refuse(request, blob.Length, admitted.Instead);
    }
}
