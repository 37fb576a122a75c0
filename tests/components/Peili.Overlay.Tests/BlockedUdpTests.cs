using Peili.Overlay.Simulation;

namespace Peili.Overlay.Tests;

/// <summary>Membership where a firewall blocks UDP, on simulated clusters.</summary>
public sealed class BlockedUdpTests
{
    /// <summary>Rule: a TCP probe tells "UDP blocked" from "gone".</summary>
    [Fact]
    public void Two_members_between_which_udp_is_blocked_stay_alive_and_say_so()
    {
        using var simulation = FactFromSimulation.Settled(8);
        simulation.Network.IsUdpCut = static (from, to) => (from, to) is (1, 2) or (2, 1);
        var watch = new ViewWatch(simulation);
        simulation.RunUntil(
            () => simulation.Nodes[1].Sees(simulation.Nodes[2])!.UdpBlocked && simulation.Nodes[2].Sees(simulation.Nodes[1])!.UdpBlocked,
            TimeSpan.FromMinutes(2)).ShouldNotBeNull();
        simulation.Nodes[3].Sees(simulation.Nodes[2])!.UdpBlocked.ShouldBeFalse();
        watch.FalseDeaths.ShouldBe(0);
        simulation.Network.IsUdpCut = null;
        simulation.RunUntil(() => !simulation.Nodes[1].Sees(simulation.Nodes[2])!.UdpBlocked, TimeSpan.FromMinutes(2)).ShouldNotBeNull();
    }

    /// <summary>The same in a cluster of two, which has no helpers: TCP alone keeps them together.</summary>
    [Fact]
    public void Two_nodes_alone_with_udp_blocked_stay_together()
    {
        using var simulation = FactFromSimulation.Settled(2);
        simulation.Network.IsUdpCut = static (_, _) => true;
        simulation.RunFor(TimeSpan.FromMinutes(2));
        var seen = simulation.Nodes[0].Sees(simulation.Nodes[1])!;
        (seen.State, seen.UdpBlocked).ShouldBe((MemberState.Alive, true));
    }

    /// <summary>A member that receives no datagram learns of its suspicion or death from TCP probes, and refutes it.</summary>
    [Theory]
    [InlineData(2, 2, false)]
    [InlineData(3, 2, false)]
    [InlineData(8, 2, false)]
    [InlineData(3, 60, true)]
    [InlineData(8, 60, true)]
    public void A_member_without_udp_survives_a_pause_of_tcp(int members, int pauseSeconds, bool isDeclaredDead)
    {
        using var simulation = FactFromSimulation.Settled(members);
        var (blocked, others) = (simulation.Nodes[1], simulation.Nodes.Where(node => node.Index != 1).ToList());
        simulation.Network.IsUdpCut = static (from, to) => from == 1 || to == 1;
        simulation.RunFor(TimeSpan.FromMinutes(1));

        simulation.Network.IsTcpCut = static (from, to) => from == 1 || to == 1;
        simulation.RunFor(TimeSpan.FromSeconds(pauseSeconds));
        simulation.Network.IsTcpCut = null;
        simulation.RunFor(TimeSpan.FromMinutes(1));

        others.Sum(node => node.Node!.Counters.Suspicions).ShouldBeGreaterThan(0);
        others.ShouldAllBe(node => node.Sees(blocked)!.State == MemberState.Alive && blocked.Sees(node)!.State == MemberState.Alive);
        others.Any(node => node.Node!.Counters.Deaths > 0).ShouldBe(isDeclaredDead);
    }

