using System.Runtime.InteropServices;
using Peili.Overlay.Security;

namespace Peili.Overlay.Membership;

/// <summary>One row of the view, 96 bytes: 5,000 members are 480 kB.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct MemberEntry
{
    public MemberRecord Record;
    public ulong NameHash;
    public ulong Session;

    /// <summary>Raised by the member itself alone, to refute a suspicion or to tell a new status (SWIM, 4.2).</summary>
    public uint Incarnation;
    public MemberState State;
    public MemberStatus Status;
    public MemberFlags Flags;

    /// <summary>When the state or the session last changed, in ticks of the member's clock.</summary>
    public long ChangedAt;

    /// <summary>
    /// When the member last renewed the records that this one tracks for it, in ticks; 0 while it has not done so since it was dead to this one, for it may have
    /// withdrawn some meanwhile.
    /// </summary>
    public long RenewedAt;

    /// <summary>When it last joined, restarted or returned from the dead, in ticks.</summary>
    public long ArrivedAt;

    /// <summary>Measured by probes and lookups.</summary>
    public RoundTripTime RoundTrip;

    public ReplayWindow Replay;

    public readonly bool IsLive => Record is not null && State is MemberState.Alive or MemberState.Suspect;

    /// <summary>True if no datagram reaches it, neither over UDP nor through the tunnel.</summary>
    public readonly bool IsCutOff => (Flags & (MemberFlags.UdpBlocked | MemberFlags.Tunneled)) == MemberFlags.UdpBlocked;

    /// <summary>True if the limit on tunnels is the only known reason why it is cut off.</summary>
    public readonly bool IsBeyondTunnelLimit =>
        IsCutOff && (Flags & (MemberFlags.BeyondTunnelLimit | MemberFlags.Unreadable)) == MemberFlags.BeyondTunnelLimit;

    public readonly bool IsPlaced => IsLive && Status is MemberStatus.Ready or MemberStatus.Returning;

    /// <summary>What two views must agree on. Suspicion is passing and the gone are forgotten at different times, so neither counts.</summary>
    public readonly ulong Fingerprint =>
        IsLive ? Core.Mix.Of(Session ^ Core.Mix.Of(((ulong)Incarnation << 8) | (ulong)Status)) : 0;
}
