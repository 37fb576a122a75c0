using Google.Protobuf;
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
    ColdSlots cold,
    PlacementChanges changes,
    Dissemination dissemination,
    Messenger messenger,
    SharedMemory memory)
{
    private const int SeedsPerAttempt = 3;

    /// <summary>The addresses of this attempt that have not been asked yet.</summary>
    private readonly List<PeerAddress> untried = [];
    private readonly HashSet<PeerAddress> underWay = [];
    private TimeSpan retry = Timing.JoinFirstRetry;

    /// <summary>When the next seed is asked, in ticks. Any other timer is outdated.</summary>
    private long nextAt;

    /// <summary>Others may be known from their datagrams before one has answered a pull; until then this member has not joined.</summary>
    private bool IsSeeking => view.IsAlone || !local.HasJoined;

    /// <summary>Called to resolve the seeds; the caller continues with <see cref="JoinThrough"/>, on whatever thread.</summary>
    public Action? ResolveSeeds { get; set; }

    /// <summary>True while the seeds' names are resolved for the first time. Until then this member cannot know that it is alone.</summary>
    public bool AwaitsNames { get; set; }

    public bool IsPulling => underWay.Count > 0;

    public bool HasReachedPeer => detector.HasReceivedAck;

    public void Join()
    {
        if (local.SupersededBy is null)
        {
            ResolveSeeds?.Invoke();
        }
    }

    /// <summary>Asks the next seed, or begins the next attempt, if a timer is the latest one.</summary>
    public void Retry(long due)
    {
        if (due != nextAt)
        {
            return;
        }

        if (untried.Count > 0)
        {
            AskNext();
        }
        else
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

    /// <summary>Begins an attempt: pulls the view from some of these addresses, one after the other.</summary>
    public void JoinThrough(IReadOnlyList<PeerAddress> seeds)
    {
        if (!local.IsActive)
        {
            return;
        }

        // Members that have found this one may be an island, so the addresses that none of them has are asked too.
        var live = LiveAddresses().ToArray();
        var unknown = seeds.Concat(IsSeeking ? options.KnownPeers : []).Except(live);
        untried.Clear();
        untried.AddRange(Draw(live, IsSeeking ? 1 : 0));
        untried.AddRange(Draw(unknown, IsSeeking ? SeedsPerAttempt : 1));
        AskNext();
        StayAlone();
    }

    /// <summary>Chooses at random: joiners must not all use the same address.</summary>
    private IEnumerable<PeerAddress> Draw(IEnumerable<PeerAddress> addresses, int count) =>
        addresses.Except([view.SelfRecord.Address, .. underWay]).OrderBy(_ => choice.Below(int.MaxValue)).Take(count);

    /// <summary>Asks one address, for each costs a handshake, and schedules the next one or the next attempt.</summary>
    private void AskNext()
    {
        if (untried is [var seed, ..])
        {
            untried.RemoveAt(0);
            Pull(seed, SeedsPerAttempt);
        }

        if (untried.Count > 0)
        {
            nextAt = timers.Now + Timing.JoinNextSeed.Ticks;
        }
        else
        {
            var pause = Math.Min(retry.Ticks, (IsSeeking ? Timing.JoinLongestRetry : Timing.SeedCheck).Ticks);
            nextAt = timers.Now + (pause / 2) + choice.Below(TimeSpan.FromTicks(pause));
            retry = TimeSpan.FromTicks(2 * pause);
        }

        timers.Add(nextAt, TimerKind.Join);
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

    /// <summary>Pulls first and pushes later: the cluster may know an earlier start under a higher epoch.</summary>
    private void Pull(PeerAddress seed, int redirectsLeft)
    {
        underWay.Add(seed);
        messenger.Call(seed, new BulkRequest { Sync = new SyncRequest() }, Timing.JoinAnswer, reply =>
        {
            underWay.Remove(seed);
            if (reply?.Sync is { Busy: true } busy && redirectsLeft > 0 && ChooseInstead(busy) is { } other)
            {
                Pull(other, redirectsLeft - 1);
                return;
            }

            if (reply?.Sync is { Busy: false } answer)
            {
                Enter(answer, seed);
            }

            if (untried.Count > 0)
            {
                AskNext();
            }

            StayAlone();
        });
    }

    private PeerAddress? ChooseInstead(SyncReply busy)
    {
        if (busy.Instead.Count == 0 || !memory.TryRead(busy.Instead[choice.Below(busy.Instead.Count)], out var record))
        {
            return null;
        }

        return record!.Address;
    }

    private void Enter(SyncReply answer, PeerAddress seed)
    {
        local.IsKnownFromBefore |= answer.RowRecord.Any(IsOfFormerStart);
        pushPull.Merge(answer, -1);
        changes.Apply();

        // Also if the others are no trackers yet: what this member concluded while it was alone no longer holds.
        if (!local.HasJoined && (!view.IsAlone || view[view.Self].Status == MemberStatus.Warming))
        {
            cold.CoolDown();
        }

        // Owners announce only to trackers, so this member becomes one at once.
        local.SetStatus(MemberStatus.Ready);
        local.HasJoined = true;
        untried.RemoveAll(LiveAddresses().Contains);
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

    private bool IsOfFormerStart(ByteString encoded) => memory.TryRead(encoded, out var record)
        && record!.NameHash == view.SelfRecord.NameHash && record.Session != view.SelfRecord.Session;

    /// <summary>Nobody answers: what this node has is all there is, and it is ready.</summary>
    private void StayAlone()
    {
        var awaitsAnswer = IsPulling && timers.Now < Timing.JoinAlone.Ticks;
        if (!local.HasJoined && view.IsAlone && !AwaitsNames && !awaitsAnswer)
        {
            local.SetStatus(MemberStatus.Ready);
            cold.WarmUpAll(isAlone: true);
        }
    }
}
