using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Finds the node that sends the next bytes of one request. Each round asks the nodes that are downloading the blob
/// (<see cref="ParentSearch"/>), and then those that hold it. <see cref="FetchPolicy"/> decides when to give up.
/// </summary>
internal sealed class SourceFinder(FetchContext context)
{
    /// <summary>Attempts at the same byte, if failed holders are asked again.</summary>
    private const int MaxAttempts = 4;

    private readonly FetchServices _services = context.Services;
    private readonly ParentSearch? _parents = ParentSearch.Create(context);
    private readonly WaitReview _waits = new(context);
    private long _offset = -1;
    private int _attempts;

    public FetchContext Context => context;

    /// <summary>Returns the first source. If the result is pending, the response has to end at once, without a byte.</summary>
    public async ValueTask<Opening> FindAsync(ByteRange? range)
    {
        var start = context.Now;
        var opening = await SearchAsync(range, lastResort: null, mayYield: true);
        if (opening.IsPending && range is null)
        {
            // Only a request for the whole blob gives up the node's place in the tree. The pieces of a blob share that place.
            _parents!.Leave();
        }
        else if (_parents is not null && !opening.IsPending)
        {
            context.Counters?.RecordWait(context.Since(start), opening.Body is not null);
        }

        return opening;
    }

    /// <summary>Returns a source for the rest after one has ended; null if there is none.</summary>
    /// <param name="ended">The source that ended.</param>
    /// <param name="offset">The next byte.</param>
    /// <param name="end">The offset after the last byte.</param>
    /// <param name="isInRollout">True if the source takes part in the same rollout.</param>
    public async ValueTask<BodyStream?> ReplaceAsync(BodyStream ended, long offset, long end, bool isInRollout)
    {
        context.Reason = UpstreamReason.PeerFailed;
        if (_parents is not null)
        {
            context.Counters?.CountStall(RelayStall.SourceLost);
        }

        // On a full link, TCP can starve one connection for a second. A parent that hangs fails the next request too.
        var wasStarved = !ended.WasClosed && offset > ended.Answer.Offset && isInRollout;
        if (!wasStarved)
        {
            ended.Report(_services.Health, context.Content.Digest);
        }

        // A holder closes its connections when certificates rotate, and behind a full link it can seem gone.
        var mayRecover = (ended.WasClosed && offset > ended.Answer.Offset) || context.State.Upstream == UpstreamCondition.Down;
        if (offset == _offset && ++_attempts >= MaxAttempts)
        {
            return null;
        }

        Peer? lastResort = mayRecover && !ended.IsGrowing ? ended.Peer : null;
        return (await SearchAsync(new ByteRange(offset, end - 1), lastResort, mayYield: false)).Body;
    }

    /// <summary>Returns a holder in place of a slow source; null if all others have been slow too.</summary>
    public ValueTask<BodyStream?> FindFasterAsync(BodyStream slow, long offset, long end)
    {
        _services.Slow.Suspect(slow.Peer);
        return FindHolderAsync(slow, offset, end);
    }

    /// <summary>Returns a holder that is not slow in place of a source; null if there is none.</summary>
    public async ValueTask<BodyStream?> FindHolderAsync(BodyStream source, long offset, long end)
    {
        var start = context.Now;
        var holders = await _services.Opener.LocateAsync(context.Content, context.Aborted);
        List<Peer> others = [.. holders.Where(peer => !_services.Opener.IsSlow(peer) && context.MayReplace(source.Peer, peer))];
        var opening = await OpenAsync(others, new ByteRange(offset, end - 1));
        context.Account.AddHolderRequest(start);
        return Accept(opening).Body;
    }

    /// <summary>Returns true if a source is behind a slow link, and a tracker can choose one node of this zone to replace it.</summary>
    public bool ShouldLeaveZoneOf(Peer source) => _parents is not null && context.IsBehindSlowLink(source);

    /// <summary>Returns a source in this zone; null if this node is to continue upstream.</summary>
    public async ValueTask<BodyStream?> FindInZoneAsync(long offset, long end) =>
        (await SearchAsync(new ByteRange(offset, end - 1), lastResort: null, mayYield: false)).Body;

    /// <summary>Returns true if it is not worth waiting any longer for a source in the same rollout.</summary>
    public bool ShouldStopWaitingFor(BodyStream parent, ParentReport? report, bool hasBacklog) =>
        _parents is not null && _waits.ShouldLeave(parent.Peer, report, isOrigin: parent.Answer.Path.Count == 1, hasBacklog);

