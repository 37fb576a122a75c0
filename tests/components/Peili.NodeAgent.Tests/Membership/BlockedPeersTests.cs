using Peili.NodeAgent.Status.Control;
using Peili.Overlay;

namespace Peili.NodeAgent.Tests.Membership;

public sealed class BlockedPeersTests
{
    private static readonly OverlayMember s_tunneled =
        new("tunneled", default, "a", "0.9.0", 1, 1, MemberState.Alive, MemberStatus.Ready, UdpBlocked: true, Avoided: false);

    private static readonly OverlayMember s_beyond = s_tunneled with { Name = "beyond", IsCutOff = true, IsBeyondTunnelLimit = true };

    [Fact]
    public void Another_key_is_a_fault_also_beyond_the_limit()
    {
        OverlayMember[] members =
        [
            s_tunneled, s_beyond,
            s_beyond with { Name = "other key", IsBeyondTunnelLimit = false },
            s_beyond with { Name = "dead", IsBeyondTunnelLimit = false, State = MemberState.Dead },
        ];

        BlockedPeers.FindFaulty(members).Select(member => member.Name).ShouldBe(["other key"]);
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(128, false)]
    [InlineData(129, true)]
    public void The_limit_is_reported_with_whether_it_cuts_off_most_peers(int beyond, bool? cutsOffMost)
    {
        var self = s_tunneled with { UdpBlocked = false };

        var limit = BlockedPeers.FindLimit([self, .. Enumerable.Repeat(s_tunneled, 128), .. Enumerable.Repeat(s_beyond, beyond)]);

        (limit?.CutsOffMost).ShouldBe(cutsOffMost);
    }
}
