namespace Peili.Overlay.Tests;

/// <summary>What a member reports of those that it cannot use, on simulated clusters.</summary>
public sealed class UnreachableMemberTests
{
    [Theory]
    [InlineData(4, 1)]
    [InlineData(4, 2)]
    [InlineData(4, 3)]
    [InlineData(8, 4)]
    public void Members_that_only_others_reach_are_named_until_the_firewall_opens(int members, ulong seed)
    {
        using var simulation = FactFromSimulation.Settled(members, seed);
        var nodes = simulation.Nodes;
        simulation.Network.IsCut = static (from, to) => (from, to) is (3, 1 or 2) or (1 or 2, 3);

        simulation.RunFor(TimeSpan.FromSeconds(20));
        nodes.ShouldAllBe(node => node.Node!.GetUnreachable().Count == 0);

        simulation.RunFor(TimeSpan.FromSeconds(members == 4 ? 20 : 120));
        for (var look = 0; look < 60; look++)
        {
            nodes[3].Node!.GetUnreachable().ShouldBe([nodes[1].Name, nodes[2].Name]);
            nodes[1].Node!.GetUnreachable().ShouldBe([nodes[3].Name]);
            nodes[0].Node!.GetUnreachable().ShouldBeEmpty();
            simulation.RunFor(TimeSpan.FromSeconds(2));
        }

        simulation.Network.IsCut = null;
        simulation.RunFor(TimeSpan.FromSeconds(6));
        nodes.ShouldAllBe(node => node.Node!.GetUnreachable().Count == 0);
    }

    [Fact]
    public void A_member_whose_requests_fail_is_named_although_it_answers_pings()
    {
        using var simulation = FactFromSimulation.Settled(4);
        var asker = simulation.Nodes[0].Node!;
        simulation.Network.IsTcpCut = static (from, to) => (from, to) is (0, 1);

        asker.ReportFailure(simulation.Nodes[1].Name);
        simulation.RunFor(TimeSpan.FromSeconds(40));

        asker.GetUnreachable().ShouldBe([simulation.Nodes[1].Name]);
    }

    [Theory]
    [InlineData("crashed")]
    [InlineData("busy")]
    [InlineData("without UDP")]
    public void Other_trouble_is_never_named(string trouble)
    {
        using var simulation = FactFromSimulation.Settled(8);
        var troubled = simulation.Nodes[1];
        simulation.Network.IsUdpCut = (from, to) => trouble == "without UDP" && (from == 1 || to == 1);
        if (trouble == "crashed")
        {
            troubled.Crash();
        }

        for (var round = 0; round < 30; round++)
        {
            if (trouble == "busy")
            {
                troubled.Stall(TimeSpan.FromSeconds(3));
            }

            simulation.RunFor(TimeSpan.FromSeconds(4));
            simulation.Nodes.Where(node => node.IsUp).ShouldAllBe(node => node.Node!.GetUnreachable().Count == 0);
        }
    }

    [Theory]
    [InlineData(2, "avoided")]
    [InlineData(8, "avoided")]
    [InlineData(2, "crashed")]
    [InlineData(8, "crashed")]
    [InlineData(8, "stopped")]
    public void A_lookup_tells_that_it_has_left_the_only_holder_out(int members, string state)
    {
        using var simulation = FactFromSimulation.Settled(members);
        var asker = simulation.Nodes[0];
        var holder = simulation.Nodes[1];
        var keys = Enumerable.Range(0, 20).Select(_ => simulation.NewKey()).ToList();
        keys.ForEach(key => holder.Node!.Announce(key));
        simulation.RunFor(TimeSpan.FromSeconds(1));

        if (state == "avoided")
        {
            simulation.Network.IsTcpCut = static (_, to) => to == 1;
            asker.Node!.ReportFailure(holder.Name);
        }
        else if (state == "crashed")
        {
            holder.Crash();
        }
        else
        {
            holder.Leave();
        }

        simulation.RunFor(TimeSpan.FromSeconds(20));

        keys.Select(key => asker.TimeLookup(simulation, key).Result).ToList().ShouldAllBe(result => result.IsHolderLeftOut);
        asker.TimeLookup(simulation, simulation.NewKey()).Result.IsHolderLeftOut.ShouldBeFalse();
    }

    [Fact]
    public void A_lookup_in_a_new_cluster_is_exhaustive_only_if_all_members_answer()
    {
        using var simulation = new Simulation.Simulation(seed: 1);
        for (var count = 0; count < 3; count++)
        {
            var node = simulation.Add();
            node.Seeds = [simulation.Nodes[0].Address];
            node.Start();
        }

        var asker = simulation.Nodes[1];
        simulation.RunFor(TimeSpan.FromSeconds(1));
        var ofAll = asker.TimeLookup(simulation, simulation.NewKey()).Result;
        simulation.Nodes[2].Crash();
        var ofSome = asker.TimeLookup(simulation, simulation.NewKey()).Result;

        (ofAll.Outcome, ofAll.IsExhaustive).ShouldBe((LookupOutcome.Unsure, true));
        (ofSome.Outcome, ofSome.IsExhaustive).ShouldBe((LookupOutcome.Unsure, false));
    }
}
