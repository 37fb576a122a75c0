using Peili.Overlay.Core;
using Peili.Overlay.Directory;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Membership;

/// <summary>Joins a cluster through seeds and the last known peers, and keeps looking for seeds that it does not know.</summary>
internal sealed class Joiner(
    OverlayOptions options,
    TimerQueue timers,
    Choice choice,
    MemberView view,
    LocalMember local,
    PushPull pushPull,
    FailureDetector detector,
    SlotTransfer transfer,
    PlacementChanges changes,
    Dissemination dissemination,
    Messenger messenger,
    SharedMemory memory)
{
    private const int SeedsAtOnce = 3;

    private TimeSpan retry = Timing.JoinFirstRetry;
    private int underWay;

    /// <summary>The next attempt, in ticks. Any other timer was set before <see cref="Rejoin"/>.</summary>
    private long nextAt;

    /// <summary>Others may be known from their datagrams before one has answered a pull; until then this member has not joined.</summary>
    private bool IsSeeking => view.IsAlone || !local.HasJoined;

    /// <summary>Called to resolve the seeds; the caller continues with <see cref="JoinThrough"/>, on whatever thread.</summary>
    public Action? ResolveSeeds { get; set; }

    /// <summary>True while the seeds' names are resolved for the first time. Until then this member cannot know that it is alone.</summary>
    public bool AwaitsNames { get; set; }

    public bool IsPulling => underWay > 0;

    public bool HasReachedPeer => detector.HasReceivedAck;

    public void Join()
    {
        if (local.SupersededBy is null)
        {
            ResolveSeeds?.Invoke();
        }
    }

    /// <summary>Joins if a timer is that of the latest attempt.</summary>
    public void Retry(long due)
    {
        if (due == nextAt)
        {
            Join();
        }
    }

    /// <summary>Joins anew after a change of address. Meanwhile this member may have taken all others for dead.</summary>
    public void Rejoin()
    {
        local.HasJoined = false;
        retry = Timing.JoinFirstRetry;
        Join();
    }

    /// <summary>Pulls the view from some of these addresses, chosen at random: joiners must not all use the same one.</summary>
    public void JoinThrough(IReadOnlyList<PeerAddress> seeds)
    {
        if (!local.IsActive)
        {
            return;
        }

        var candidates = new HashSet<PeerAddress>(seeds);
        if (IsSeeking)
        {
            candidates.UnionWith(options.KnownPeers);
            candidates.UnionWith(LiveAddresses());
        }
        else
        {
            candidates.ExceptWith(LiveAddresses());
        }

        candidates.Remove(view.SelfRecord.Address);
        var chosen = candidates.ToArray();
        for (var count = 0; count < Math.Min(IsSeeking ? SeedsAtOnce : 1, chosen.Length); count++)
        {
            var at = count + choice.Below(chosen.Length - count);
            (chosen[count], chosen[at]) = (chosen[at], chosen[count]);
            underWay++;
            Pull(chosen[count], SeedsAtOnce);
        }

        if (underWay == 0)
        {
            StayAlone();
        }

        retry = IsSeeking ? retry : Timing.SeedCheck;
        nextAt = timers.Now + (retry.Ticks / 2) + choice.Below(retry);
        timers.Add(nextAt, TimerKind.Join);
        retry = retry * 2 < Timing.JoinLongestRetry ? retry * 2 : Timing.JoinLongestRetry;
    }

    private IEnumerable<PeerAddress> LiveAddresses()
    {
        for (var member = 0; member < view.End; member++)
        {
            if (view[member].IsLive)
            {
                yield return view[member].Record.Address;
            }
        }
    }

    /// <summary>Pulls first and pushes later: what the cluster knows of the last start decides the status of this one.</summary>
    private void Pull(PeerAddress seed, int attemptsLeft) =>
        messenger.Call(seed, new BulkRequest { Sync = new SyncRequest() }, Timing.SyncTimeout, reply =>
        {
            if (reply?.Sync is not { } answer)
            {
                End(null, seed);
            }
            else if (!answer.Busy)
            {
                End(answer, seed);
            }
            else if (attemptsLeft > 0 && ChooseInstead(answer) is { } other)
            {
                Pull(other, attemptsLeft - 1);
            }
            else
            {
                End(null, seed);
            }
        });

    private PeerAddress? ChooseInstead(SyncReply busy)
    {
        if (busy.Instead.Count == 0 || !memory.TryRead(busy.Instead[choice.Below(busy.Instead.Count)], out var record))
        {
            return null;
        }

        return record!.Address;
    }

    private void End(SyncReply? answer, PeerAddress seed)
    {
        underWay--;
        if (answer is null)
        {
            if (underWay == 0 && !local.HasJoined)
            {
                StayAlone();
            }

            return;
        }

        NoteFormerStart(answer);
        pushPull.Merge(answer, -1);
        changes.Apply();

        // Also if the others are no trackers yet: what this member concluded while it was alone no longer holds.
        if (!local.HasJoined && (!view.IsAlone || view[view.Self].Status == MemberStatus.Warming))
        {
            transfer.CoolDown();
        }

        local.HasJoined = true;
        retry = Timing.JoinFirstRetry;
        dissemination.AddRow(memory.News, view.Self, withRecord: true, asSuspicion: false);
        var introduction = new BulkRequest { Fetch = new FetchRequest { News = memory.News.Finish() } };
        messenger.Call(seed, introduction, Timing.SyncTimeout, _ => ProbeFirstPeer(seed));
        dissemination.Publish(view.Self, withRecord: true);
    }

    /// <summary>Finds out whether datagrams get through, without waiting for the next round of probes.</summary>
    private void ProbeFirstPeer(PeerAddress seed)
    {
        if (HasReachedPeer || !local.IsActive)
        {
            return;
        }

        for (var member = 0; member < view.End; member++)
        {
            if (member != view.Self && view[member].IsLive && view[member].Record.Address == seed)
            {
                detector.ProbeOnce(member);
            }
        }
    }

    /// <summary>After a restart that the cluster has not noticed this member keeps its slots: no tracker changes for a short restart.</summary>
    private void NoteFormerStart(SyncReply answer)
    {
        for (var row = 0; row < answer.Session.Count && row < answer.RowRecord.Count && row < answer.State.Length; row++)
        {
            if (!memory.TryRead(answer.RowRecord[row], out var record) || record!.NameHash != view.SelfRecord.NameHash)
            {
                continue;
            }

            local.IsKnownFromBefore |= record.Session != view.SelfRecord.Session;
            var (state, status) = ((MemberState)(answer.State[row] & 15), (MemberStatus)(answer.State[row] >> 4));
            if (!local.HasJoined && record.Session != view.SelfRecord.Session && state is MemberState.Alive or MemberState.Suspect
                && status is MemberStatus.Ready or MemberStatus.Returning)
            {
                view.Set(view.Self, view[view.Self].Incarnation, MemberState.Alive, MemberStatus.Returning, timers.Now);
            }
        }
    }

    /// <summary>Nobody answers: what this node has is all there is, and it is ready.</summary>
    private void StayAlone()
    {
        if (!local.HasJoined && view.IsAlone && !AwaitsNames)
        {
            local.SetStatus(MemberStatus.Ready);
            transfer.WarmUpAll(isAlone: true);
        }
    }
}
