using Peili.Overlay.Core;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Membership;

/// <summary>
/// Failure detection: SWIM, 4.1 to 4.3, with Lifeguard's local health (IV.A), confirmations (IV.B) and buddy system (IV.C), and a last word.
/// </summary>
internal sealed class FailureDetector(
    TimerQueue timers,
    Choice choice,
    MemberView view,
    MemberTable members,
    Dissemination dissemination,
    PingSender pings,
    TcpProbe tcp,
    TcpFallback fallback,
    LocalHealth health,
    Messenger messenger,
    OverlayCounters counters)
{
    private const int Helpers = 3;
    private const int RingObservers = 3;
    private const int MaximumHelped = 256;
    private const int WantedConfirmations = 3;

    /// <summary>So many members probe a suspect at once: soon there are confirmations, or a refutation.</summary>
    private const int SecondOpinions = 8;

    /// <summary>The members that try a dead one over TCP in each round, on average. A new node may have got its address.</summary>
    private const int TcpRetries = 2;

    private readonly Dictionary<uint, Probe> probes = [];
    private readonly Dictionary<uint, (int Requester, ulong Session, uint Number)> helped = [];
    private uint probeTurn;

    /// <summary>True once any ping was answered, over UDP or through the tunnel.</summary>
    public bool HasReceivedAck { get; private set; }

    /// <summary>Called with a member that has answered a probe itself.</summary>
    public Action<int>? AnsweredDirectly { get; set; }

    /// <summary>Whether a probe is under way.</summary>
    public bool IsWaitingFor(uint number) => probes.ContainsKey(number);

    /// <summary>The probed member has answered, if not as it was asked to.</summary>
    public void EndProbe(uint number) => probes.Remove(number);

    /// <summary>This member itself did not run for a while: nothing that it did not hear meanwhile proves anything.</summary>
    public void HandleStall(long stalled)
    {
        health.Worsen();
        tcp.HandleStall(stalled);
        foreach (var suspicion in view.Suspicions.Values)
        {
            suspicion.Stalled += stalled;
            suspicion.LastWordDue += suspicion.LastWordDue == 0 ? 0 : stalled;
        }

        probes.Clear();
        helped.Clear();
        members.ForgetClaims();
    }

    public void ProbeSomebody()
    {
        // Chance alone leaves a member unprobed for 4 s once in 3,000 times; its three predecessors on a ring of names see to it within
        // 2 s (Rapid's observers, ATC 2018). Every fourth probe goes anywhere, since neighbours may die together.
        var turn = (int)(++probeTurn % (RingObservers + 1));
        var target = turn == 0 ? view.Choose(choice, view.Self, default(LiveMembers)) : view.FindSuccessor(view.Self, turn);
        if (target >= 0)
        {
            StartProbe(target);
        }

        timers.Add(timers.Now + health.Scale(Timing.ProbePeriod), TimerKind.ProbeRound);
    }

    public void StartProbe(int target)
    {
        var number = pings.Send(target);
        probes[number] = new Probe(target, view[target].Session, timers.Now);
        timers.Add(timers.Now + StageTimeout(target, Timing.ProbeDirect, 1), TimerKind.Probe, number);
    }

    public void ProbeOnce(int member)
    {
        if (!probes.Values.Any(probe => probe.Member == member))
        {
            StartProbe(member);
        }
    }

    public void ProbeAgain(int member)
    {
        if (view[member].IsLive && view[member].Flags.HasFlag(MemberFlags.DirectProbeFailed))
        {
            StartProbe(member);
        }
    }

    public void AdvanceProbe(uint number)
    {
        if (!probes.TryGetValue(number, out var probe))
        {
            return;
        }

        if (view[probe.Member].Session != probe.Session || !view[probe.Member].IsLive)
        {
            probes.Remove(number);
            return;
        }

        switch (probe.Stage)
        {
            case ProbeStage.Direct:
                probe.Stage = ProbeStage.Indirect;
                AskHelpers(number, probe);
                timers.Add(timers.Now + StageTimeout(probe.Member, Timing.ProbeIndirect, 2), TimerKind.Probe, number);
                break;
            case ProbeStage.Indirect:
                probe.Stage = ProbeStage.Tcp;
                var timeout = StageTimeout(probe.Member, Timing.ProbeTcp, 3);

                // The call outlasts the verdict, so that a slow handshake completes and the next probe finds a connection.
                tcp.Reach(probe.Member, TimeSpan.FromTicks(timeout) + tcp.CheckTimeout, reached => EndTcpProbe(number, reached));
                timers.Add(timers.Now + timeout, TimerKind.Probe, number);
                break;
            case ProbeStage.Tcp:
                probes.Remove(number);
                health.Worsen(1 + probe.SilentHelpers);
                Suspect(probe.Member, view[probe.Member].Incarnation, (uint)view.SelfRecord.Session);
                break;
        }
    }

    /// <summary>Returns the duration of a probe's stage, in ticks. It ignores the variation, which one stall would inflate.</summary>
    private long StageTimeout(int member, TimeSpan minimum, int roundTrips) =>
        Math.Max(health.Scale(minimum), view.RoundTripOf(member).Smoothed.Ticks * roundTrips * 3 / 2);

    private void AskHelpers(uint number, Probe probe)
    {
        var request = new Datagram { PingRequest = new PingRequest { Number = number, Target = probe.Session } };
        Span<int> asked = stackalloc int[Helpers];
        for (var helper = 0; helper < Helpers; helper++)
        {
            asked[helper] = view.Choose(choice, view.Self, default(LiveMembers));
            if (asked[helper] >= 0 && asked[helper] != probe.Member && !asked[..helper].Contains(asked[helper]))
            {
                probe.SilentHelpers++;
                messenger.Send(asked[helper], request);
            }
        }
    }

    public void HandlePing(int sender, Ping ping, bool selfIsDoubted)
    {
        var reply = new Datagram { Ack = new Ack { Number = ping.Number, ViewHash = view.Hash } };
        dissemination.AddNews(reply, selfIsDoubted ? view.Self : -1);
        messenger.Send(sender, reply);
    }

    public void HandleAck(int sender, Ack ack)
    {
        HasReceivedAck = true;
        members.ForgetClaim(sender);
        fallback.NoteAck(sender);
        if (helped.Remove(ack.Number, out var help))
        {
            if (view[help.Requester].Session == help.Session)
            {
                messenger.Send(help.Requester, new Datagram { Ack = new Ack { Number = help.Number } });
            }

            return;
        }

        if (!probes.Remove(ack.Number, out var probe))
        {
            return;
        }

        health.Improve();
        if (sender == probe.Member)
        {
            view.AddRoundTrip(sender, timers.Now - probe.SentAt);
            AnsweredDirectly?.Invoke(sender);
            return;
        }

        NoteIndirectAnswer(probe);
    }

    /// <summary>It lives, but only others hear it. Once is a lost packet; twice in a row asks TCP whether UDP is blocked between us.</summary>
    private void NoteIndirectAnswer(Probe probe)
    {
        ref var target = ref view[probe.Member];
        if (target.Session != probe.Session || target.Flags.HasFlag(MemberFlags.Tunneled))
        {
            return;
        }

        if (!target.Flags.HasFlag(MemberFlags.DirectProbeFailed))
        {
            target.Flags |= MemberFlags.DirectProbeFailed;
            timers.Add(timers.Now + Timing.ProbeAgain.Ticks, TimerKind.ProbeAgain, (uint)probe.Member);
            return;
        }

        tcp.Check(probe.Member, reached =>
        {
            if (reached && view[probe.Member].Flags.HasFlag(MemberFlags.DirectProbeFailed))
            {
                fallback.NoteUdpBlocked(probe.Member);
            }
        });
    }

    public void HandlePingRequest(int sender, PingRequest request)
    {
        var target = view.FindSession(request.Target);
        if (target < 0 || target == view.Self || helped.Count >= MaximumHelped)
        {
            return;
        }

        var number = pings.Send(target);
        helped[number] = (sender, view[sender].Session, request.Number);
        timers.Add(timers.Now + (StageTimeout(target, Timing.ProbeIndirect, 2) * 8 / 10), TimerKind.HelpProbe, number);
    }

    public void EndHelp(uint number)
    {
        if (helped.Remove(number, out var help) && view[help.Requester].Session == help.Session)
        {
            messenger.Send(help.Requester, new Datagram { Nack = new Nack { Number = help.Number } });
        }
    }

    public void HandleNack(Nack nack)
    {
        if (probes.TryGetValue(nack.Number, out var probe))
        {
            probe.SilentHelpers = Math.Max(0, probe.SilentHelpers - 1);
        }
    }

    /// <summary>A member that was only slow has acknowledged the ping by now, or does so next. So a tunnel needs a second probe.</summary>
    private void EndTcpProbe(uint number, bool reached)
    {
        if (!reached || !probes.Remove(number, out var probe))
        {
            return;
        }

        health.Improve();
        if (view[probe.Member].Flags.HasFlag(MemberFlags.DirectProbeFailed))
        {
            fallback.NoteUdpBlocked(probe.Member);
            return;
        }

        view[probe.Member].Flags |= MemberFlags.DirectProbeFailed;
        StartProbe(probe.Member);
    }

    public void Suspect(int member, uint incarnation, uint reporter)
    {
        ref var entry = ref view[member];
        if (incarnation < entry.Incarnation || !entry.IsLive)
        {
            return;
        }

        if (entry.State == MemberState.Alive)
        {
            Begin(member, incarnation, reporter);
        }
        else if (view.Suspicions.TryGetValue(member, out var suspicion) && suspicion.TryConfirm(reporter))
        {
            dissemination.PublishConfirmation(member);
            timers.Add(suspicion.Deadline, TimerKind.Suspicion, (uint)member);
        }
    }

    private void Begin(int member, uint incarnation, uint reporter)
    {
        counters.Suspicions++;
        var shortest = TimeSpan.FromTicks((long)(Timing.ShortestSuspicion.Ticks * Math.Max(1, Math.Log10(view.LiveCount) / 3)));
        var wanted = Math.Min(WantedConfirmations, view.LiveCount - 3);
        var suspicion = new Suspicion(member, timers.Now, wanted, shortest, shortest * Timing.LongestSuspicionFactor);
        suspicion.TryConfirm(reporter);
        view.Suspicions[member] = suspicion;
        members.Change(member, incarnation, MemberState.Suspect, view[member].Status, withRecord: false);
        timers.Add(suspicion.Deadline, TimerKind.Suspicion, (uint)member);
        if (reporter != (uint)view.SelfRecord.Session && choice.Below(view.LiveCount) < SecondOpinions)
        {
            StartProbe(member);
        }
    }

    public void ReviewSuspicion(int member)
    {
        if (!view.Suspicions.TryGetValue(member, out var suspicion))
        {
            return;
        }

        var due = suspicion.LastWordDue == 0 ? suspicion.Deadline : suspicion.LastWordDue;
        if (timers.Now < due)
        {
            timers.Add(due, TimerKind.Suspicion, (uint)member);
            return;
        }

        if (suspicion.LastWordDue == 0)
        {
            // Its refutation may have missed us, out of thousands of suspicions times thousands of members.
            suspicion.LastWordDue = timers.Now + view.TimeoutOf(member, Timing.LastWord);
            timers.Add(suspicion.LastWordDue, TimerKind.Suspicion, (uint)member);
            pings.Send(member);
            return;
        }

        members.MarkDead(member, view[member].Incarnation);
    }

    /// <summary>A partition heals because somebody tries the other side. A firewall may have opened only TCP.</summary>
    public void TryDead()
    {
        var dead = view.Choose(choice, view.Self, default(DeadMembers));
        if (dead >= 0)
        {
            pings.Send(dead);
            if (choice.Below(view.LiveCount) < TcpRetries * (view.Count - view.LiveCount))
            {
                tcp.Check(dead);
            }
        }
    }
}
