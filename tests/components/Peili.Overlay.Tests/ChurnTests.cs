using System.Net;
using Peili.Overlay.Simulation;

namespace Peili.Overlay.Tests;

/// <summary>Lookups in the seconds after members leave or return, before owners have announced to their new trackers.</summary>
public sealed class ChurnTests
{
    [Theory]
    [InlineData(5, 1, 0)]
    [InlineData(5, 30, 0.01)]
    [InlineData(12, 1, 0)]
    public void Key_of_a_live_holder_is_never_reported_absent(int members, double roundTripMilliseconds, double loss)
    {
        using var simulation = FactFromSimulation.Settled(members);
        simulation.Network.Latency = TimeSpan.FromMilliseconds(roundTripMilliseconds / 2);
        simulation.Network.Loss = loss;
        var denied = new List<string>();
        var found = 0;

        for (var round = 0; round < 12; round++)
        {
            var first = round % members;
            bool IsInside(int index) => index == first || (index == (first + 2) % members && round % 2 == 0);
            var restarts = round % 3 == 2;
            simulation.Network.IsCut = (from, to) => IsInside(from) != IsInside(to);
            Run(seconds: 3 + (round * 7 % 25));
            if (restarts)
            {
                simulation.Nodes[first].Crash();
                simulation.Nodes[first].Seeds = [.. simulation.Nodes.Select(node => node.Address)];
                simulation.Nodes[first].Start();
            }

            simulation.Network.IsCut = null;
            simulation.RunFor(Core.Timing.AnnounceLongestRetry); // a cut that nobody died of is packet loss
            Run(seconds: 25);
        }

        denied.Take(5).ShouldBeEmpty($"{denied.Count} lookups");
        found.ShouldBeGreaterThan(1000);

        // Each second every node gets a key, and looks up one that another node has had for at least three seconds.
        void Run(int seconds)
        {
            for (var second = 0; second < seconds; second++)
            {
                foreach (var node in simulation.Nodes)
                {
                    node.Held.Add(simulation.NewKey());
                    node.Node!.Announce(node.Held[^1]);
                    LookUp(node, simulation.Nodes[(int)(simulation.Random.Next() % (ulong)members)]);
                }

                simulation.RunFor(TimeSpan.FromSeconds(1));
            }
        }

        void LookUp(SimulatedNode asker, SimulatedNode holder)
        {
            var isCut = simulation.Network.IsCut?.Invoke(asker.Index, holder.Index) == true;
            if (asker == holder || holder.Held.Count < 30 || isCut || asker.Sees(holder)?.IsLive != true)
            {
                return;
            }

            asker.Node!.Lookup(holder.Held[^(5 + (int)(simulation.Random.Next() % 25))], result =>
            {
                found += result.Outcome == LookupOutcome.Found ? 1 : 0;
                if (result.Outcome == LookupOutcome.NotFound && asker.Sees(holder)!.IsLive)
                {
                    denied.Add($"{asker.Name} misses {holder.Name} at {TimeSpan.FromTicks(simulation.Now).TotalSeconds:F1} s");
                }
            });
        }
    }

    [Fact]
    public void Thorough_lookup_finds_a_holder_that_is_avoided_or_unknown_to_the_trackers()
    {
        using var simulation = FactFromSimulation.Settled(8);
        var (unannounced, announced) = (simulation.NewKey(), simulation.NewKey());
        var (holder, asker) = (simulation.Nodes[0], simulation.Nodes[1]);
        holder.Node!.Core.Publisher.Keys.Put(unannounced, 1);
        holder.Node.Announce(announced);
        simulation.RunFor(TimeSpan.FromSeconds(1));
        simulation.Network.IsTcpCut = static (_, _) => true;
        asker.Node!.ReportFailure(holder.Name);
        var outcomes = new List<LookupOutcome>();

        foreach (var key in (DirectoryKey[])[unannounced, announced, simulation.NewKey()])
        {
            asker.Find(simulation, key).Outcome.ShouldBe(LookupOutcome.NotFound);
            asker.Node.Lookup(key, result => outcomes.Add(result.Outcome), isThorough: true);
            simulation.RunFor(TimeSpan.FromMilliseconds(25));
        }

        outcomes.ShouldBe([LookupOutcome.Found, LookupOutcome.Found, LookupOutcome.NotFound]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(120)]
    public void Member_rejoins_from_a_new_address_without_seeds(int secondsUnreachable)
    {
        using var simulation = FactFromSimulation.Settled(6);
        var (mover, key) = (simulation.Nodes[0], simulation.NewKey());
        mover.Node!.Announce(key);
        simulation.Network.IsCut = static (from, to) => from == 0 || to == 0;
        simulation.RunFor(TimeSpan.FromSeconds(secondsUnreachable));
        simulation.Network.IsCut = null;

        mover.Address = PeerAddress.From(IPEndPoint.Parse("11.0.0.0:29951"));
        mover.Node.MoveTo(mover.Address);
        simulation.RunFor(TimeSpan.FromSeconds(10));

        foreach (var node in simulation.Nodes.Skip(1))
        {
            node.Find(simulation, key).Candidates.ShouldHaveSingleItem().Address.ShouldBe(mover.Address);
            mover.Sees(node)!.IsLive.ShouldBeTrue();
        }
    }

    [Fact]
    public void Keys_of_a_new_member_are_found_before_it_has_announced_them()
    {
        using var simulation = FactFromSimulation.Settled(100);
        var joiner = simulation.Add("zone-0");
        joiner.Held.AddRange(Enumerable.Range(0, 3000).Select(_ => simulation.NewKey()));
        joiner.Seeds = [simulation.Nodes[0].Address];
        joiner.Start();
        while (simulation.Nodes[0].Sees(joiner) is null)
        {
            simulation.RunFor(TimeSpan.FromMilliseconds(1));
        }

        joiner.Held.Take(20).ShouldAllBe(key => simulation.Nodes[0].NamesFound(simulation, key).Length == 1);
    }
}
