using Google.Protobuf;
using Peili.Overlay.Simulation;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Tests;

/// <summary>What is at its limit, or beyond it, and comes from members with the cluster's key: each of these brought an agent down.</summary>
public sealed class ExtremeInputTests
{
    /// <summary>Sequence numbers grow from three bytes to five over the months, and a datagram does not.</summary>
    [Theory]
    [InlineData(0x1F_FFF0u)]
    [InlineData(0xFFF_FFF0u)]
    [InlineData(0xFFFF_FFE0u)]
    public void Announcements_go_on_whatever_their_number(uint sequence)
    {
        using var simulation = FactFromSimulation.Settled(12);
        var owner = simulation.Nodes[3];
        owner.Node!.Core.Publisher.Sequence = sequence;
        var keys = Enumerable.Range(0, 200).Select(_ => simulation.NewKey()).ToArray();
        owner.Node.Announce(keys);
        simulation.RunFor(TimeSpan.FromSeconds(10));
        foreach (var key in keys)
        {
            simulation.Nodes[7].NamesFound(simulation, key).ShouldBe(["node-3"]);
        }

        owner.Node.Withdraw(keys[0]);
        simulation.RunFor(TimeSpan.FromSeconds(1));
        simulation.Nodes[7].Find(simulation, keys[0]).Outcome.ShouldBe(LookupOutcome.NotFound);
    }

    [Theory]
    [InlineData('a')]
    [InlineData('ä')]
    [InlineData('語')]
    public void Holders_with_the_longest_names_and_zones_are_found(char letter)
    {
        using var simulation = FactFromSimulation.Settled(6);
        var key = simulation.NewKey();
        var holders = new List<string>();
        for (var count = 0; count < 3; count++)
        {
            var name = new string((char)('a' + count), OverlayOptions.MaximumName);
            var holder = simulation.Add(new string(letter, OverlayOptions.MaximumLabel), name: name);
            holder.Seeds = [simulation.Nodes[0].Address];
            holder.Held.Add(key);
            holder.Start();
            holders.Add(name);
        }

        simulation.RunFor(TimeSpan.FromSeconds(3)); // while their records still go with every answer
        foreach (var asker in simulation.Nodes.Take(6))
        {
            asker.NamesFound(simulation, key).ShouldBe(holders);
        }
    }

    [Fact]
    public void A_request_that_names_one_session_two_million_times_gets_one_record()
    {
        using var simulation = FactFromSimulation.Settled(6);
        var target = simulation.Nodes[0].Node!;
        var request = new FetchRequest();
        request.Session.Add(Enumerable.Repeat(simulation.Nodes[1].Node!.Core.SelfRecord.Session, 50_000));
        var reply = BulkReply.Parser.ParseFrom(target.Serve(new BulkRequest { Protocol = 1, Fetch = request }.ToByteArray()));
        reply.Fetch.Record.Count.ShouldBe(1);

        request.Session.Add(Enumerable.Repeat(simulation.Nodes[1].Node!.Core.SelfRecord.Session, 1_900_000));
        target.Serve(new BulkRequest { Protocol = 1, Fetch = request }.ToByteArray()).ShouldBeEmpty("there are no so large clusters");
    }

    /// <summary>A directory full of one owner's records told every other owner "taken", and forgot.</summary>
    [Fact]
    public void One_owner_of_half_a_million_records_takes_no_place_of_others()
    {
        using var simulation = FactFromSimulation.Settled(4);
        var greedy = simulation.Nodes[3].Node!.Core;
        for (var count = 0; count < 500_000; count++)
        {
            var key = simulation.NewKey();
            foreach (var tracker in simulation.Nodes)
            {
                tracker.Node!.Core.AddSettledRecord(key, greedy);
            }
        }

        var keys = Enumerable.Range(0, 300).Select(_ => simulation.NewKey()).ToArray();
        simulation.Nodes[2].Node!.Announce(keys);
        simulation.RunFor(TimeSpan.FromSeconds(6));
        simulation.Nodes[0].Node!.RecordsHeld.ShouldBeInRange(499_000, 500_000);
        foreach (var key in keys)
        {
            simulation.Nodes[1].NamesFound(simulation, key).ShouldBe(["node-2"]);
        }
    }

    [Fact]
    public void An_error_in_one_datagram_or_timer_ends_nothing_and_is_counted()
    {
        using var simulation = FactFromSimulation.Settled(6);
        var faults = 0;
        simulation.Faulted = _ => faults++;
        var (target, joiner) = (simulation.Nodes[0], simulation.Add());
        target.Node!.Core.Faulted = simulation.Faulted;
        target.Node.Core.Members.StateChanged = (_, _, _) => throw new InvalidOperationException("a test's");
        joiner.Seeds = [simulation.Nodes[1].Address];
        joiner.Start();
        simulation.RunFor(TimeSpan.FromSeconds(1));
        joiner.Crash();
        simulation.RunFor(TimeSpan.FromSeconds(30));

        faults.ShouldBeGreaterThan(0);
        target.Node.Counters.Faults.ShouldBe(faults);
        target.Node.LastFault!.Message.ShouldBe("a test's");
        var key = simulation.NewKey();
        simulation.Nodes[3].Node!.Announce(key);
        simulation.RunFor(TimeSpan.FromSeconds(1));
        target.NamesFound(simulation, key).ShouldBe(["node-3"]);
        simulation.Nodes[3].Sees(target)!.State.ShouldBe(MemberState.Alive);
    }
}
