using Peili.Overlay.Simulation;

namespace Peili.Overlay.Tests;

/// <summary>The list of all holders of a key, on simulated clusters of three zones.</summary>
public sealed class HolderListTests
{
    [Fact]
    public void Every_zone_gets_all_holders_in_the_same_order()
    {
        using var simulation = FactFromSimulation.Settled(140);
        var key = Announce(simulation, holders: 95);

        var listings = simulation.Nodes[^3..].ConvertAll(asker => List(simulation, asker, key).ShouldNotBeNull());

        listings.ShouldAllBe(listing => listing.IsSure && !listing.HasMore && listing.Holders.SequenceEqual(listings[0].Holders));
        listings[0].Holders.Select(holder => holder.Name).ShouldBe(simulation.Nodes.Take(95).Select(node => node.Name), ignoreOrder: true);
        listings[0].Holders.Take(3).DistinctBy(holder => holder.Zone).Count().ShouldBe(3);
    }

    [Theory]
    [InlineData(HolderListing.MaxHolders, true)]
    [InlineData(HolderListing.MaxHolders + 1, false)]
    public void More_holders_than_fit_are_a_sample(int holders, bool isComplete)
    {
        using var simulation = FactFromSimulation.Settled(260);
        var key = Announce(simulation, holders);

        var listing = List(simulation, simulation.Nodes[^1], key).ShouldNotBeNull();

        (listing.Holders.Count, listing.HasMore).ShouldBe((HolderListing.MaxHolders, !isComplete));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void A_silent_tracker_is_replaced_by_the_next(int silent, bool isListed)
    {
        using var simulation = FactFromSimulation.Settled(20);
        var key = Announce(simulation, holders: 10);
        var trackers = simulation.Nodes[0].Node!.GetTrackers(key);
        var asker = simulation.Nodes.Last(node => !trackers.Contains(node.Name));
        simulation.Network.IsTcpCut = (_, to) => trackers.Take(silent).Contains(simulation.Nodes[to].Name);

        (List(simulation, asker, key) is { Holders.Count: 10, IsSure: true }).ShouldBe(isListed);
    }

    /// <summary>That tracker then polls the holders for all of them.</summary>
    [Fact]
    public void All_members_get_the_list_from_the_same_tracker()
    {
        using var simulation = FactFromSimulation.Settled(20);
        var key = Announce(simulation, holders: 10);

        var trackers = simulation.Nodes.Select(asker => List(simulation, asker, key).ShouldNotBeNull().Tracker).Distinct();

        trackers.ShouldBe([simulation.Nodes[0].Node!.GetTrackers(key)[0]]);
    }

    [Theory]
    [InlineData(1, 0.5)]
    [InlineData(2, 0.5)]
    [InlineData(3, 1.3)]
    public void Crashed_trackers_delay_the_list_of_a_small_cluster_only_briefly(int crashed, double maxSeconds)
    {
        using var simulation = FactFromSimulation.Settled(5);
        var key = Announce(simulation, holders: 5);
        var trackers = simulation.Nodes[0].Node!.GetTrackers(key);
        var asker = simulation.Nodes.Last(node => !trackers.Contains(node.Name));
        simulation.Network.IsTcpCut = (_, to) => trackers.Take(crashed).Contains(simulation.Nodes[to].Name);
        List<HolderListing?> results = [];

        asker.Node!.ListHolders(key, results.Add);
        simulation.RunFor(TimeSpan.FromSeconds(maxSeconds));

        (results.ShouldHaveSingleItem()?.Tracker).ShouldBe(trackers.ElementAtOrDefault(crashed));
    }

    [Fact]
    public void A_member_that_has_just_joined_is_named_until_its_announcements_must_have_arrived()
    {
        using var simulation = FactFromSimulation.Settled(20);
        simulation.RunFor(TimeSpan.FromSeconds(20));
        var key = Announce(simulation, holders: 10);

        var joiner = simulation.Add();
        joiner.Seeds = [simulation.Nodes[0].Address];
        joiner.Start();
        simulation.RunFor(TimeSpan.FromSeconds(3));
        var early = List(simulation, simulation.Nodes[0], key).ShouldNotBeNull();
        simulation.RunFor(TimeSpan.FromSeconds(20));
        var late = List(simulation, simulation.Nodes[0], key).ShouldNotBeNull();

        early.Unheard.Select(member => member.Name).ShouldBe([joiner.Name]);
        late.Unheard.ShouldBeEmpty();
    }

    [Fact]
    public void A_holder_whose_link_to_the_tracker_is_cut_is_still_named()
    {
        using var simulation = FactFromSimulation.Settled(6);
        var key = simulation.NewKey();
        var tracker = simulation.Nodes.Single(node => node.Name == node.Node!.GetTrackers(key)[0]);
        var others = simulation.Nodes.FindAll(node => node != tracker);
        var (holder, asker) = (others[0], others[1]);
        simulation.Network.IsCut = (from, to) => (from, to) == (tracker.Index, holder.Index) || (from, to) == (holder.Index, tracker.Index);
        simulation.RunFor(TimeSpan.FromSeconds(30));
        holder.Node!.Announce(key);
        simulation.RunFor(TimeSpan.FromSeconds(1));

        var listing = List(simulation, asker, key).ShouldNotBeNull();

        listing.Holders.ShouldBeEmpty();
        listing.Unheard.Select(member => member.Name).ShouldBe([holder.Name]);
    }

    private static DirectoryKey Announce(Simulation.Simulation simulation, int holders)
    {
        var key = simulation.NewKey();
        simulation.Nodes[..holders].ForEach(node => node.Node!.Announce(key));
        simulation.RunFor(TimeSpan.FromSeconds(1));
        return key;
    }

    private static HolderListing? List(Simulation.Simulation simulation, SimulatedNode asker, DirectoryKey key)
    {
        List<HolderListing?> results = [];
        asker.Node!.ListHolders(key, results.Add);
        simulation.RunUntil(() => results.Count > 0, TimeSpan.FromSeconds(10));
        return results.ShouldHaveSingleItem();
    }
}
