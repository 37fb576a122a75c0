using Peili.Overlay.Core;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Membership;

/// <summary>Asks members over TCP whether they are there.</summary>
internal sealed class TcpProbe(TimerQueue timers, MemberView view, MemberTable members, Messenger messenger)
{
    /// <summary>The sessions whose check is queued or running, and the callers that wait for it.</summary>
    private readonly Dictionary<ulong, Action<bool>?> checks = [];

    private readonly Queue<ulong> queued = [];
    private long starvedUntil;

    /// <summary>Called with a member and the hash of its view. Without UDP, this is how missed updates are noticed.</summary>
    public Action<int, uint>? ViewReported { get; set; }

    /// <summary>Called after each probe with the member, and whether it was reached.</summary>
    public Action<int, bool>? Ended { get; set; }

    /// <summary>The bound of a probe that no verdict waits for.</summary>
    public TimeSpan CheckTimeout => IsStarved ? Timing.TcpCheckWhileStarved : Timing.TcpCheck;

    private bool IsStarved => timers.Now < starvedUntil;

    private bool HasRunningCheck => checks.Count > queued.Count;

    /// <summary>This member did not run for some ticks. A call has four steps, and each can meet such a stall.</summary>
    public void HandleStall(long stalled)
    {
        if (4 * stalled >= Timing.TcpCheck.Ticks)
        {
            starvedUntil = timers.Now + Timing.TcpCheckWhileStarved.Ticks;
        }
    }

    /// <summary>
    /// Probes a member without hurry. A probe that gives up loses its connection, so repeated probes would fill a machine that is short
    /// of CPU with handshakes of which none ends in time. Such a machine therefore checks one member after the other.
    /// </summary>
    public void Check(int member, Action<bool>? ended = null)
    {
        var session = view[member].Session;
        if (!checks.TryGetValue(session, out var callers))
        {
            queued.Enqueue(session);
        }

        checks[session] = callers + ended;
        StartChecks();
    }

    /// <summary>Asks a live member by its name; whoever is none is not reached.</summary>
    public void Reach(string name, TimeSpan timeout, Action<bool> ended)
    {
        var member = view.FindLive(name);
        if (member < 0 || member == view.Self)
        {
            ended(false);
            return;
        }

        Reach(member, timeout, ended);
    }

    /// <summary>Asks over TCP who is there; somebody else there means that the member is gone. A reply can refute a suspicion.</summary>
    public void Reach(int member, TimeSpan timeout, Action<bool> ended)
    {
        var session = view[member].Session;
        var probe = new ProbeRequest { Target = session, State = (uint)view[member].State, Incarnation = view[member].Incarnation };
        messenger.Call(view[member].Record.Address, new BulkRequest { Probe = probe }, timeout, reply =>
        {
            var isKnown = view[member].Record is not null && view[member].Session == session;
            if (isKnown && reply?.Probe is { } answer && answer.Session != session && view[member].IsLive)
            {
                members.MarkDead(member, view[member].Incarnation);
            }
            else if (isKnown && reply?.Probe is { Status: <= (uint)MemberStatus.Returning } alive && alive.Session == session)
            {
                members.ApplyAlive(member, alive.Incarnation, (MemberStatus)alive.Status, member);
                if (alive.ViewHash != 0)
                {
                    ViewReported?.Invoke(member, alive.ViewHash);
                }
            }

            var isReached = isKnown && reply?.Probe?.Session == session;
            if (isKnown)
            {
                Ended?.Invoke(member, isReached);
            }

            ended(isReached);
        });
    }

    private void StartChecks()
    {
        while (!(IsStarved && HasRunningCheck) && queued.TryDequeue(out var session))
        {
            var member = view.FindSession(session);
            if (member < 0)
            {
                EndCheck(session, isReached: false);
                continue;
            }

            Reach(member, CheckTimeout, isReached =>
            {
                EndCheck(session, isReached);
                StartChecks();
            });
        }
    }

    private void EndCheck(ulong session, bool isReached)
    {
        checks.Remove(session, out var callers);
        callers?.Invoke(isReached);
    }
}
