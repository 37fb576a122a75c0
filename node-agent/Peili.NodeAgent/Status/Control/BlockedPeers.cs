using Peili.AgentApi;
using Peili.Overlay;

namespace Peili.NodeAgent.Status.Control;

/// <summary>Tells apart the two reasons why no datagram reaches a live member: it cannot use a tunnel, or none is left.</summary>
internal static class BlockedPeers
{
    /// <summary>Returns the members that a free tunnel would not help.</summary>
    public static IEnumerable<OverlayMember> FindFaulty(IEnumerable<OverlayMember> members) =>
        members.Where(member => member is { IsLive: true, IsCutOff: true } && !LacksOnlyTunnel(member));

    /// <summary>Returns null unless a member is cut off only by the limit on tunnels.</summary>
    public static TunnelLimit? FindLimit(IReadOnlyList<OverlayMember> members)
    {
        var beyond = members.Count(LacksOnlyTunnel);
        var peers = members.Count(member => member.IsLive) - 1;
        return beyond == 0 ? null : new TunnelLimit { MaxPeers = OverlayMember.MaxTunnels, CutsOffMost = 2 * beyond > peers };
    }

    private static bool LacksOnlyTunnel(OverlayMember member) => member is { IsLive: true, IsBeyondTunnelLimit: true };
}