    /// <summary>Returns true if leaving a source has helped another blob or another node, and a tracker can name a better one.</summary>
    public bool IsKnownToBeSlow(Peer source) => _parents is not null && context.IsConfirmedSlow(source);

    /// <summary>Returns a source in place of a parent that is too slow; null if this node is to continue upstream.</summary>
    public async ValueTask<BodyStream?> ReplaceParentAsync(Peer parent, long offset, long end)
    {
        _services.Health.ReportBlobFailure(parent, context.Content.Digest);
        return (await SearchAsync(new ByteRange(offset, end - 1), lastResort: null, mayYield: false)).Body;
    }

    /// <summary>
    /// Asks a tracker before this node leaves slow peers for upstream. Returns true if another node has just done so. This one then gets
    /// a new budget, and searches again. A silent tracker holds nobody.
    /// </summary>
    public async ValueTask<bool> MustFollowAsync(long offset)
    {
        if (_parents is null || context.Pull is not { HasCompany: true, CanRenewBudget: true }
            || await _parents.AskToLeaveAsync(offset) != RoleKind.Denied)
        {
            return false;
        }

        context.Pull.RenewBudget();
        return true;
    }

    /// <summary>Asks a tracker whether this node may leave a slow origin for upstream.</summary>
    public async ValueTask<bool> MayEscapeAsync(long offset) =>
        _parents is not null && await _parents.AskToLeaveAsync(offset) == RoleKind.Origin;

