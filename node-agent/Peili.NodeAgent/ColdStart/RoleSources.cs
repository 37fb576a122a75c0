using Peili.Containerd;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Membership;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Transfers;
using Peili.Overlay;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.ColdStart;

/// <summary>
/// Who is asked for a blob that others may be fetching at this moment: a tracker says which part this node has in its fetch, and who may have bytes. When it is to
/// go upstream, two of those that may hold the blob are asked first: one tracker gives out roles, and need not know every holder.
/// </summary>
internal sealed partial class RoleSources(ColdStartServices services, OverlayNode overlay, ContentRequest content, Lease lease, GrowingBlob ingest) : ISources
{
    private static readonly TimeSpan EscapePatience = TimeSpan.FromMilliseconds(200);

    /// <summary>A tracker lets one node after the other go.</summary>
    private static readonly TimeSpan EscapeAgain = TimeSpan.FromSeconds(1);

    /// <summary>Who waits for a byte as long as it was asked to needs a moment to say that there is none.</summary>
    private static readonly TimeSpan AnswerDelay = TimeSpan.FromMilliseconds(300);

    /// <summary>What a node has for a handshake and any answer, while another one could be asked instead.</summary>
    private static readonly TimeSpan SignOfLife = TimeSpan.FromMilliseconds(600);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly HolderSources _holders = new(content, services.Peers, ingest.Total > 0 ? ingest.Total : null);
    private readonly PullClock _clock = services.Peers.Policy.ClockOf(content);
    private readonly SourceSearch _search = new();
    private readonly Dictionary<string, Peer> _peers = new(StringComparer.Ordinal);
    private readonly ulong _number = (ulong)Random.Shared.NextInt64();
    private PlannedParent? _planned;
    private long _offset = -1;
    private long _escapedAt;

    private bool IsSmall => ingest.Total <= GrantRequest.SmallBlob;

    public async ValueTask<BodyStream?> NextAsync(BodyStream? ended, long offset, long? end, CancellationToken cancellationToken)
    {
        if (ended is not null)
        {
            services.Counters.CountStall(RelayStall.SourceLost);
            _planned?.GiveUp(ended.Answer.Peer);
            if (ended.IsGone || !ended.IsGrowing)
            {
                // Who holds it all has no reason to stop.
                services.Peers.Health.ReportFailure(ended.Answer.Peer, ended.Failure ?? "the connection ended early");
                _search.Fail(ended.Answer.Peer.Name);
            }
        }

        // Who ended may have been several, which were blamed already: then nobody is named here.
        var isFirst = _offset < 0;
        if (offset > _offset)
        {
            // Bytes came meanwhile.
            _search.Progressed();
            _offset = offset;
        }

        var start = services.Time.GetTimestamp();
        var body = await FindAsync(offset, end, isFirst ? GrantReason.First : GrantReason.SourceLost, cancellationToken);
        if (isFirst)
        {
            services.Counters.RecordWait(services.Time.GetElapsedTime(start), body is not null);
        }

        if (body is null && await _holders.NextAsync(ended is { IsGrowing: false } ? ended : null, offset, end, cancellationToken) is { } held)
        {
            lease.IsOrigin = false;
            lease.Path = [held.Answer.Peer.Name];
            return held;
        }

        if (body is not null)
        {
            _planned?.Follow(body, offset, hasPaused: false);
        }

        return body;
    }

    public ValueTask<BodyStream?> PreferredAsync(BodyStream present, long offset, long end, CancellationToken cancellationToken) =>
        offset >= _planned?.AskAt && !services.Peers.Policy.IsSlow(_clock.Behind + PlannedParent.Pause, content.Registry, isGrowing: true)
            ? ReturnAsync(_planned, present, offset, end, cancellationToken)
            : default;

    public ValueTask<BodyStream?> InsteadOfAsync(BodyStream slow, long offset, long end, CancellationToken cancellationToken) =>
        _holders.InsteadOfAsync(slow, offset, end, cancellationToken);

    public async ValueTask<bool> MayLeaveAsync(BodyStream slow, long offset, CancellationToken cancellationToken)
    {
        if (slow.IsGrowing && !await MayEscapeAsync(offset, cancellationToken))
        {
            return false;
        }

        services.Counters.CountStall(RelayStall.TooSlow);
        return true;
    }

    public void LeftAt(long offset) => services.Leases.BecomeOrigin(lease, offset);

