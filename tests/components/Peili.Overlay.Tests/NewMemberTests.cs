using Peili.Overlay.Simulation;

namespace Peili.Overlay.Tests;

/// <summary>The first seconds of a member that joins a settled cluster.</summary>
public sealed class NewMemberTests
{
    private static readonly TimeSpan s_atOnce = TimeSpan.FromMilliseconds(50);

    private readonly TaskCompletionSource<IReadOnlyList<PeerAddress>> _names = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void It_joins_through_its_addresses_while_the_name_server_is_silent(bool isKnownPeer)
    {
        using var simulation = FactFromSimulation.Settled(8);
        var node = simulation.Add();
        node.ResolvedSeeds = _names.Task;
        var addresses = isKnownPeer ? node.KnownPeers : node.Seeds;
        addresses.Add(simulation.Nodes[0].Address);

        node.Start();

        simulation.RunFor(s_atOnce);
        node.Node!.HasReachedPeer.ShouldBeTrue();
    }

    [Fact]
    public void It_retries_with_new_addresses_while_the_name_server_is_silent()
    {
        using var simulation = FactFromSimulation.Settled(8);
        var node = simulation.Add();
        node.ResolvedSeeds = _names.Task;
        node.Start();
        simulation.RunFor(s_atOnce);

        node.Seeds = [simulation.Nodes[0].Address];

        simulation.RunFor(TimeSpan.FromSeconds(1));
        node.Node!.HasReachedPeer.ShouldBeTrue();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void With_names_only_it_concludes_nothing_before_they_resolve(bool findsPeer)
    {
        using var simulation = FactFromSimulation.Settled(8);
        var node = simulation.Add();
        node.ResolvedSeeds = _names.Task;
        node.Start();
        simulation.RunFor(TimeSpan.FromSeconds(3));
        node.Sees(node)!.Status.ShouldBe(MemberStatus.Warming);

        _names.SetResult(findsPeer ? [simulation.Nodes[0].Address] : []);

        simulation.RunFor(s_atOnce);
        node.Node!.HasReachedPeer.ShouldBe(findsPeer);
        simulation.RunUntil(() => node.Sees(node)!.Status == MemberStatus.Ready, TimeSpan.FromSeconds(5)).ShouldNotBeNull();
    }

    [Fact]
    public void It_calls_one_seed_if_that_one_knows_the_others()
    {
        using var simulation = FactFromSimulation.Settled(8);
        var node = simulation.Add();
        node.Seeds = [.. simulation.Nodes.Take(3).Select(seed => seed.Address)];

        node.Start();

        simulation.RunFor(TimeSpan.FromSeconds(30));
        node.Called.ShouldHaveSingleItem();
    }

    [Fact]
    public void It_asks_the_next_seed_after_a_second_and_takes_a_slow_answer()
    {
        using var simulation = FactFromSimulation.Settled(8);
        simulation.Network.HandshakeTime = TimeSpan.FromSeconds(8);
        var node = simulation.Add();
        node.Seeds = [.. simulation.Nodes.Take(3).Select(seed => seed.Address)];

        node.Start();

        simulation.RunFor(TimeSpan.FromSeconds(1.5));
        node.Called.Count.ShouldBe(2);
        simulation.RunFor(TimeSpan.FromSeconds(7));
        node.Node!.GetMembers().Count.ShouldBe(9);
    }

    [Fact]
    public void It_joins_seeds_that_do_not_know_each_other()
    {
        using var simulation = new Simulation.Simulation(1);
        SimulatedNode[] seeds = [simulation.Add(), simulation.Add(), simulation.Add()];
        Array.ForEach(seeds, seed => seed.Start());
        var node = simulation.Add();
        node.Seeds = [.. seeds.Select(seed => seed.Address)];

        node.Start();

        simulation.RunFor(s_atOnce);
        node.Node!.GetMembers().Count.ShouldBe(4);
    }

    [Fact]
    public void It_works_alone_if_its_seeds_stay_silent()
    {
        using var simulation = FactFromSimulation.Settled(8);
        simulation.Network.IsCut = static (from, _) => from == 8;
        var node = simulation.Add();
        node.Seeds = [.. simulation.Nodes.Take(8).Select(seed => seed.Address)];

        node.Start();

        simulation.RunFor(TimeSpan.FromSeconds(25));
        node.Find(simulation, simulation.NewKey()).Outcome.ShouldBe(LookupOutcome.NotFound);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(20, false)]
    [InlineData(1, true)]
    [InlineData(3, true)]
    public void Once_it_has_reached_a_peer_its_lookups_find_holders(int members, bool isUdpBlocked)
    {
        using var simulation = FactFromSimulation.Settled(members);
        simulation.Network.IsUdpCut = (_, _) => isUdpBlocked;
        var holder = simulation.Nodes[0];
        var key = simulation.NewKey();
        holder.Node!.Announce(key);
        simulation.RunFor(TimeSpan.FromSeconds(30));
        var node = simulation.Add();
        node.Seeds = [holder.Address];
        node.Start();

        simulation.RunUntil(() => node.Node!.HasReachedPeer, TimeSpan.FromSeconds(1)).ShouldNotBeNull();

        node.NamesFound(simulation, key).ShouldBe([holder.Name]);
    }
}