    /// <summary>No member has seen the others over TCP alone, so nothing marks them as members without UDP.</summary>
    [Theory]
    [InlineData(3, 1)]
    [InlineData(8, 1)]
    [InlineData(8, 4)]
    [InlineData(32, 1)]
    [InlineData(32, 16)]
    public void A_partition_heals_when_the_firewall_opens_only_tcp(int members, int cutOff)
    {
        using var simulation = FactFromSimulation.Settled(members);
        simulation.Network.IsUdpCut = (from, to) => from < cutOff != to < cutOff;
        simulation.Network.IsTcpCut = (from, to) => from < cutOff != to < cutOff;
        simulation.RunFor(TimeSpan.FromMinutes(1));
        simulation.Nodes[^1].Sees(simulation.Nodes[0])!.State.ShouldBe(MemberState.Dead);

        simulation.Network.IsTcpCut = null;
        simulation.RunFor(TimeSpan.FromMinutes(1));

        simulation.Nodes.ShouldAllBe(node => simulation.Nodes.All(other => node.Sees(other)!.State == MemberState.Alive));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Members_without_udp_learn_of_a_new_member(bool isBlockedForAll)
    {
        using var simulation = FactFromSimulation.Settled(32);
        simulation.Network.IsUdpCut = (from, to) => isBlockedForAll || from == 5 || to == 5;
        simulation.RunFor(TimeSpan.FromMinutes(1));

        var node = simulation.Add();
        node.Seeds = [simulation.Nodes[1].Address];
        node.Start();

        simulation.RunUntil(() => simulation.AllSee(node, MemberState.Alive), TimeSpan.FromSeconds(15)).ShouldNotBeNull();
    }

    [Theory]
    [InlineData(2, "all")]
    [InlineData(20, "all")]
    [InlineData(20, "to the asker")]
    [InlineData(20, "between halves")]
    public void Announcements_and_lookups_work_without_udp(int members, string blocked)
    {
        using var simulation = FactFromSimulation.Settled(members);
        var holder = simulation.Nodes[0];
        var asker = simulation.Nodes[^1];
        simulation.Network.IsUdpCut = blocked switch
        {
            "all" => static (_, _) => true,
            "to the asker" => (_, to) => to == asker.Index,
            _ => (from, to) => from < members / 2 != to < members / 2,
        };
        simulation.RunFor(TimeSpan.FromSeconds(20));

        var keys = Enumerable.Range(0, 50).Select(_ => simulation.NewKey()).ToList();
        keys.ForEach(key => holder.Node!.Announce(key));
        simulation.RunFor(TimeSpan.FromSeconds(1));

        keys.ShouldAllBe(key => asker.NamesFound(simulation, key).SequenceEqual(new[] { holder.Name }));
        asker.Node!.GetMembers().ShouldAllBe(member => member.State == MemberState.Alive && !member.IsCutOff);
    }

    [Fact]
    public void Members_that_never_had_udp_join_and_find_each_others_keys()
    {
        using var simulation = new Simulation.Simulation(seed: 1);
        simulation.Network.IsUdpCut = static (_, _) => true;
        for (var count = 0; count < 8; count++)
        {
            var node = simulation.Add();
            node.Seeds = [simulation.Nodes[0].Address];
            node.Held.Add(simulation.NewKey());
            node.Start();
        }

        simulation.RunFor(TimeSpan.FromSeconds(30));

        foreach (var holder in simulation.Nodes.Skip(1))
        {
            simulation.Nodes[0].NamesFound(simulation, holder.Held[0]).ShouldBe([holder.Name]);
        }
    }

    [Fact]
    public void Datagrams_return_to_udp_when_the_firewall_opens()
    {
        using var simulation = FactFromSimulation.Settled(8);
        simulation.Network.IsUdpCut = static (_, _) => true;
        simulation.RunFor(TimeSpan.FromSeconds(20));
        simulation.Network.IsUdpCut = null;
        simulation.RunFor(TimeSpan.FromMinutes(3));

        var connections = 0;
        simulation.Network.IsTcpCut = (_, _) => ++connections > 0;
        var key = simulation.NewKey();
        simulation.Nodes[0].Node!.Announce(key);
        simulation.RunFor(TimeSpan.FromSeconds(1));

        simulation.Nodes[7].NamesFound(simulation, key).ShouldBe([simulation.Nodes[0].Name]);
        connections.ShouldBe(0);
    }

    [Fact]
    public void A_member_that_cannot_read_the_tunneled_datagrams_counts_as_cut_off()
    {
        using var simulation = FactFromSimulation.Settled(3);
        var other = simulation.Add(keys: Simulation.Simulation.ParseKeys(Convert.ToBase64String([.. Enumerable.Repeat((byte)1, 32)])));
        other.Seeds = [simulation.Nodes[0].Address];
        other.Start();

        simulation.RunFor(TimeSpan.FromSeconds(30));

        var seen = simulation.Nodes[0].Sees(other).ShouldNotBeNull();
        (seen.State, seen.IsCutOff).ShouldBe((MemberState.Alive, true));
    }

    [Fact]
    public void Beyond_the_limit_of_connections_members_count_as_cut_off()
    {
        const int beyond = 5;
        using var simulation = FactFromSimulation.Settled(1 + Membership.TcpFallback.MaxMembers + beyond);
        simulation.Network.IsUdpCut = static (from, to) => from == 0 || to == 0;

        simulation.RunFor(TimeSpan.FromSeconds(20));

        var members = simulation.Nodes[0].Node!.GetMembers();
        members.Count(member => member is { UdpBlocked: true, IsCutOff: false }).ShouldBe(Membership.TcpFallback.MaxMembers);
        members.Count(member => member.IsCutOff).ShouldBeInRange(1, beyond);
        members.ShouldAllBe(member => member.IsCutOff == member.IsBeyondTunnelLimit);
    }

    [Fact]
    public void Beyond_the_limit_another_key_is_still_told_apart()
    {
        using var simulation = FactFromSimulation.Settled(2 + Membership.TcpFallback.MaxMembers);
        simulation.Network.IsUdpCut = static (from, to) => from == 0 || to == 0;
        simulation.RunFor(TimeSpan.FromSeconds(20));
        var other = simulation.Add(keys: Simulation.Simulation.ParseKeys(Convert.ToBase64String([.. Enumerable.Repeat((byte)1, 32)])));
        other.Seeds = [simulation.Nodes[0].Address];
        other.Start();

        simulation.RunUntil(() => simulation.Nodes[0].Sees(other)?.IsCutOff == true, TimeSpan.FromMinutes(20)).ShouldNotBeNull();
        simulation.RunFor(TimeSpan.FromSeconds(1));

        simulation.Nodes[0].Sees(other)!.IsBeyondTunnelLimit.ShouldBeFalse();
    }

    [Fact]
    public void All_of_140_members_notice_at_once_when_the_firewalls_open_one_after_the_other()
    {
        using var simulation = FactFromSimulation.Settled(140);
        var opened = 0;
        simulation.Network.IsUdpCut = (from, to) => from >= opened || to >= opened;
        simulation.RunFor(TimeSpan.FromSeconds(30));
        simulation.Nodes.ShouldContain(node => node.Node!.GetMembers().Any(member => member.IsBeyondTunnelLimit));

        for (; opened < simulation.Nodes.Count; opened++)
        {
            simulation.RunFor(TimeSpan.FromMilliseconds(100));
        }

        simulation.RunFor(TimeSpan.FromSeconds(10));
        simulation.Nodes.Sum(node => node.Node!.GetMembers().Count(member => member.UdpBlocked)).ShouldBe(0);
    }

    [Fact]
    public void A_large_cluster_opens_few_connections_to_the_address_of_a_dead_member()
    {
        using var simulation = FactFromSimulation.Settled(64);
        simulation.Nodes[5].Crash();
        simulation.RunFor(TimeSpan.FromSeconds(30));

        var connections = 0;
        simulation.Network.IsTcpCut = (_, to) => to == 5 && ++connections > 0;
        simulation.RunFor(TimeSpan.FromMinutes(1));

        // Twelve rounds of two. If every member tried, there would be 756.
        connections.ShouldBeInRange(10, 50);
    }
}
