using Google.Protobuf.Collections;
using Peili.Overlay.Core;
using Peili.Overlay.Directory;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.ColdStart;

/// <summary>The tracker's side of a cold start: assigns the roles in a blob's fetch, and names members to stream from.</summary>
internal sealed class RoleTracker
{
    private readonly TimerQueue timers;
    private readonly MemberView view;
    private readonly PlacementTable placement;
    private readonly TrackerOrder order;
    private readonly Tracker tracker;
    private readonly Messenger messenger;
    private readonly FetchTable fetches;

    public RoleTracker(
        TimerQueue timers,
        MemberView view,
        PlacementTable placement,
        TrackerOrder order,
        Tracker tracker,
        Messenger messenger,
        OverlayCounters counters)
    {
        fetches = new FetchTable(counters);
        this.timers = timers;
        this.view = view;
        this.placement = placement;
        this.order = order;
        this.tracker = tracker;
        this.messenger = messenger;
        tracker.Announced = EndFetch;
    }

    /// <summary>Called with a reply to this member's own question.</summary>
    public Action<RoleReply>? RepliedToSelf { get; set; }

    public bool HandleRequest(int sender, RoleRequest message)
    {
        if (message.Key.Length != DirectoryKey.Size || message.Avoid.Count > Limits.Avoided || message.Number == 0
            || message.Offset > long.MaxValue || message.Size > long.MaxValue || !Enum.IsDefined(message.Reason))
        {
            return false;
        }

        var key = KeyBytes.At(message.Key, 0);
        var first = order.ForRoles(placement.Of(key.Slot)).First;
        if (first != view.Self && message is { EarlierAreSilent: false, Asker: 0 } && first < view.End)
        {
            message.Asker = view[sender].Session;
            messenger.Send(first, new Datagram { RoleRequest = message });
            return true;
        }

        var asker = message.Asker == 0 ? sender : view.FindSession(message.Asker);
        if (asker >= 0 && asker != view.Self)
        {
            var load = (int)Math.Min(message.Load, int.MaxValue);
            var (offset, size) = ((long)message.Offset, (long)message.Size);
            var question = new RoleQuestion(key, message.Request, offset, size, (QuestionReason)message.Reason, load, [])
            {
                InZoneOnly = message.InZoneOnly,
            };
            messenger.Send(asker, new Datagram { RoleReply = Decide(asker, message.Number, question, message.Avoid) });
        }

        return true;
    }

    public RoleReply Decide(int asker, uint number, in RoleQuestion question, RepeatedField<ulong> avoid)
    {
        var key = question.Key;
        var reply = new RoleReply { Number = number };

        // A cold tracker may not know the holders, and leaves the roles to the next one. If all are cold, the last one assigns them.
        var isResponsible = tracker.Slots.Warm.Contains(key.Slot) || order.IsLastForRoles(placement.Of(key.Slot));
        if (!isResponsible || fetches.Begin(key, view[asker].NameHash) is not { } fetch)
        {
            return reply;
        }

        bool IsAvoided(ulong name) => view.FindName(name) is var member and >= 0 && avoid.Contains(view[member].Session);
        fetch.DropFailedOrigins(IsAvoided, timers.Now);
        var holders = new HolderCount(tracker.CountHolders(key, asker, avoid), tracker.CountHolders(key, asker, avoid, inZoneOnly: true));
        var participant = fetch.Join(view[asker].NameHash, timers.Now, view[asker].Record.ZoneHash);
        var role = fetch.Decide(participant, question, holders, timers.Now);
        if (role == FetchRole.Origin && question.Reason == QuestionReason.Escape)
        {
            fetch.DemoteOrigins(IsAvoided);
        }

        participant.Waiting = role == FetchRole.Wait ? new OpenQuestion(number, question, avoid, timers.Now) : null;
        reply.Ordinal = participant.Ordinal;
        switch (role)
        {
            case FetchRole.Origin:
                reply.Role = Role.Origin;
                ReportToOthers(key, asker, question.Offset);
                break;
            case FetchRole.Child:
                reply.Role = Role.Child;
                AddSources(reply, key, fetch, participant, question.IsSmall ? int.MaxValue : holders.InZone, avoid);
                break;
            default:
                reply.Role = role == FetchRole.Wait ? Role.Wait : Role.Denied;
                break;
        }

        return reply;
    }

    private void AddSources(RoleReply reply, DirectoryKey key, Fetch fetch, Participant participant, int holders, RepeatedField<ulong> avoid)
    {
        Span<ulong> sources = stackalloc ulong[Limits.Candidates];
        var found = fetch.ChooseSources(participant, holders, IsUsable, sources);
        List<int> members = [.. sources[..found].ToArray().Select(view.FindName)];
        if (found < Limits.Candidates)
        {
            Span<int> chosen = stackalloc int[Limits.Candidates - found];
            members.AddRange(chosen[..tracker.ChooseHolders(key, view.FindName(participant.Member), avoid, chosen)]);
        }

        if (fetch.FindChainEnd(participant, holders) is { } parent && IsUsable(parent))
        {
            members.Insert(0, view.FindName(parent));
        }

        foreach (var member in members.Distinct().Take(Limits.Candidates))
        {
            tracker.NameMember(member, reply.Candidate, reply.Record, reply.CalculateSize());
        }

        bool IsUsable(ulong name) =>
            view.FindName(name) is var member and >= 0 && view[member].IsLive && !avoid.Contains(view[member].Session);
    }

