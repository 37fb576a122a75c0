using Peili.Overlay.Core;

namespace Peili.Overlay.Membership;

/// <summary>Decides which members get their datagrams through the <see cref="DatagramTunnel"/>.</summary>
internal sealed class TcpFallback(Choice choice, MemberView view, PingSender pings, DatagramTunnel tunnel)
{
    /// <summary>Each costs a connection in both directions. Further members without UDP stay cut off, and the status names them.</summary>
    public const int MaxMembers = 128;

    /// <summary>A firewall rarely blocks one member only. With this many probes for each that is found, a few rounds find all.</summary>
    private const int FollowUpProbes = 3;

    /// <summary>Starts a probe of a member, unless one is under way.</summary>
    public Action<int>? Probe { get; set; }

    /// <summary>A member has answered a probe over TCP only. An old agent, or one with another key, will not answer this ping.</summary>
    public void NoteUdpBlocked(int member)
    {
        view[member].Flags |= MemberFlags.UdpBlocked;
        if (!view[member].Flags.HasFlag(MemberFlags.Tunneled) && CountTunneled() < MaxMembers)
        {
            tunnel.Force(member, () => pings.Send(member));
        }
    }

    /// <summary>A member has answered through the tunnel.</summary>
    public void NoteReply(int member)
    {
        if (!view[member].IsCutOff || CountTunneled() >= MaxMembers)
        {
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

    private readonly struct ReachedByUdp : IMemberFilter
    {
        public bool Takes(in MemberEntry entry) => entry.IsLive && !entry.Flags.HasFlag(MemberFlags.UdpBlocked);
    }
}
