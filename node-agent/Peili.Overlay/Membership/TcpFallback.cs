using Peili.Overlay.Core;

namespace Peili.Overlay.Membership;

/// <summary>Decides which members get their datagrams through the <see cref="DatagramTunnel"/>.</summary>
internal sealed class TcpFallback(Choice choice, MemberView view, PingSender pings, DatagramTunnel tunnel)
{
    /// <summary>Each costs a connection in both directions. Further members without UDP stay cut off, and the status warns of it.</summary>
    public const int MaxMembers = OverlayMember.MaxTunnels;

    /// <summary>A firewall rarely blocks or frees one member only. With this many pings for each, a few rounds find all.</summary>
    private const int FollowUpProbes = 3;

    private bool mayHaveBlocked;

    /// <summary>Starts a probe of a member, unless one is under way.</summary>
    public Action<int>? Probe { get; set; }

    /// <summary>
    /// A member has answered two probes over TCP only. An agent with another key will not answer this ping. It is sent
    /// beyond the limit too, to tell these apart from the members that only lack a tunnel.
    /// </summary>
    public void NoteUdpBlocked(int member)
    {
        view[member].Flags |= MemberFlags.UdpBlocked;
        mayHaveBlocked = true;
        if (!view[member].IsCutOff)
        {
            return;
        }

        if (CountTunneled() >= MaxMembers)
        {
            view[member].Flags |= MemberFlags.BeyondTunnelLimit;
        }

        tunnel.Force(member, () => pings.Send(member));
    }

    /// <summary>A member has acknowledged a ping. Outside the tunnel that proves UDP in both directions, however late it comes.</summary>
    public void NoteAck(int member)
    {
        if (tunnel.IsDelivering)
        {
            return;
        }

        var wasBlocked = view[member].Flags.HasFlag(MemberFlags.UdpBlocked);
        view[member].Flags &= ~MemberFlags.UdpTrouble;
        for (var count = 0; wasBlocked && count < FollowUpProbes; count++)
        {
            Recheck();
        }
    }

    /// <summary>Pings one blocked member over UDP. Probes alone would need minutes to find all in a large cluster.</summary>
    public void Recheck()
    {
        var member = mayHaveBlocked ? view.Choose(choice, view.Self, default(NotReachedByUdp)) : -1;
        mayHaveBlocked = member >= 0;
        if (member >= 0)
        {
            pings.Send(member);
        }
    }

    /// <summary>A member has replied to a call of the tunnel, but with no datagram that this one can read.</summary>
    public void NoteEmptyReply(int member)
    {
        if (view[member].IsCutOff)
        {
            view[member].Flags |= MemberFlags.Unreadable;
        }
    }

    /// <summary>A member has answered through the tunnel.</summary>
    public void NoteReply(int member)
    {
        if (!view[member].IsCutOff)
        {
            return;
        }

        view[member].Flags &= ~(MemberFlags.Unreadable | MemberFlags.BeyondTunnelLimit);
        if (CountTunneled() >= MaxMembers)
        {
            view[member].Flags |= MemberFlags.BeyondTunnelLimit;
            return;
        }

        view[member].Flags |= MemberFlags.Tunneled;
        for (var count = 0; count < FollowUpProbes; count++)
        {
            if (view.Choose(choice, view.Self, default(ReachedByUdp)) is >= 0 and var other)
            {
                Probe?.Invoke(other);
            }
        }
    }

    /// <summary>A member uses the tunnel, so this one probably needs it too.</summary>
    public void NoteRequest(int member)
    {
        if (member != view.Self && view[member].IsLive && !view[member].Flags.HasFlag(MemberFlags.Tunneled))
        {
            Probe?.Invoke(member);
        }
    }

    private int CountTunneled()
    {
        var count = 0;
        for (var member = 0; member < view.End; member++)
        {
            if (view[member].IsLive && view[member].Flags.HasFlag(MemberFlags.Tunneled))
            {
                count++;
            }
        }

        return count;
    }

    private readonly struct NotReachedByUdp : IMemberFilter
    {
        public bool Takes(in MemberEntry entry) => entry.IsLive && entry.Flags.HasFlag(MemberFlags.UdpBlocked);
    }

    private readonly struct ReachedByUdp : IMemberFilter
    {
        public bool Takes(in MemberEntry entry) => entry.IsLive && !entry.Flags.HasFlag(MemberFlags.UdpBlocked);
    }
}
