namespace Peili.Overlay.Membership;

/// <summary>What this node alone knows of a member; never gossiped.</summary>
[Flags]
internal enum MemberFlags : ushort
{
    None = 0,

    /// <summary>Its answers come over TCP or through others only: a firewall drops UDP between it and this node.</summary>
    UdpBlocked = 1,

    /// <summary>A request to it failed: not offered to this node until it answers a TCP probe.</summary>
    Avoided = 2,

    /// <summary>The last direct probe went unanswered although it lives; a second one in a row asks TCP.</summary>
    DirectProbeFailed = 4,

    /// <summary>It is in the queue of news.</summary>
    Queued = 8,

    /// <summary>A lookup waited for it in vain, and it has not responded since.</summary>
    Silent = 16,

    /// <summary>UDP is blocked, and it has answered a datagram over TCP. Its datagrams go that way.</summary>
    Tunneled = 32,

    /// <summary>UDP is blocked, and all tunnels were taken when it needed one.</summary>
    BeyondTunnelLimit = 64,

    /// <summary>It has taken a datagram over TCP, and has not answered it readably: its cluster key is another.</summary>
    Unreadable = 128,

    /// <summary>Everything that a direct answer over UDP disproves.</summary>
    UdpTrouble = DirectProbeFailed | UdpBlocked | Tunneled | BeyondTunnelLimit | Unreadable,
}