    /// <summary>Searches in rounds, until there is a source or the policy gives up.</summary>
    /// <remarks>
    /// <code>
    /// 1. Give up if this agent is starved, if the pull's budget is spent and no other node has left first, or if no node shows progress.
    /// 2. Ask the parents. If one is waiting for upstream, wait with it while that is worth it: the next round begins.
    /// 3. Ask the holders, if no parent sends.
    /// 4. End without a source if this node is the origin. Otherwise begin the next round, after a pause if it would be the same.
    /// </code>
    /// </remarks>
    /// <param name="range">The part that is wanted; null for all.</param>
    /// <param name="lastResort">A holder that has just failed, and is asked again if no other one sends.</param>
    /// <param name="mayYield">True if the result may be pending.</param>
    private async ValueTask<Opening> SearchAsync(ByteRange? range, Peer? lastResort, bool mayYield)
    {
        var offset = range?.First ?? 0;
        _attempts = offset > _offset ? 0 : _attempts;
        _offset = offset;
        for (var aliveAt = context.Now; !context.IsAbandoned;)
        {
            if (context.IsStarved(offset))
            {
                return GiveUp(UpstreamReason.AgentStarved);
            }

            var isNeeded = context.IsNeeded(offset);
            aliveAt = isNeeded ? aliveAt : context.Now;
            if (isNeeded && _services.Policy.EndSearch(context.State, _parents is not null, context.Since(aliveAt)) is { } reason)
            {
                if (reason != UpstreamReason.PeersTooSlow || !await MustFollowAsync(offset))
                {
                    return GiveUp(reason);
                }

                aliveAt = context.Now;
            }

            context.Session?.KeepAlive(context.State.Upstream == UpstreamCondition.Down ? TransferTiming.OutageSearch : null);
            var mustYield = mayYield && context.MustYield();
            var wait = mustYield ? TimeSpan.Zero : NextWait(isNeeded);
            var (relayed, isOrigin) = _parents is null ? (default, true) : await _parents.AskAsync(range, wait, isNeeded);
            if (relayed.Body is not null || (relayed.IsPending && mustYield))
            {
                return Accept(relayed);
            }

            if (relayed.IsPending)
            {
                if (isNeeded && wait == TimeSpan.Zero)
                {
                    return GiveUp(UpstreamReason.WaitLimit);
                }

                if (isNeeded && _parents!.Awaited is { } parent && _waits.ShouldLeave(parent.Peer, parent.Report))
                {
                    _services.Health.ReportBlobFailure(parent.Peer, context.Content.Digest);
                }

                aliveAt = context.Now;
                await context.KeepClientWaitingAsync();
                continue;
            }

            var start = context.Now;
            var (held, isFinal) = await AskHoldersAsync(range, lastResort);
            var isOver = held is { Body: not null } or { UnsatisfiableLength: not null } || (isOrigin && isNeeded && isFinal);
            if (!isOver && _parents?.HasFoundAbsence != true)
            {
                await Task.Delay(TransferTiming.RetryDelay * (1 << _attempts), _services.Time, context.Aborted)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            context.Account.AddHolderRequest(isNeeded ? start : context.Now);
            if (isOver)
            {
                return Accept(held);
            }
        }

        return default;
    }

    /// <summary>During a review the polls are short, so that its result counts at once.</summary>
    private TimeSpan NextWait(bool isNeeded)
    {
        var wait = isNeeded ? FetchPolicy.NextWait(context.State, context.MaxSilence) : TransferTiming.Heartbeat;
        return _waits.IsRunning && wait > TransferTiming.RetryDelay ? TransferTiming.RetryDelay : wait;
    }

    /// <summary>Asks the holders. The result is final unless one failed that has to be asked again.</summary>
    private async ValueTask<(Opening Opening, bool IsFinal)> AskHoldersAsync(ByteRange? range, Peer? lastResort)
    {
        var upstream = context.State.Upstream;
        var isThorough = upstream == UpstreamCondition.Down && (!context.IsPolled || range is not null);
        var lookup = await _services.Locator.LocateAsync(context.Content, isThorough, context.Aborted);
        var found = _services.Opener.Rank(lookup.Holders, context.Content);
        context.MissReason = ExplainMiss(lookup, hasCorruptHolder: found.Count < lookup.Holders.Count);
        if (upstream == UpstreamCondition.Down)
        {
            // A tracker that has just returned from a partition can have outdated records.
            found = [.. found.Union(_services.Opener.Rank(context.Pull.FirstHolder, context.Content))];
        }
        else if (found.Any(ShouldLeaveZoneOf))
        {
            found = [.. found.Where(peer => !context.IsInOtherZone(peer))];
            context.Reason = UpstreamReason.PeersTooSlow;
        }

        var tooSlow = context.FindTooSlow();
        if (found.Any(peer => tooSlow.Contains(peer.Name)))
        {
            found = [.. found.Where(peer => !tooSlow.Contains(peer.Name))];
            context.Reason = UpstreamReason.PeersTooSlow;
        }

        List<Peer> holders = [.. found.Where(peer => peer != lastResort && (upstream != UpstreamCondition.Up || !HasFailed(peer)))];
        var opening = await OpenAsync(holders, range);
        if (opening.Body is null && lastResort is { } last)
        {
            opening = await OpenAsync([last], range);
        }

        context.Reason = opening.HasFailed || holders.Count < found.Count ? UpstreamReason.PeerFailed : context.Reason;
        var mayRetry = opening.HasFailed && (upstream == UpstreamCondition.Down || lastResort is not null);
        if (mayRetry)
        {
            _attempts = Math.Min(_attempts + 1, MaxAttempts);
        }

        return (opening, !mayRetry || _attempts == MaxAttempts);
    }

    private static UpstreamReason ExplainMiss(HolderLookup lookup, bool hasCorruptHolder)
    {
        if (hasCorruptHolder)
        {
            return UpstreamReason.CorruptCopy;
        }

        if (lookup.HasFailedHolder)
        {
            return UpstreamReason.PeerFailed;
        }

        return lookup.IsConclusive ? UpstreamReason.NotInCluster : UpstreamReason.SearchIncomplete;
    }

    private bool HasFailed(Peer peer) => context.Content.Digest is { } digest && _services.Health.HasFailed(peer, digest);

    private ValueTask<Opening> OpenAsync(List<Peer> holders, ByteRange? range) =>
        holders.Count == 0 ? default : _services.Opener.OpenAsync(context.CreateRequest(range), holders, context.Aborted);

    /// <summary>Records the result of a search. A download that other nodes want saves upstream a request, as a source does.</summary>
    private Opening Accept(Opening opening)
    {
        var savesRequest = !context.IsPiece && (opening.Body is not null || _services.Sessions.IsShared);
        context.Account.AddSearchResult(context.State, savesRequest, opening.Body);
        if (opening.Body is not { } body)
        {
            return opening;
        }

        if (body.IsGrowing)
        {
            context.Session?.Follow(body.Answer.Path);
            return opening;
        }

        if (context.Pull.FirstHolder.Count == 0)
        {
            context.Pull.FirstHolder = [body.Peer];
        }

        context.Session?.Follow([body.Peer.Name], isGateway: context.Pull.IsBackground || context.IsInOtherZone(body.Peer));
        return opening;
    }

    private Opening GiveUp(UpstreamReason reason)
    {
        context.Reason = reason;
        return default;
    }
}
