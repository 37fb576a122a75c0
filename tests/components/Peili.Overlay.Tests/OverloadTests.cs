using Peili.Overlay.Simulation;

namespace Peili.Overlay.Tests;

/// <summary>Members that are short of CPU must not answer that with more work.</summary>
public sealed class OverloadTests
{
    /// <summary>Each stall outlasts the probes over UDP, so that TCP and the late datagram answer at the same time.</summary>
    [Fact]
    public void Short_stalls_are_not_taken_for_blocked_udp()
    {
        const int members = 20;
        using var simulation = FactFromSimulation.Settled(members);
        var blocked = 0;

        for (var round = 0; round < 100; round++)
        {
            simulation.Nodes[round % members].Stall(TimeSpan.FromMilliseconds(450));
            for (var step = 0; step < 100; step++)
            {
                simulation.RunFor(TimeSpan.FromMilliseconds(10));
                blocked += CountBlocked(simulation);
            }
        }

        blocked.ShouldBe(0);
    }

    [Fact]
    public void One_probe_whose_datagrams_are_lost_opens_no_tunnel()
    {
        using var simulation = FactFromSimulation.Settled(2);
        var hasTriedTcp = false;
        simulation.Network.IsUdpCut = (_, _) => !hasTriedTcp;
        simulation.Network.IsTcpCut = (_, _) =>
        {
            hasTriedTcp = true;
            return false;
        };

        simulation.RunUntil(() => CountBlocked(simulation) > 0, TimeSpan.FromSeconds(10)).ShouldBeNull();

        hasTriedTcp.ShouldBeTrue();
    }

    /// <summary>Every refutation is such news, and each comparison of views can cost a TLS handshake.</summary>
    [Fact]
    public void News_that_arrives_by_gossip_causes_no_comparison_of_views()
    {
        using var simulation = FactFromSimulation.Settled(140);
        simulation.RunFor(TimeSpan.FromSeconds(10));
        var before = simulation.Nodes.Sum(node => node.Node!.Counters.Syncs);

        foreach (var node in simulation.Nodes.Take(30))
        {
            node.Node!.TellOfChange();
            simulation.RunFor(TimeSpan.FromSeconds(1));
        }

        (simulation.Nodes.Sum(node => node.Node!.Counters.Syncs) - before).ShouldBeLessThan(30);
    }

    private static int CountBlocked(Simulation.Simulation simulation) =>
        simulation.Nodes.Where(node => !node.IsStalled).Sum(node => node.Node!.GetMembers().Count(member => member.UdpBlocked));
}
