using Peili.Containerd.Ingests;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Transfers;

namespace Peili.NodeAgent.ColdStart;

/// <summary>Who is asked for a piece of a blob that is on its way: the nodes that its first piece came through, again and again, until they have it.</summary>
internal sealed class PieceSources(ColdStartServices services, ContentRequest content, Lease? lease, GrowingBlob ingest) : ISources
{
    /// <summary>containerd writes in steps of a mebibyte: so much before a piece may be missing although all of it was sent.</summary>
    public const long Unwritten = 1024 * 1024;

    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(150);

    private readonly HolderSources _holders = new(content, services.Peers, ingest.Total);
    private readonly PullClock _clock = services.Peers.Policy.ClockOf(content);
    private readonly HashSet<Peer> _fruitless = [];
    private int _roundsWithoutParent;

    public async ValueTask<BodyStream?> NextAsync(BodyStream? ended, long offset, long? end, CancellationToken cancellationToken)
    {
        if (ended is { IsGrowing: false })
        {
            // A node that holds the whole blob has no reason to stop.
            services.Peers.Health.ReportStall(ended.Answer.Peer, ended.Failure ?? "the connection ended early");
            if (offset == ended.Answer.Offset)
            {
                _fruitless.Add(ended.Answer.Peer);
            }
        }

        while (!cancellationToken.IsCancellationRequested)
        {
            // Until containerd has written what comes before, nobody misses this piece: it costs the pull no time, and to give it up would break off the others.
            var isMissed = ingest.Length + Unwritten >= offset || !ingest.IsActive;
            if (isMissed)
            {
                _clock.Begin();
            }

            try
            {
                _roundsWithoutParent++;
                if (await AskAsync(offset, end, cancellationToken) is { } body)
                {
                    return body;
                }

                // Who has lost all above it goes upstream early, while those below still wait: otherwise all would give up at the same moment.
                if (isMissed && (services.Peers.Policy.LeftOf(_clock, TimeSpan.Zero) <= Pause
                    || (_roundsWithoutParent > 1 && services.Peers.Policy.CanFallBack(_clock, content.Registry))))
                {
                    return null;
                }

                await Task.Delay(Pause, services.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            finally
            {
                if (isMissed)
                {
                    _clock.End(TimeSpan.Zero);
                }
            }
        }

        return null;
    }

    public ValueTask<BodyStream?> InsteadOfAsync(BodyStream slow, long offset, long end, CancellationToken cancellationToken) =>
        _holders.InsteadOfAsync(slow, offset, end, cancellationToken);

    /// <summary>Not before the piece is missed.</summary>
    public ValueTask<bool> MayLeaveAsync(BodyStream slow, long offset, CancellationToken cancellationToken) => ValueTask.FromResult(ingest.Length + Unwritten >= offset);

    public void LeftAt(long offset)
    {
        if (lease is not null)
        {
            services.Leases.BecomeOrigin(lease, ingest.Length);
        }
    }

    /// <summary>Asks parents that were slow a moment ago last.</summary>
    private async ValueTask<BodyStream?> AskAsync(long offset, long? end, CancellationToken cancellationToken) =>
        await AskParentsAsync(offset, end, areSlow: false, cancellationToken)
        ?? await _holders.NextAsync(null, offset, end, cancellationToken)
        ?? await AskParentsAsync(offset, end, areSlow: true, cancellationToken);

    private async ValueTask<BodyStream?> AskParentsAsync(long offset, long? end, bool areSlow, CancellationToken cancellationToken)
    {
        foreach (var name in lease?.Path.Reverse() ?? [])
        {
            if (services.Overlay.Node?.FindMember(name) is not { } member || name == services.Options.NodeName)
            {
                continue;
            }

            var peer = new Peer(member.Name, member.Address.ToEndPoint());
            if (services.Peers.Health.IsSlow(peer) != areSlow || services.Peers.Health.SentWrong(peer, ingest.Digest) || _fruitless.Contains(peer))
            {
                continue;
            }

            using var cut = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var patience = services.Peers.Policy.OpeningOf(content);
            cut.CancelAfter(patience);
            var answer = await services.Client.SendAsync(
                HttpMethod.Get, peer, content, new ByteRange(offset, end - 1), cut.Token, new RelayQuestion(services.Options.NodeName, lease!.Ordinal, Wait), patience / 2);
            _roundsWithoutParent = answer.Outcome is PeerOutcome.Refused or PeerOutcome.Found ? 0 : _roundsWithoutParent;
            switch (answer.Outcome)
            {
                case PeerOutcome.Found when answer.TotalLength == ingest.Total:
                    return new BodyStream(answer);
                case PeerOutcome.Found or PeerOutcome.RangeNotSatisfiable:
                    // Its disk lost a part, or it is another blob.
                    services.Peers.Health.ReportWrongBlob(peer, ingest.Digest);
                    break;
                case PeerOutcome.Failed or PeerOutcome.Cancelled when !cancellationToken.IsCancellationRequested:
                    services.Peers.Health.ReportStall(peer, answer.Reason ?? $"no answer within {patience.TotalSeconds:0} s");
                    break;
            }

            answer.Dispose();
        }

        return null;
    }
}
