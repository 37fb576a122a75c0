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

    /// <summary>A probe that gives up on its handshake leaves the member avoided, and the next handshake makes all others slower.</summary>
    [Fact]
    public void A_starved_member_waits_for_the_slow_handshakes_of_those_that_it_avoids()
    {
        using var simulation = FactFromSimulation.Settled(4);
        var asker = simulation.Nodes[0].Node!;
        simulation.Network.HandshakeTime = TimeSpan.FromSeconds(8);
        StarveFirstNode(simulation, seconds: 10);

        simulation.Nodes.Skip(1).ToList().ForEach(node => asker.ReportFailure(node.Name));
        StarveFirstNode(simulation, seconds: 36);

        asker.GetAvoided().ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 7)]
    public void Only_a_starved_member_rechecks_its_failed_peers_one_after_the_other(bool isStarved, int expectedProbes)
    {
        using var simulation = FactFromSimulation.Settled(8);
        StarveFirstNode(simulation, seconds: isStarved ? 10 : 0);
        var probes = 0;
        simulation.Network.IsTcpCut = (_, _) =>
        {
            probes++;
            return true;
        };

        simulation.Nodes.Skip(1).ToList().ForEach(node => simulation.Nodes[0].Node!.ReportFailure(node.Name));

        probes.ShouldBe(expectedProbes);
    }

    /// <summary>Lets it run only for a moment in every two seconds.</summary>
    private static void StarveFirstNode(Simulation.Simulation simulation, int seconds)
    {
        for (var second = 0; second < seconds; second += 2)
        {
            simulation.Nodes[0].Stall(TimeSpan.FromSeconds(1.99));
            simulation.RunFor(TimeSpan.FromSeconds(2));
        }
    }

    private static int CountBlocked(Simulation.Simulation simulation) =>
        simulation.Nodes.Where(node => !node.IsStalled).Sum(node => node.Node!.GetMembers().Count(member => member.UdpBlocked));
}
