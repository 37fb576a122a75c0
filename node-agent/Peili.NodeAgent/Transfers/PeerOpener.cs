using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Transfers;

/// <summary>Opens a content at the first of several holders that answers; a silent one costs a hedge delay, not a timeout.</summary>
internal sealed class PeerOpener(PeerClient client, PeerHealth health, TransferStatistics statistics, TimeProvider time)
{
    /// <summary>What is open at the moment.</summary>
    public OpenStreams Streams { get; } = new();

    /// <summary>Opens a content at one of <paramref name="holders"/>, asked in order, each next one when the last is silent or fails.</summary>
    /// <param name="method">GET, or HEAD where no body is wanted.</param>
    /// <param name="request">What to ask for.</param>
    /// <param name="range">Part of it, or null for all.</param>
    /// <param name="holders">Candidates, best first.</param>
    /// <param name="cancellationToken">Fires when the client left.</param>
    /// <param name="total">Length of the whole blob; null if it is not known. A holder of another length has a damaged copy, and the next one is asked.</param>
    /// <param name="timeout">How long they may take together, half of it to connect; null for <see cref="TransferLimits.OpenTimeout"/>.</param>
    public async ValueTask<Opening> OpenAsync(
        HttpMethod method, ContentRequest request, ByteRange? range, IReadOnlyList<Peer> holders, CancellationToken cancellationToken, long? total = null, TimeSpan? timeout = null)
    {
        var most = timeout ?? TransferLimits.OpenTimeout;
        using var patience = new CancellationTokenSource(most, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, patience.Token);
        var attempts = new List<OpenAttempt>(holders.Count);
        var next = 0;
        try
        {
            while (next < holders.Count || attempts.Count > 0)
            {
                if (next < holders.Count)
                {
                    if (attempts.Count > 0)
                    {
                        statistics.CountHedge();
                    }

                    attempts.Add(Start(method, request, range, holders[next++], most / 2));
                }

                var ended = await FirstToEndAsync(attempts, hedge: next < holders.Count, either.Token);
                if (either.IsCancellationRequested)
                {
                    break;
                }

                if (ended is not null && attempts.Remove(ended) && Take(await ended.Answer, request, range, total) is { } opening)
                {
                    attempts.ForEach(slower => slower.Overtake(health, most));
                    attempts.Clear();
                    return opening;
                }
            }

            if (patience.IsCancellationRequested)
            {
                attempts.ForEach(silent => health.ReportFailure(silent.Peer, $"no answer within {most.TotalSeconds:0} s"));
            }

            return default;
        }
        finally
        {
            attempts.ForEach(attempt => attempt.Abandon());
        }
    }

    private OpenAttempt Start(HttpMethod method, ContentRequest request, ByteRange? range, Peer peer, TimeSpan handshake)
    {
        var cut = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        return new OpenAttempt(peer, SendAsync(method, peer, request, range, handshake, cut.Token), cut);
    }

    private async Task<PeerAnswer> SendAsync(HttpMethod method, Peer peer, ContentRequest request, ByteRange? range, TimeSpan handshake, CancellationToken cancellationToken)
    {
        if (request.Digest is not { } digest)
        {
            return await client.SendAsync(method, peer, request, range, cancellationToken, handshake: handshake);
        }

        Streams.Begin(digest, peer);
        var answer = await client.SendAsync(method, peer, request, range, cancellationToken, handshake: handshake);
        answer.OnEnd(() => Streams.End(digest, peer));
        return answer;
    }

    /// <summary>The first attempt to end; null when it is time to start the next one, or to give up.</summary>
    private async Task<OpenAttempt?> FirstToEndAsync(List<OpenAttempt> attempts, bool hedge, CancellationToken cancellationToken)
    {
        var pause = Task.Delay(hedge ? TransferLimits.HedgeDelay : Timeout.InfiniteTimeSpan, time, cancellationToken);
        var ended = await Task.WhenAny([.. attempts.Select(attempt => (Task)attempt.Answer), pause]);
        return attempts.Find(attempt => attempt.Answer == ended);
    }

    private Opening? Take(PeerAnswer answer, ContentRequest request, ByteRange? range, long? total)
    {
        switch (answer.Outcome)
        {
            case PeerOutcome.Found when answer.TotalLength == (total ?? answer.TotalLength):
                return new Opening(new BodyStream(answer), null);
            case PeerOutcome.RangeNotSatisfiable when !(range?.First < total):
                return new Opening(null, answer.TotalLength);
            case PeerOutcome.Found or PeerOutcome.RangeNotSatisfiable:
                // Its disk lost a part, or it is another blob.
                health.ReportWrongBlob(answer.Peer, request.Digest!.Value);
                answer.Dispose();
                return null;
            case PeerOutcome.Failed:
                health.ReportFailure(answer.Peer, answer.Reason ?? "no answer");
                return null;
            default:
                return null;
        }
    }
}
