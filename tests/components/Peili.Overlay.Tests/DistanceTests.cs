namespace Peili.Overlay.Tests;

/// <summary>Members that are far apart, on virtual time.</summary>
public sealed class DistanceTests
{
    [Theory]
    [InlineData(4, 300, 0.01)]
    [InlineData(8, 30, 0)]
    [InlineData(40, 30, 0.01)]
    [InlineData(8, 300, 0.01)]
    [InlineData(40, 300, 0.01)]
    public void Lookups_find_the_holder_from_the_moment_the_network_slows_down(int members, int roundTripMilliseconds, double loss)
    {
        using var simulation = FactFromSimulation.Settled(members);
        var keys = Enumerable.Range(0, 20).Select(_ => simulation.NewKey()).ToArray();
        simulation.Nodes[0].Node!.Announce(keys);
        simulation.RunFor(TimeSpan.FromSeconds(30));
        simulation.Network.Latency = TimeSpan.FromMilliseconds(roundTripMilliseconds / 2.0);
        simulation.Network.Loss = loss;

        var outcomes = simulation.Nodes.Skip(1).SelectMany(node => keys.Select(key => node.TimeLookup(simulation, key).Result.Outcome));

        outcomes.ToArray().ShouldAllBe(outcome => outcome == LookupOutcome.Found);
        simulation.Nodes.Sum(node => node.Node!.Counters.Deaths).ShouldBe(0);
    }

    [Theory]
    [InlineData(0.2, 2)]
    [InlineData(30, 45)]
    [InlineData(300, 400)]
    public void Miss_is_certain_and_takes_about_one_round_trip(double roundTripMilliseconds, double maxMilliseconds)
    {
        using var simulation = FactFromSimulation.Settled(20);
        simulation.Network.Latency = TimeSpan.FromMilliseconds(roundTripMilliseconds / 2);
        simulation.RunFor(TimeSpan.FromSeconds(30));

        foreach (var node in simulation.Nodes)
        {
            var (result, duration) = node.TimeLookup(simulation, simulation.NewKey());

            result.Outcome.ShouldBe(LookupOutcome.NotFound);
            duration.TotalMilliseconds.ShouldBeLessThan(maxMilliseconds);
        }
    }

    [Fact]
    public void Silent_trackers_delay_one_lookup_only()
    {
        using var simulation = FactFromSimulation.Settled(20);
        var key = simulation.NewKey();
        var trackers = simulation.TrackersOf(key);
        var asker = simulation.Nodes.Except(trackers).First();
        Array.ForEach(trackers, tracker => tracker.Crash());

        asker.TimeLookup(simulation, key).Duration.TotalMilliseconds.ShouldBeInRange(300, 501);
        asker.TimeLookup(simulation, key).Duration.TotalMilliseconds.ShouldBeLessThan(20);
    }

    [Fact]
    public void Distant_members_are_neither_suspected_nor_probed_through_others()
    {
        using var simulation = FactFromSimulation.Settled(20);
        simulation.Network.Latency = TimeSpan.FromMilliseconds(150);
        simulation.RunFor(TimeSpan.FromSeconds(30));
        var before = simulation.Nodes.Sum(node => node.Node!.Counters.DatagramsSent);

        simulation.RunFor(TimeSpan.FromSeconds(60));

        const int pingsAndAcks = 20 * 120 * 2;
        (simulation.Nodes.Sum(node => node.Node!.Counters.DatagramsSent) - before).ShouldBeLessThan(pingsAndAcks * 11 / 10);
        simulation.Nodes.Sum(node => node.Node!.Counters.Suspicions).ShouldBe(0);
    }
}