    /// <summary>Reports a new origin to the other trackers.</summary>
    private void ReportToOthers(DirectoryKey key, int origin, long mark)
    {
        var trackers = placement.Of(key.Slot);
        for (var place = 0; place < trackers.Count; place++)
        {
            if (trackers[place] != view.Self && trackers[place] != origin)
            {
                messenger.Send(trackers[place], new Datagram { LeaseReport = new LeaseReport { Key = KeyBytes.Of(key), Mark = (ulong)mark, Origin = view[origin].Session } });
            }
        }
    }

    public bool HandleReport(int sender, LeaseReport report)
    {
        if (report.Key.Length != DirectoryKey.Size || report.Mark > long.MaxValue || !Enum.IsDefined(report.Stage))
        {
            return false;
        }

        var key = KeyBytes.At(report.Key, 0);
        var origin = report.Origin == 0 ? sender : view.FindSession(report.Origin);
        if (origin >= 0 && tracker.Slots.Mine.Contains(key.Slot))
        {
            TakeReport(origin, key, report.Failed ? LeasePhase.Failed : (LeasePhase)report.Stage, (long)report.Mark);
        }

        return true;
    }

    public void TakeReport(int origin, DirectoryKey key, LeasePhase phase, long mark)
    {
        if (phase == LeasePhase.Failed)
        {
            fetches.Find(key)?.CountFailure(view[origin].NameHash, mark);
        }

        if (phase is LeasePhase.Released or LeasePhase.Failed)
        {
            Release(origin, key);
        }
        else
        {
            fetches.Begin(key, view[origin].NameHash)?.Report(view[origin].NameHash, mark, timers.Now, view[origin].Record.ZoneHash);
        }
    }

    /// <summary>A member has given up its role. In each zone, the first that waits is answered again without its next question.</summary>
    private void Release(int member, DirectoryKey key)
    {
        if (fetches.Find(key) is not { } fetch || !fetch.Has(view[member].NameHash))
        {
            return;
        }

        fetch.Leave(view[member].NameHash);

        // A member that has crashed, or whose release was lost, only stops asking.
        var askedSince = timers.Now - ColdStartLimits.GatherStale.Ticks;
        var stillAsking = fetch.FindWaiting().Where(waiting => waiting.Waiting?.AskedAt >= askedSince);
        foreach (var next in stillAsking.DistinctBy(waiting => waiting.Zone))
        {
            AnswerAgain(next);
        }
    }

    private void AnswerAgain(Participant participant)
    {
        var member = view.FindName(participant.Member);
        if (member < 0 || participant.Waiting is not { } question)
        {
            return;
        }

        var reply = Decide(member, question.Number, question.Request, question.Avoid);
        if (reply.Role == Role.Wait)
        {
            participant.Waiting = question;
        }
        else
        {
            Reply(member, reply);
        }
    }

    private void Reply(int member, RoleReply reply)
    {
        if (member == view.Self)
        {
            RepliedToSelf?.Invoke(reply);
        }
        else
        {
            messenger.Send(member, new Datagram { RoleReply = reply });
        }
    }

    /// <summary>A member has announced the blob: it fetches it no more, and the next that wait for it get a reply.</summary>
    private void EndFetch(int owner, DirectoryKey key)
    {
        if (fetches.Find(key) is { } fetch)
        {
            fetch.Finish(view[owner].NameHash);
            ReplyToWaiting(key, fetch);
        }
    }

    private void ReplyToWaiting(DirectoryKey key, Fetch fetch)
    {
        HashSet<ulong> fullZones = [];
        foreach (var waiting in fetch.FindWaiting().Where(waiting => !fullZones.Contains(waiting.Zone)))
        {
            var member = view.FindName(waiting.Member);
            if (member < 0 || waiting.Waiting is not { } question)
            {
                continue;
            }

            var holders = tracker.CountHolders(key, member, [], inZoneOnly: true);
            if ((holders == 0 && waiting.InZoneOnly) || fetch.IsWaveFull(waiting, holders, timers.Now))
            {
                fullZones.Add(waiting.Zone);
                continue;
            }

            waiting.Waiting = null;
            waiting.ToldAt = timers.Now;
            var reply = new RoleReply { Number = question.Number, Role = Role.Child, Ordinal = waiting.Ordinal };
            AddSources(reply, key, fetch, waiting, int.MaxValue, []);
            Reply(member, reply);
        }
    }

    public void Purge() => fetches.Purge(timers.Now);
}
