using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.Overlay;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Asks the nodes that are downloading a blob too. A tracker assigns this node its role, and names parents. A parent that has no byte yet
/// holds each request for a moment and then refuses it. That is its sign of life, and this node stays with it.
/// </summary>
internal sealed class ParentSearch(FetchContext context, BlobSession session, OverlayNode overlay)
{
    /// <summary>A pull must get past silent trackers long before containerd gives up.</summary>
    private const double MaxTrackerSlowdown = 3;

    /// <summary>After this time a waiting child asks a tracker for its parents again.</summary>
    private static readonly TimeSpan s_planLifetime = TimeSpan.FromSeconds(3);

    /// <summary>Enough for all three trackers of a blob, if the first two are silent.</summary>
    private static readonly TimeSpan s_trackerTimeout = TimeSpan.FromSeconds(3);

    private readonly FetchServices _services = context.Services;
    private readonly ulong _number = (ulong)Random.Shared.NextInt64();
    private readonly Dictionary<string, Peer> _named = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _absences = new(StringComparer.Ordinal);
    private long _plannedAt = context.Now;
    private bool _hasAsked;

    /// <summary>The answer of the parent that has kept the last request waiting; null if there is none.</summary>
    public PeerAnswer? Awaited { get; private set; }

    /// <summary>True if the last round has come closer to ruling out a node that lacks the blob, as after its garbage collection.</summary>
    public bool HasFoundAbsence { get; private set; }

    /// <summary>True if upstream works, and this node avoids nodes that a tracker still takes for good origins.</summary>
    private bool HasPoorParents => context.State.Upstream == UpstreamCondition.Up && FindPoorParents().Count > 0;

    /// <summary>Returns null if the request does not take part in cold starts.</summary>
    public static ParentSearch? Create(FetchContext context) =>
        context is { Session: { } session, Content.Registry: not null, Services: { Options.Relay.IsOn: true, Overlay.Node: { } overlay } }
            ? new ParentSearch(context, session, overlay)
            : null;

    /// <summary>Asks once: the known parents, and then those that a tracker names.</summary>
    /// <param name="range">The part that is wanted; null for all.</param>
    /// <param name="wait">The time to wait for a byte.</param>
    /// <param name="isNeeded">False for a piece that is not due yet. This node must not become an origin for it.</param>
    /// <returns>A body or a pending result, if any. IsOrigin is true if no other node is downloading the blob.</returns>
    public async ValueTask<(Opening Opening, bool IsOrigin)> AskAsync(ByteRange? range, TimeSpan wait, bool isNeeded)
    {
        HasFoundAbsence = false;

        // The plan is renewed now and then: a parent whose download has stalled may keep its children waiting.
        var isPlanned = session.IsChained && (!isNeeded || context.Since(_plannedAt) < s_planLifetime);
        var role = session.Role;
        IEnumerable<string> known = Awaited is not null ? [Awaited.Peer.Name] : [.. role.Path.TakeLast(1), .. role.Candidates];
        var opening = isPlanned ? await PollAsync([.. known, .. role.Path.Reverse()], range, wait, isNeeded) : default;
        if (opening is { Body: not null } or { IsPending: true } || !isNeeded)
        {
            return (opening, false);
        }

        // Otherwise two gateways that have lost their holder would wait for each other.
        if (session.Role.State == BlobState.Gateway)
        {
            Leave();
        }

        var start = context.Now;
        var reason = !_hasAsked && session.Role.Path.Count == 0 ? QuestionReason.First : QuestionReason.SourceLost;
        var assignment = await AskTrackerAsync(range?.First ?? 0, reason, session.IsChained ? null : wait);
        if (assignment is { Kind: RoleKind.Child, Candidates.Count: 0 } && HasPoorParents
            && await AskToLeaveAsync(range?.First ?? 0) == RoleKind.Origin)
        {
            context.Reason = UpstreamReason.OriginTooSlow;
            return (default, true);
        }

        if (assignment.Kind == RoleKind.Denied)
        {
            session.ExpectFailure(range?.First ?? 0);
        }

        var isChild = assignment.Kind == RoleKind.Child || assignment.IsPending;
        context.Account.AddTrackerRequest(start, isChild);
        if (!isChild)
        {
            return (default, true);
        }

        if (!context.Pull.IsBackground)
        {
            _services.Sessions.MarkShared();
        }

        if (assignment.IsPending)
        {
            return (new Opening(null) { IsPending = true }, false);
        }

        List<Peer> parents = [.. assignment.Candidates.Select(Remember)];
        List<string> names = [.. parents.Select(parent => parent.Name)];
        session.SetCandidates(names);
        _plannedAt = context.Now;
        return (session.IsChained ? await PollAsync(names, range, wait, isNeeded) : await OpenSmallAsync(parents, range), false);
    }

