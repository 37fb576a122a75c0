using Peili.Overlay.Core;
using Peili.Overlay.Directory;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.ColdStart;

/// <summary>
/// The asker's side of a cold start. One tracker at a time assigns a blob's roles, or there would be two origins; so the question is never hedged, and the
/// next tracker is asked only when one is silent or unsure.
/// </summary>
internal sealed class RoleClient
{
    private const int MostOperations = 1024;

    /// <summary>A full link drops packets, and the next tracker does not know the children that this one has placed.</summary>
    private const int TriesPerTracker = 3;

    private readonly TimerQueue timers;
    private readonly MemberView view;
    private readonly PlacementTable placement;
    private readonly LocalMember local;
    private readonly TrackerOrder order;
    private readonly RoleTracker tracker;
    private readonly CandidateList candidates;
    private readonly Messenger messenger;
    private readonly Dictionary<uint, RoleOperation> operations = [];

    public RoleClient(
        TimerQueue timers,
        Choice choice,
        MemberView view,
        PlacementTable placement,
        LocalMember local,
        TrackerOrder order,
        RoleTracker tracker,
        CandidateList candidates,
        Messenger messenger)
    {
        this.timers = timers;
        this.view = view;
        this.placement = placement;
        this.local = local;
        this.order = order;
        this.tracker = tracker;
        this.candidates = candidates;
        this.messenger = messenger;
        Numbers = new NumberSource((uint)choice.Below(int.MaxValue)); // as of lookups
        tracker.RepliedToSelf = reply => HandleReply(view.Self, reply);
    }

    public NumberSource Numbers { get; }

    public void Ask(in RoleQuestion request, TimeSpan patience, Action<RoleAssignment> done)
    {
        if (!local.IsActive || operations.Count >= MostOperations)
        {
            done(RoleAssignment.None);
            return;
        }

        var trackers = order.ForRoles(placement.Of(request.Key.Slot));
        var operation = new RoleOperation(request, trackers, timers.Now, timers.Now + patience.Ticks, done);
        var number = Numbers.Next();
        operations[number] = operation;
        Ask(number, operation);
    }

    /// <summary>Ends the pending requests without an assignment.</summary>
    public void EndAll()
    {
        var pending = operations.Values.ToList();
        operations.Clear();
        pending.ForEach(operation => operation.Done(RoleAssignment.None));
    }

    /// <summary>Reports to the trackers how far this node, an origin, is. Its lease is renewed by that.</summary>
    public void ReportLease(DirectoryKey key, LeasePhase phase, long mark)
    {
        var trackers = local.IsActive ? placement.Of(key.Slot) : Trackers.None;
        var stage = phase == LeasePhase.Failed ? LeaseStage.Released : (LeaseStage)phase;
        var report = new LeaseReport { Key = KeyBytes.Of(key), Stage = stage, Mark = (ulong)mark, Failed = phase == LeasePhase.Failed };
        for (var place = 0; place < trackers.Count; place++)
        {
            if (trackers[place] == view.Self)
            {
                tracker.TakeReport(view.Self, key, phase, mark);
            }
            else
            {
                messenger.Send(trackers[place], new Datagram { LeaseReport = report });
            }
        }
    }

    /// <summary>The names of a key's trackers, in the order of asking.</summary>
    public IReadOnlyList<string> TrackersOf(DirectoryKey key)
    {
        var trackers = order.ForRoles(placement.Of(key.Slot));
        return [.. Enumerable.Range(0, trackers.Count).Select(place => view[trackers[place]].Record.Name)];
    }

    private void Ask(uint number, RoleOperation operation)
    {
        if (operation.Place >= operation.Trackers.Count || timers.Now >= operation.Deadline)
        {
            End(number, operation, RoleAssignment.None);
            return;
        }

        var to = operation.Trackers[operation.Place];
        var step = operation.Step;
        if (to != view.Self)
        {
            step = (long)(Math.Max(step, view.TimeoutOf(to, TimeSpan.Zero)) * Math.Max(1, operation.Request.Slowdown));
        }

        operation.NextAt = Math.Min(timers.Now + step, operation.Deadline);
        timers.Add(operation.NextAt, TimerKind.Role, number);
        var question = operation.Request;
        var avoid = question.Avoid.Select(view.FindLive).Where(static member => member >= 0).Take(Limits.Avoided).Select(member => view[member].Session);
        if (to == view.Self)
        {
            TakeReply(number, operation, tracker.Decide(view.Self, number, question, [.. avoid]));
            return;
        }

        var message = new RoleRequest
        {
            Number = number,
            Key = KeyBytes.Of(question.Key),
            Request = question.Request,
            Offset = (ulong)question.Offset,
            Size = (ulong)question.Size,
            Reason = (RoleReason)question.Reason,
            Load = (uint)question.Load,
            InZoneOnly = question.InZoneOnly,
            EarlierAreSilent = operation.Place > 0,
        };
        message.Avoid.AddRange(avoid);
        messenger.Send(to, new Datagram { RoleRequest = message });
    }

    /// <summary>The time of a question's current step is over.</summary>
    public void Advance(uint number)
    {
        if (!operations.TryGetValue(number, out var operation) || timers.Now < operation.NextAt)
        {
            return;
        }

        if (operation.Trackers[operation.Place] != view.Self && ++operation.Tries >= TriesPerTracker && !IsAwaited(operation))
        {
            operation.Place++;
            operation.Tries = 0;
            operation.Step = ColdStartLimits.AskAgain.Ticks;
        }

        Ask(number, operation);
    }

    private bool IsAwaited(RoleOperation operation) =>
        operation.Request.IsPatient && timers.Now - operation.Start < operation.Deadline - timers.Now
        && view[operation.Trackers[operation.Place]] is { IsLive: true } asked && asked.Record.ZoneHash != view[view.Self].Record.ZoneHash;

    public bool HandleReply(int sender, RoleReply reply)
    {
        if (reply.Candidate.Count > Limits.Candidates || reply.Record.Count > Limits.Candidates)
        {
            return false;
        }

        if (operations.TryGetValue(reply.Number, out var operation) && operation.Trackers.Contains(sender))
        {
            TakeReply(reply.Number, operation, reply);
        }

        return true;
    }

    private void TakeReply(uint number, RoleOperation operation, RoleReply reply)
    {
        switch (reply.Role)
        {
            case Role.Origin:
                End(number, operation, new RoleAssignment(RoleKind.Origin, [], reply.Ordinal));
                break;
            case Role.Denied:
                End(number, operation, new RoleAssignment(RoleKind.Denied, [], reply.Ordinal));
                break;
            case Role.Child:
                End(number, operation, new RoleAssignment(RoleKind.Child, candidates.Read(reply.Candidate, reply.Record), reply.Ordinal));
                break;
            case Role.Wait when timers.Now - operation.Start >= operation.Request.MaxPending?.Ticks:
                End(number, operation, new RoleAssignment(RoleKind.None, [], reply.Ordinal) { IsPending = true });
                break;
            case Role.Wait:
                operation.Tries = 0;
                operation.Step = Math.Min(operation.Step + ColdStartLimits.AskAgain.Ticks, ColdStartLimits.WaitStep.Ticks);
                break;
            default:
                operation.Place++;
                operation.Tries = 0;
                Ask(number, operation);
                break;
        }
    }

    private void End(uint number, RoleOperation operation, RoleAssignment assignment)
    {
        operations.Remove(number);
        operation.Done(assignment);
    }
}
