using Peili.Overlay.ColdStart;
using Peili.Overlay.Core;
using Peili.Overlay.Simulation;

namespace Peili.Overlay.Tests;

/// <summary>What the restart of an agent costs the others, and what they find meanwhile.</summary>
public sealed class RestartTests
{
    /// <summary>About the time in which kubelet replaces a pod.</summary>
    private static readonly TimeSpan s_replacement = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_untilSure = Timing.Cold + TimeSpan.FromSeconds(3);

    [Theory]
    [InlineData(10)]
    [InlineData(140)]
    public void A_restart_costs_a_few_connections_at_any_size(int members)
    {
        using var simulation = Stocked(members);

        Replace(simulation, simulation.Nodes[^1]);

        simulation.RunFor(TimeSpan.FromSeconds(30));
        simulation.Nodes.Sum(node => node.Called.Count).ShouldBeLessThanOrEqualTo(3);
    }

    [Fact]
    public void No_holder_is_lost_from_sight_while_all_restart_a_tenth_at_a_time()
    {
        using var simulation = Stocked(30);

        foreach (var tenth in simulation.Nodes.Chunk(3))
        {
            Replace(simulation, tenth);
            simulation.RunFor(TimeSpan.FromSeconds(1));
            simulation.Nodes.Skip(1).ShouldAllBe(holder => simulation.Nodes[0].NamesFound(simulation, holder.Held[0]).Length == 1);
        }

        simulation.RunFor(s_untilSure);
        simulation.Nodes.ShouldAllBe(owner => owner.Held.TrueForAll(key => AllTrackersKnow(simulation, key)));
    }

    [Fact]
    public void A_tracker_that_nobody_has_missed_gets_its_records_again()
    {
        using var simulation = Stocked(10);
        var tracker = simulation.Nodes[^1];

        tracker.Crash();
        tracker.Start();

        simulation.RunFor(s_untilSure);
        simulation.Nodes.ShouldAllBe(owner => owner.Held.TrueForAll(key => AllTrackersKnow(simulation, key)));
    }

    [Fact]
    public void A_record_that_arrives_just_before_its_slot_returns_is_kept()
    {
        using var simulation = FactFromSimulation.Settled(3);
        var core = simulation.Nodes[0].Node!.Core;
        var key = simulation.NewKey();
        core.Tracker.StoreOwn(key, sequence: 1, isWithdrawn: false);
        core.Tracker.Slots.Lose(key.Slot, core.Now);
        simulation.RunFor(Timing.Tombstone - TimeSpan.FromSeconds(1));

        core.Tracker.StoreOwn(key, sequence: 2, isWithdrawn: false);

        simulation.RunFor(TimeSpan.FromSeconds(2));
        core.Tracker.Purge();
        core.Tracker.Slots.Gain(key.Slot);
        core.Tracker.ListHolders(key).ShouldHaveSingleItem();
    }

    [Fact]
    public void A_restarted_tracker_is_unsure_of_the_holders_that_it_names_until_all_owners_have_had_their_time()
    {
        using var simulation = Stocked(3);
        var (holder, tracker) = (simulation.Nodes[0], simulation.Nodes[2]);
        Replace(simulation, tracker);

        simulation.RunFor(Timing.Spread + TimeSpan.FromSeconds(1));
        var early = tracker.Find(simulation, holder.Held[0]);
        simulation.RunFor(s_untilSure);
        var late = tracker.Find(simulation, holder.Held[0]);

        (early.Outcome, early.IsFromSureTracker).ShouldBe((LookupOutcome.Found, false));
        (late.Outcome, late.IsFromSureTracker).ShouldBe((LookupOutcome.Found, true));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_new_blob_has_one_origin_however_many_of_its_trackers_have_just_left(int leaving)
    {
        using var simulation = Stocked(12);
        var key = simulation.NewKey();
        Array.ForEach(simulation.TrackersOf(key)[..leaving], tracker => tracker.Leave());
        simulation.RunFor(TimeSpan.FromSeconds(2));
        var roles = new List<RoleAssignment>();

        foreach (var node in simulation.Nodes.Where(node => node.IsUp))
        {
            node.Node!.AskRole(new RoleQuestion(key, 1, 0, 0, QuestionReason.First, 0, []), TimeSpan.FromSeconds(2), roles.Add);
        }

        simulation.RunFor(TimeSpan.FromMilliseconds(200));
        roles.Count(role => role.Kind == RoleKind.Origin).ShouldBe(1);
        roles.Count(role => role.Kind == RoleKind.Child).ShouldBe(11 - leaving);
    }

    /// <summary>A settled cluster in which each node has 20 keys of its own.</summary>
    private static Simulation.Simulation Stocked(int members)
    {
        var simulation = FactFromSimulation.Settled(members);
        foreach (var node in simulation.Nodes)
        {
            node.Seeds = [.. simulation.Nodes.Take(4).Select(seed => seed.Address)];
            node.Held.AddRange(Enumerable.Range(0, 20).Select(_ => simulation.NewKey()));
            node.Node!.Announce([.. node.Held]);
        }

        simulation.RunFor(TimeSpan.FromSeconds(1));
        return simulation;
    }

    private static void Replace(Simulation.Simulation simulation, params SimulatedNode[] nodes)
    {
        Array.ForEach(nodes, node => node.Leave());
        simulation.RunFor(s_replacement);
        Array.ForEach(nodes, node => node.Start());
    }

    private static bool AllTrackersKnow(Simulation.Simulation simulation, DirectoryKey key) => simulation.TrackersOf(key)
        .Select(node => node.Node!.Core.Tracker).All(tracker => tracker.IsSureOf(key) && tracker.ListHolders(key).Count == 1);
}