    /// <summary>Gives up this node's place. Its children move up, and it gets a new place behind them when it asks again.</summary>
    public void Leave()
    {
        session.Leave();
        overlay.ReportLease(session.Key, LeasePhase.Released, 0);
    }

    /// <summary>Asks to become one more origin. A tracker lets one node go at a time, and denies it to the others.</summary>
    public async ValueTask<RoleKind> AskToLeaveAsync(long offset) => (await AskTrackerAsync(offset, QuestionReason.Escape, null)).Kind;

    private async ValueTask<RoleAssignment> AskTrackerAsync(long offset, QuestionReason reason, TimeSpan? maxPending)
    {
        var unusable = _named.Values.Where(peer => !IsUsable(peer) || IsRuledOut(peer)).Select(peer => peer.Name);

        // A containerd that requeues claims all blobs of an image at once, and cannot wait for other origins to be found.
        var load = _services.Sessions.RequeuesDownloads ? 0 : _services.Sessions.Load;
        var state = context.State;

        // Trackers plan a chain for a blob of unknown size.
        var size = session.IsChained ? 0 : session.Ingest.Total;
        var request = new RoleQuestion(
            session.Key, _number, offset, size, reason, load, [.. unusable.Union(FindAvoided(), StringComparer.Ordinal)])
        {
            MaxPending = maxPending ?? TransferTiming.Heartbeat,
            InZoneOnly = state.StaysInZone,
            IsPatient = state.Upstream == UpstreamCondition.Down,
            Slowdown = state.Slowdown,
        };
        var timeout = s_trackerTimeout * Math.Min(state.Slowdown, MaxTrackerSlowdown);
        var assignment = await overlay.AskRoleAsync(request, timeout, CancellationToken.None);
        if (context.IsAbandoned || session.HasEnded)
        {
            // The question has outlived the download, and may have taken a role after the session released it.
            Leave();
        }

        if (!assignment.IsPending)
        {
            context.Counters?.CountRole(assignment.Kind);
            _hasAsked = true;
        }

        if (assignment.Ordinal > 0)
        {
            session.SetOrdinal(assignment.Ordinal);
            context.Pull.HasCompany |= assignment.Ordinal > 1;
        }

        return assignment;
    }

    private async ValueTask<Opening> OpenSmallAsync(List<Peer> parents, ByteRange? range)
    {
        var start = context.Now;
        var usable = parents.Where(peer => IsUsable(peer) && !context.IsBehindSlowLink(peer));
        var holders = _services.Opener.Rank(usable, context.Content);
        if (holders.Count > 0 && context.IsInOtherZone(holders[0]))
        {
            session.ClaimGateway();
        }
        else
        {
            session.ReleaseGateway();
        }

        var opening = await _services.Opener.OpenAsync(context.CreateRequest(range), holders, context.Aborted);
        context.Account.AddHolderRequest(start);
        context.Reason = opening.HasFailed ? UpstreamReason.PeerFailed : context.Reason;
        foreach (var holder in opening.Body is null ? holders : [])
        {
            CountAbsence(holder, hasFailed: opening.HasFailed);
        }

        return opening;
    }