    private async ValueTask<BodyStream?> ReturnAsync(PlannedParent planned, BodyStream present, long offset, long end, CancellationToken cancellationToken)
    {
        var start = services.Time.GetTimestamp();
        BodyStream? body;
        _clock.Begin();
        while ((body = Take(await SendAsync(planned.Peer, offset, end, Pause, PlannedParent.Pause, cancellationToken), offset)) is null
            && planned.IsWilling && services.Time.GetElapsedTime(start) + Pause < PlannedParent.Pause)
        {
            await Task.Delay(Pause, services.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _clock.End(TimeSpan.Zero);
        planned.Follow(body ?? present, offset, hasPaused: true);
        return body;
    }

    private async ValueTask<bool> MayEscapeAsync(long offset, CancellationToken cancellationToken)
    {
        var now = services.Time.GetTimestamp();
        if (_escapedAt != 0 && services.Time.GetElapsedTime(_escapedAt, now) < EscapeAgain)
        {
            return false;
        }

        _escapedAt = now;
        return (await AskAsync(offset, GrantReason.Escape, EscapePatience, cancellationToken)).Kind != GrantKind.Denied;
    }

    private async ValueTask<BodyStream?> FindAsync(long offset, long? end, GrantReason reason, CancellationToken cancellationToken)
    {
        var isFirst = reason == GrantReason.First;
        var start = services.Time.GetTimestamp();
        var atOrigin = TimeSpan.Zero;
        while (!_search.IsHopeless && !cancellationToken.IsCancellationRequested)
        {
            var left = services.Peers.Policy.LeftOf(_clock, services.Time.GetElapsedTime(start));
            if (left <= TimeSpan.Zero)
            {
                return null;
            }

            if (_search.Next() is { } name)
            {
                if (await TryAsync(_peers[name], offset, end, left, isFirst, cancellationToken) is { } body)
                {
                    _clock.Excuse(atOrigin);
                    return body;
                }

                continue;
            }

            var grant = await AskAsync(offset, reason, left, cancellationToken);
            LogGrant(services.Logger, lease.Digest, offset, reason, grant.Kind, grant.Ordinal, new NameList(grant.Candidates.Select(candidate => candidate.Name)));
            if (grant.Kind != GrantKind.Child)
            {
                return null;
            }

            // For a small blob, a tracker answers when the origin has it.
            atOrigin = IsSmall && reason == GrantReason.First ? services.Time.GetElapsedTime(start) : atOrigin;
            _clock.Stage = grant.Stage;
            if (reason == GrantReason.SourceLost)
            {
                // Those that were named refuse, or are gone: their trackers will know better in a moment.
                await Task.Delay(Pause, services.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            // Others want it, too.
            services.Leases.SeeHerd();
            Offer(grant.Candidates);
            if (reason == GrantReason.First && grant.IsInChain && !_search.Failed.Contains(grant.Candidates[0].Name))
            {
                _planned = new PlannedParent(_peers[grant.Candidates[0].Name]);
            }

            reason = GrantReason.SourceLost;
        }

        return null;
    }

    private async ValueTask<Grant> AskAsync(long offset, GrantReason reason, TimeSpan patience, CancellationToken cancellationToken)
    {
        // A tracker would name a holder that failed for another blob again and again. Without upstream that is right: it may be back in a moment.
        var failed = services.Peers.Policy.CanFallBack(_clock, content.Registry)
            ? [.. _search.Failed.Union(overlay.GetAvoided(), StringComparer.Ordinal)]
            : _search.Failed;
        try
        {
            var grant = await overlay.AskRoleAsync(
                new GrantRequest(AnnouncedKeys.Of(lease.Digest), _number, offset, ingest.Total, reason, services.Leases.Load, failed), patience, cancellationToken);
            services.Counters.CountGrant(grant.Kind);
            lease.Ordinal = grant.Ordinal > 0 ? grant.Ordinal : lease.Ordinal;
            return grant;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return new Grant(GrantKind.None, [], 0);
        }
    }

    private void Offer(IReadOnlyList<LookupCandidate> candidates)
    {
        foreach (var candidate in candidates)
        {
            Know(candidate);
        }

        _search.Offer(candidates.Select(candidate => candidate.Name).OrderBy(name => services.Peers.Health.IsSlow(_peers[name])));
    }

    private void Know(in LookupCandidate candidate)
    {
        var peer = new Peer(candidate.Name, candidate.Address.ToEndPoint());
        _peers[candidate.Name] = peer;
        if (services.Peers.Health.SentWrong(peer, lease.Digest))
        {
            _search.Fail(candidate.Name);
        }
    }

    private async ValueTask<BodyStream?> TryAsync(Peer peer, long offset, long? end, TimeSpan left, bool isFirst, CancellationToken cancellationToken)
    {
        // In the middle of a transfer those that are ahead have the byte already.
        var wait = isFirst || left < TransferLimits.OpenTimeout ? left : TransferLimits.OpenTimeout;
        if (_search.HasMore && left > SignOfLife && !services.Peers.Policy.IsDown(content))
        {
            // A node that waits for a byte is as silent as one that hangs. So it is first asked not to wait. Without upstream, a busy node is not given up so soon.
            var start = services.Time.GetTimestamp();
            var quick = await SendAsync(peer, offset, end, Pause, SignOfLife, cancellationToken);
            if (quick.Outcome == PeerOutcome.Cancelled && !cancellationToken.IsCancellationRequested)
            {
                services.Peers.Health.ReportStall(peer, $"no answer within {SignOfLife.TotalSeconds:0.0} s");
            }

            var spent = services.Time.GetElapsedTime(start);
            if (quick is not { Outcome: PeerOutcome.Refused, Instead.Count: 0 } || spent >= wait)
            {
                return Take(quick, offset);
            }

            (wait, left) = (wait - spent, left - spent);
        }

        // The last questions get a fifth of what the pull has left, and must not take more than the rest.
        return Take(await SendAsync(peer, offset, end, wait, wait + (left * 4 < AnswerDelay ? left * 4 : AnswerDelay), cancellationToken), offset);
    }

    /// <summary>Asks a node, which may wait for the first byte.</summary>
    private async ValueTask<PeerAnswer> SendAsync(Peer peer, long offset, long? end, TimeSpan wait, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var cut = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        cut.CancelAfter(timeout);
        var question = new RelayQuestion(services.Options.NodeName, lease.Ordinal, wait);
        var answer = await services.Client.SendAsync(
            HttpMethod.Get, peer, content, offset == 0 && end is null ? null : new ByteRange(offset, end - 1), cut.Token, IsSmall ? null : question,
            handshake: services.Peers.Policy.OpeningOf(content) / 2);
        LogAnswer(services.Logger, peer, lease.Digest, offset, answer.Outcome, answer.Reason, new NameList(answer.Instead), new NameList(answer.Path));
        return answer;
    }

    private BodyStream? Take(PeerAnswer answer, long offset)
    {
        var peer = answer.Peer;
        _planned?.See(answer);
        switch (answer.Outcome)
        {
            case PeerOutcome.Found when answer.TotalLength == ingest.Total || ingest.Total == 0:
                lease.IsOrigin = false;
                lease.Path = answer.Path.Count > 0 ? answer.Path : [peer.Name];
                return new BodyStream(answer);
            case PeerOutcome.Refused:
                _search.Refused(Resolve(answer.Instead));
                return null;
            case PeerOutcome.Absent:
                return null;
            case PeerOutcome.Found or PeerOutcome.RangeNotSatisfiable when offset < ingest.Total:
                // Its disk lost a part, or it is another blob.
                services.Peers.Health.ReportWrongBlob(peer, lease.Digest);
                _planned?.GiveUp(peer);
                break;
            case PeerOutcome.Failed:
                services.Peers.Health.ReportFailure(peer, answer.Reason ?? "no answer");
                break;
        }

        answer.Dispose();
        _search.Fail(peer.Name);
        return null;
    }

    private List<string> Resolve(IReadOnlyList<string> names)
    {
        var known = new List<string>(names.Count);
        foreach (var name in names)
        {
            if (overlay.FindMember(name) is { } member)
            {
                Know(member);
                known.Add(name);
            }
        }

        return known;
    }

    [LoggerMessage(EventId = 433, Level = LogLevel.Debug, Message = "Role for {Digest} at byte {Offset} ({Reason}): {Role}, {Ordinal} in line, from {Candidates}")]
    private static partial void LogGrant(ILogger logger, Digest digest, long offset, GrantReason reason, GrantKind role, uint ordinal, NameList candidates);

    [LoggerMessage(EventId = 434, Level = LogLevel.Debug, Message = "Asked {Peer} for {Digest} at byte {Offset}: {Outcome} {Reason}, instead {Instead}, path {Path}")]
    private static partial void LogAnswer(ILogger logger, Peer peer, Digest digest, long offset, PeerOutcome outcome, string? reason, NameList instead, NameList path);
}
