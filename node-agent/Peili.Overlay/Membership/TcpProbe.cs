using Peili.Overlay.Core;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Membership;

/// <summary>Asks members over TCP whether they are there.</summary>
internal sealed class TcpProbe(MemberView view, MemberTable members, Messenger messenger)
{
    /// <summary>Called with a member and the hash of its view. Without UDP, this is how missed updates are noticed.</summary>
    public Action<int, uint>? ViewReported { get; set; }

    /// <summary>Called after each probe with the member, and whether it was reached.</summary>
    public Action<int, bool>? Ended { get; set; }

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
}