    /// <summary>Asks parents in turn, because each takes few children. One that is full names its children instead.</summary>
    private async ValueTask<Opening> PollAsync(IEnumerable<string> names, ByteRange? range, TimeSpan wait, bool isNeeded)
    {
        var avoided = FindAvoided();
        var awaited = Awaited?.Peer.Name;
        var search = new SourceSearch(names.OrderBy(name => Find(name) is { } peer && _services.Health.IsSlow(peer)));
        Awaited = null;
        while (search.Next() is { } name && !context.IsAbandoned)
        {
            if (Find(name) is not { } peer || !IsUsable(peer) || avoided.Contains(name) || context.IsBehindSlowLink(peer))
            {
                continue;
            }

            // A parent that waits is as silent as one that hangs, so its first poll is short.
            var hold = name == awaited || wait < TransferTiming.RetryDelay ? wait : TransferTiming.RetryDelay;
            var question = context.CreateQuestion(session.Role.Ordinal, hold);
            var start = context.Now;
            var request = context.CreateRequest(range, isRelay: true) with { Relay = question };
            var isDownloading = name == awaited || context.Pull.IsBackground;
            var answer = isDownloading
                ? await _services.Opener.AskAsync(request, peer, context.Aborted)
                : await new HolderHedge(_services, request, holder => IsUsable(holder) && !avoided.Contains(holder.Name))
                    .AskAsync(peer, context.Pull is { HasCompany: true, ColdBytes: > TransferLimits.IngestStep }, context.Aborted);
            context.Learn(answer);
            var isPending = answer is { Outcome: PeerOutcome.Refused, Instead.Count: 0 } && context.Since(start) >= 0.9 * hold;
            if (isNeeded)
            {
                context.Account.AddParentRequest(start, isDownloading: isPending || answer.Path.Count > 0);
            }

            if (answer.Outcome == PeerOutcome.Found || isPending)
            {
                Awaited = isPending ? answer : null;
                return isPending ? new Opening(null) { IsPending = true } : new Opening(new BodyStream(answer));
            }

            search.Prefer(answer.Instead);
            context.Reason = answer.Outcome == PeerOutcome.Failed ? UpstreamReason.PeerFailed : context.Reason;
            if (answer.Outcome == PeerOutcome.Absent)
            {
                CountAbsence(peer, hasFailed: false);
            }
        }

        return default;
    }

    private void CountAbsence(Peer peer, bool hasFailed)
    {
        HasFoundAbsence |= !hasFailed && !IsRuledOut(peer);
        _absences[peer.Name] = _absences.GetValueOrDefault(peer.Name) + 1;
    }

    /// <summary>A node can lack a blob in the moment of its commit, so only a second 404 counts.</summary>
    private bool IsRuledOut(Peer peer) => _absences.GetValueOrDefault(peer.Name) > 1;

    /// <summary>Peers that are too slow, or failed and have not answered a probe since. Without upstream any parent will do.</summary>
    private IReadOnlyList<string> FindAvoided() =>
        context.State.Upstream == UpstreamCondition.Down ? [] : [.. FindPoorParents(), .. overlay.GetAvoided()];

    private List<string> FindPoorParents() => [.. context.FindTooSlow().Union(_services.Slow.ListConfirmed(), StringComparer.Ordinal)];

    private bool IsUsable(Peer peer) =>
        !_services.Health.SentWrong(peer, session.Digest) && !_services.Health.IsOnProbation(peer, session.Digest);

    private Peer? Find(string name) =>
        overlay.FindMember(name) is { } member ? Remember(member) : _named.TryGetValue(name, out var peer) ? peer : null;

    private Peer Remember(LookupCandidate member) => _named[member.Name] = Peer.Of(member);
}
