using Peili.Hosting;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>Asks peers for content, and reports their faults to <see cref="PeerHealth"/>. Every fetch goes through here.</summary>
internal sealed partial class PeerOpener(
    PeerClient client, IPeerLocator locator, PeerHealth health, SlowParents slow, TransferStatistics statistics, TimeProvider time,
    ILogger<PeerOpener> logger)
{
    private readonly OpenStreams _streams = new();

    /// <summary>Finds holders, best first. Those that sent a corrupt copy are left out.</summary>
    /// <param name="content">The blob, manifest or tag.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    /// <param name="isThorough">True if the pull fails unless a holder is found.</param>
    public async ValueTask<IReadOnlyList<Peer>> LocateAsync(
        ContentRequest content, CancellationToken cancellationToken, bool isThorough = false) =>
        Rank((await locator.LocateAsync(content, isThorough, cancellationToken)).Holders, content);

    /// <summary>Orders holders: those that failed or were slow come last, and those that already send parts of it before them.</summary>
    public IReadOnlyList<Peer> Rank(IEnumerable<Peer> holders, ContentRequest content) => content.Digest is { } digest
        ?
        [
            .. holders.Where(peer => !health.SentWrong(peer, digest))
                .OrderBy(peer => health.HasFailed(peer, digest)).ThenBy(IsSlow).ThenBy(peer => _streams.Of(digest, peer)),
        ]
        : [.. holders.OrderBy(IsSlow)];

    /// <summary>Returns true for a holder that has stalled, or sent slowly, in the last minute.</summary>
    public bool IsSlow(Peer holder) => health.IsSlow(holder) || slow.Contains(holder);

    /// <summary>Asks holders in order, each next one as soon as the last fails or is silent, and returns the first body.</summary>
    public async ValueTask<Opening> OpenAsync(PeerRequest request, IReadOnlyList<Peer> holders, CancellationToken cancellationToken)
    {
        List<Task<PeerAnswer>> attempts = [];
        var hasFailed = false;

        // The client cancels the attempts only while it waits for them.
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            for (var next = 0; (next < holders.Count || attempts.Count > 0) && !cancellationToken.IsCancellationRequested;)
            {
                var hedgeDelay = Timeout.InfiniteTimeSpan;
                if (next < holders.Count)
                {
                    if (attempts.Count > 0)
                    {
                        statistics.CountHedge();
                    }

                    attempts.Add(AskAsync(request, holders[next], waiting.Token));
                    var roundTrip = locator.RoundTripOf(holders[next]).Smoothed;
                    if (++next < holders.Count)
                    {
                        hedgeDelay = FetchPolicy.HedgeDelay(roundTrip, locator.IsInOtherZone(holders[next]), request.Slowdown);
                    }
                }

                if (await FirstAsync(attempts, hedgeDelay) is not { } answer)
                {
                    continue;
                }

                switch (answer.Outcome)
                {
                    case PeerOutcome.Found:
                        return new Opening(new BodyStream(answer));
                    case PeerOutcome.RangeNotSatisfiable:
                        return new Opening(null) { UnsatisfiableLength = answer.TotalLength };
                    default:
                        hasFailed |= answer.Outcome == PeerOutcome.Failed;
                        break;
                }
            }

            return new Opening(null) { HasFailed = hasFailed };
        }
        finally
        {
            // Slower holders are still awaited, so that a silent one is reported.
            attempts.ForEach(attempt => DiscardAsync(attempt).Detach("peer requests"));
        }
    }

    /// <summary>Asks one peer. A failure, a timeout and a wrong length are reported, and all have the outcome Failed.</summary>
    public async Task<PeerAnswer> AskAsync(PeerRequest request, Peer peer, CancellationToken cancellationToken)
    {
        var (answer, timeout) = await SendAsync(request, peer, cancellationToken);
        var digest = request.Content.Digest;
        LogAnswer(peer, request.Content.Path, request.Range?.First, answer.Outcome, answer.Reason);
        switch (answer.Outcome)
        {
            case PeerOutcome.Cancelled when !cancellationToken.IsCancellationRequested:
                health.ReportStall(peer, digest, $"no answer within {timeout.TotalSeconds:0.0} s");
                return PeerAnswer.Of(peer, PeerOutcome.Failed);
            case PeerOutcome.Failed:
                health.ReportFailure(peer, digest, answer.Reason ?? "no answer");
                return answer;
            case PeerOutcome.Found when answer.TotalLength != (request.Total ?? answer.TotalLength):
            case PeerOutcome.RangeNotSatisfiable when request.Range?.First < request.Total:
                health.ReportWrongBlob(peer, digest!.Value);
                answer.Dispose();
                return PeerAnswer.Of(peer, PeerOutcome.Failed);
            default:
                return answer;
        }
    }

    /// <summary>Sends a request without reporting its outcome. After a timeout the outcome is Cancelled.</summary>
    public async Task<(PeerAnswer Answer, TimeSpan Timeout)> SendAsync(PeerRequest request, Peer peer, CancellationToken cancellationToken)
    {
        var timeout = FetchPolicy.WithRoundTrips(request.Timeout + (request.Relay?.Wait ?? default), locator.RoundTripOf(peer).Timeout);
        using var deadline = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        var digest = request.Content.Digest ?? default;
        var start = time.GetTimestamp();
        _streams.Add(digest, peer, 1);
        var answer = await client.SendAsync(
            request.Method, peer, request.Content, request.Range, either.Token, request.Relay, request.Architecture);
        answer.AskedAt = start;
        answer.OnEnd(() => _streams.Add(digest, peer, -1));
        return (answer, timeout);
    }

    private static async Task DiscardAsync(Task<PeerAnswer> attempt) => (await attempt).Dispose();

    /// <summary>Removes the first attempt that ends, and returns its answer; null if the delay ends first.</summary>
    private async Task<PeerAnswer?> FirstAsync(List<Task<PeerAnswer>> attempts, TimeSpan delay)
    {
        Task first = Task.WhenAny(attempts).WaitAsync(delay, time);
        await first.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return attempts.Find(attempt => attempt.IsCompleted) is { } ended && attempts.Remove(ended) ? await ended : null;
    }

    [LoggerMessage(EventId = 434, Level = LogLevel.Debug, Message = "Asked {Peer} for {Path} at byte {Offset}: {Outcome} {Reason}")]
    private partial void LogAnswer(Peer peer, RegistryPath path, long? offset, PeerOutcome outcome, string? reason);
}
