using System.Numerics;
using Peili.Overlay.Core;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Directory;

/// <summary>
/// Lookups: one round trip to the first tracker, hedged to the second. "Nobody" takes two trackers that are sure; without them members
/// are asked directly. So are members that may not have announced yet. Each wait follows the measured round trip.
/// </summary>
internal sealed class Lookups(
    TimerQueue timers,
    Choice choice,
    MemberView view,
    PlacementTable placement,
    LocalMember local,
    TrackerOrder order,
    Tracker tracker,
    AvoidedMembers avoided,
    CandidateList candidates,
    DirectQuestions direct,
    Messenger messenger,
    OverlayCounters counters)
{
    private const int MostLookups = 1024;

    private readonly Dictionary<uint, LookupOperation> lookups = [];

    /// <summary>Answers name the question: a member that was not asked cannot guess it.</summary>
    public NumberSource Numbers { get; } = new((uint)choice.Below(int.MaxValue));

    public void Begin(DirectoryKey key, bool isThorough, Action<LookupResult> done)
    {
        counters.Lookups++;
        if (!local.IsActive || lookups.Count >= MostLookups)
        {
            done(LookupResult.Unsure);
            return;
        }

        var number = Numbers.Next();
        var trackers = order.ForLookup(placement.Of(key.Slot));
        var operation = new LookupOperation(key, trackers, isThorough, timers.Now, done) { Number = number };
        lookups[number] = operation;
        AskNext(number, operation);
    }

    /// <summary>Ends the pending lookups without a result.</summary>
    public void EndAll()
    {
        var pending = lookups.Values.ToList();
        lookups.Clear();
        pending.ForEach(operation => operation.Done(LookupResult.Unsure));
    }

    private void AskNext(uint number, LookupOperation operation)
    {
        if (operation.Asked == operation.Trackers.Count)
        {
            if (operation.Answered == (1 << operation.Asked) - 1)
            {
                AskDirectly(number, operation);
            }

            return;
        }

        var place = operation.Asked++;
        operation.AskedAt[place] = timers.Now;
        if (operation.Trackers[place] == view.Self)
        {
            AnswerMyself(number, operation, place);
            return;
        }

        Send(number, operation, operation.Trackers[place]);

        // Three round trips, but not so soon that jitter doubles the traffic. Distant trackers are all asked at once.
        var hedge = Math.Clamp(3 * view.RoundTrip.Smoothed.Ticks, Timing.ShortestHedge.Ticks, Timing.LongestHedge.Ticks);
        Schedule(operation, operation.Asked < operation.Trackers.Count ? hedge : Math.Max(hedge, TimeoutOfTrackers(operation)));
    }

    private void Schedule(LookupOperation operation, long delay)
    {
        operation.NextAt = timers.Now + delay;
        timers.Add(operation.NextAt, TimerKind.Lookup, operation.Number);
    }

    private long TimeoutOfTrackers(LookupOperation operation) => Enumerable.Range(0, operation.Trackers.Count)
        .Select(place => operation.Trackers[place])
        .Max(member => member == view.Self ? 0 : view.TimeoutOf(member, TimeSpan.Zero));

    private void Send(uint number, LookupOperation operation, int to)
    {
        var message = new Lookup { Number = number, Key = KeyBytes.Of(operation.Key) };
        if (!operation.IsThorough)
        {
            avoided.AddTo(message.Avoid);
        }

        messenger.Send(to, new Datagram { Lookup = message });
    }

    /// <summary>
    /// All were asked, and some are silent: a lost packet is likelier than three dead trackers. Those that knew nothing a moment ago are
    /// asked as well, for an announcement may have arrived meanwhile.
    /// </summary>
    private void AskAgain(uint number, LookupOperation operation)
    {
        operation.IsRepeated = true;
        SendToAsked(number, operation);
        Schedule(operation, Math.Max(TimeoutOfTrackers(operation) + 1, operation.Start + Timing.LookupTrackers.Ticks - timers.Now));
    }

    private void SendToAsked(uint number, LookupOperation operation)
    {
        for (var place = 0; place < operation.Asked; place++)
        {
            if (operation.Trackers[place] != view.Self)
            {
                Send(number, operation, operation.Trackers[place]);
            }
        }
    }

    private void AnswerMyself(uint number, LookupOperation operation, int place)
    {
        Span<int> holders = stackalloc int[Limits.Candidates];
        holders = holders[..tracker.ChooseHolders(operation.Key, view.Self, avoid: [], holders)];
        var found = new List<LookupCandidate>(Limits.Candidates);
        foreach (var holder in holders)
        {
            candidates.Add(found, holder, operation.IsThorough);
        }

        operation.IsHolderLeftOut |= found.Count == 0 && tracker.KnowsOwner(operation.Key, view.Self);
        TakeAnswer(number, operation, place, found, tracker.IsSureOf(operation.Key, found.Count));
    }

    /// <summary>The time of a lookup's current step is over.</summary>
    public void Advance(uint number)
    {
        if (!lookups.TryGetValue(number, out var operation) || timers.Now < operation.NextAt)
        {
            return;
        }

        if (operation.DirectRounds == 1 && operation.DirectOpen.Count > 0)
        {
            direct.Repeat(number, operation.Key, operation.DirectOpen);
            if (!operation.IsRepeated)
            {
                SendToAsked(number, operation);
            }

            AwaitDirect(operation);
        }
        else if (operation.IsDirect)
        {
            EndWithoutHolder(operation);
        }
        else if (operation.Asked < operation.Trackers.Count)
        {
            counters.LookupsHedged++;
            AskNext(number, operation);
        }
        else if (!operation.IsRepeated)
        {
            AskAgain(number, operation);
        }
        else
        {
            AskDirectly(number, operation);
        }
    }

    public bool HandleReply(int sender, LookupReply reply)
    {
        if (reply.Holder.Count > Limits.Candidates || reply.Record.Count > Limits.Candidates)
        {
            return false;
        }

        if (!lookups.TryGetValue(reply.Number, out var operation) || !operation.Trackers.Contains(sender))
        {
            return true;
        }

        var place = operation.Trackers.PlaceOf(sender);
        if (place >= operation.Asked)
        {
            return true;
        }

        if ((operation.Answered & (1 << place)) == 0)
        {
            view.AddRoundTrip(sender, timers.Now - operation.AskedAt[place]);
            operation.Answered |= 1 << place;
            operation.HasResponse = true;
        }
        else if (reply.Holder.Count == 0)
        {
            return true;
        }

        var found = candidates.Read(reply.Holder, reply.Record, operation.IsThorough);
        operation.IsHolderLeftOut |= reply.HolderLeftOut || found.Count < reply.Holder.Count;
        TakeAnswer(reply.Number, operation, place, found, reply.Certainty == Certainty.Sure);
        return true;
    }

    private void TakeAnswer(uint number, LookupOperation operation, int place, List<LookupCandidate> found, bool isSure)
    {
        operation.Answered |= 1 << place;
        if (found.Count > 0)
        {
            End(number, operation, new LookupResult(LookupOutcome.Found, found) { IsFromSureTracker = isSure });
            return;
        }

        operation.Sure += isSure ? 1 : 0;
        var hasAllAnswers = BitOperations.PopCount((uint)operation.Answered) == operation.Asked;
        if (operation.IsDirect)
        {
            if (operation.DirectOpen.Count == 0 && (operation.IsAbsent || hasAllAnswers))
            {
                EndWithoutHolder(operation);
            }
        }
        else if (operation.IsAbsent)
        {
            AskDirectly(number, operation);
        }
        else if (hasAllAnswers)
        {
            AskNext(number, operation);
        }
    }

    private void AskDirectly(uint number, LookupOperation operation)
    {
        operation.DirectOpen = operation.IsAbsent && !operation.IsThorough
            ? direct.AskSettling(number, operation.Key, operation.Trackers)
            : direct.Ask(number, operation.Key);
        if (operation.DirectOpen.Count == 0)
        {
            operation.DirectRounds++;
            EndWithoutHolder(operation);
            return;
        }

        counters.LookupsAskedDirectly++;
        operation.HasAskedAll = operation.DirectOpen.Count >= view.LiveCount - 1;
        AwaitDirect(operation);
    }

    private void AwaitDirect(LookupOperation operation)
    {
        var unused = operation.IsAbsent ? 0 : Math.Max(0, operation.Start + Timing.LookupTrackers.Ticks - timers.Now);
        operation.DirectRounds++;
        Schedule(operation, unused + operation.DirectOpen.Max(member => view.TimeoutOf(member, Timing.LookupDirect)));
    }

    /// <summary>Ends a lookup, unless no tracker has responded and the network may merely be slower than measured.</summary>
    private void EndWithoutHolder(LookupOperation operation)
    {
        var remaining = operation.Start + Timing.LookupSilence.Ticks - timers.Now;
        for (var place = 0; place < operation.Trackers.Count && !operation.HasResponse; place++)
        {
            ref var entry = ref view[operation.Trackers[place]];
            var isExpected = entry.State == MemberState.Alive && !entry.Flags.HasFlag(MemberFlags.Silent) && !entry.IsCutOff;
            if (operation.Trackers[place] == view.Self || !isExpected)
            {
                continue;
            }

            if (remaining > 0)
            {
                Schedule(operation, remaining);
                return;
            }

            entry.Flags |= MemberFlags.Silent;
        }

        var isComplete = operation.DirectOpen.Count == 0 && (operation.IsAbsent || operation.Answered == (1 << operation.Asked) - 1);
        var result = operation.IsAbsent ? LookupResult.NotFound : LookupResult.Unsure;
        result = isComplete ? result : LookupResult.TimedOut;
        var isExhaustive = operation.HasAskedAll && operation.DirectOpen.Count == 0;
        End(operation.Number, operation, result with { IsHolderLeftOut = operation.IsHolderLeftOut, IsExhaustive = isExhaustive });
    }

    public void HandleDirectReply(int sender, AskReply reply)
    {
        if (!lookups.TryGetValue(reply.Number, out var operation) || !operation.DirectOpen.Remove(sender))
        {
            return;
        }

        var found = new List<LookupCandidate>(1);
        if (reply.Has)
        {
            candidates.Add(found, sender, operation.IsThorough);
            operation.IsHolderLeftOut |= found.Count == 0;
        }

        if (found.Count > 0)
        {
            End(reply.Number, operation, new LookupResult(LookupOutcome.Found, found));
        }
        else if (operation.DirectOpen.Count == 0)
        {
            EndWithoutHolder(operation);
        }
    }

    private void End(uint number, LookupOperation operation, LookupResult result)
    {
        lookups.Remove(number);
        direct.NoteHolders(result.Candidates);
        operation.Done(result);
    }
}
