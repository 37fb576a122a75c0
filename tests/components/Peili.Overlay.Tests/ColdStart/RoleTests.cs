using Peili.Overlay.ColdStart;
using Peili.Overlay.Simulation;

namespace Peili.Overlay.Tests.ColdStart;

/// <summary>Who becomes what in a cold start (docs/architecture.md): each test names the rule without which it fails.</summary>
public sealed class RoleTests
{
    private const long Small = 4096;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_roundTrip = TimeSpan.FromMilliseconds(5);

    /// <summary>Rule: one tracker assigns, and the first asker becomes the origin. Without it all are origins.</summary>
    [Fact]
    public void Of_thirty_that_ask_at_once_one_is_the_origin_and_the_others_stream_from_it_or_from_each_other()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        var roles = AskAll(simulation, key);
        simulation.RunFor(s_roundTrip);

        roles.Values.Count(role => role.Kind == RoleKind.Origin).ShouldBe(1);
        roles.Values.Count(role => role.Kind == RoleKind.Child).ShouldBe(29);
        var ordinals = roles.ToDictionary(role => role.Key, role => role.Value.Ordinal);
        foreach (var (name, role) in roles.Where(role => role.Value.Kind == RoleKind.Child))
        {
            role.Candidates.ShouldNotBeEmpty();
            role.Candidates.ShouldAllBe(candidate => ordinals[candidate.Name] < ordinals[name], "a tree has no loops");
        }
    }

    /// <summary>Rule: a full tree of two children each. Without it all 200 stand in line at the origin.</summary>
    [Fact]
    public void First_choices_form_a_tree_with_two_children_each()
    {
        using var simulation = FactFromSimulation.Settled(200, zones: 1);
        var roles = AskAll(simulation, simulation.NewKey());
        simulation.RunFor(s_roundTrip);
        var children = roles.Values.Where(role => role.Kind == RoleKind.Child).GroupBy(role => role.Candidates[0].Name).Select(group => group.Count()).ToArray();
        children.Max().ShouldBeLessThanOrEqualTo(3);
        children.Length.ShouldBeGreaterThan(80);
    }

    /// <summary>Rule: roles are idempotent per (digest, asker, request). Without it a lost packet makes the origin its own follower.</summary>
    [Fact]
    public void Asked_again_for_the_same_request_the_tracker_answers_the_same()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        var origin = simulation.Nodes[3];
        Ask(simulation, origin, key).Kind.ShouldBe(RoleKind.Origin);
        Ask(simulation, simulation.Nodes[4], key).Kind.ShouldBe(RoleKind.Child);
        Ask(simulation, origin, key).Kind.ShouldBe(RoleKind.Origin);
        Ask(simulation, origin, key, request: 2).Kind.ShouldBe(RoleKind.Origin, "containerd asks anew after its connection broke, and nobody else is an origin");
    }

    /// <summary>Rule: another tracker assigns when the first is silent for three tries. Without it its death stalls every pull.</summary>
    [Fact]
    public void When_the_granting_tracker_is_dead_the_next_one_knows_the_origin()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        var trackers = simulation.TrackersOf(key);
        var others = simulation.Nodes.Except(trackers).ToArray();
        Ask(simulation, others[0], key).Kind.ShouldBe(RoleKind.Origin);
        trackers[0].Crash();
        var role = Ask(simulation, others[1], key, within: TimeSpan.FromMilliseconds(200));
        role.Kind.ShouldBe(RoleKind.Child);
        role.Candidates.ShouldHaveSingleItem().Name.ShouldBe(others[0].Name);
    }

    /// <summary>Rule: a tracker that is not the first passes the question on. Without it two views make two origins.</summary>
    [Fact]
    public void A_tracker_that_is_not_the_first_passes_the_question_on()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        var trackers = simulation.TrackersOf(key);
        var others = simulation.Nodes.Except(trackers).ToArray();

        // Who takes the first tracker for a suspect asks the second.
        simulation.Network.IsUdpCut = (from, to) => (from == others[0].Index || to == others[0].Index) && (from == trackers[0].Index || to == trackers[0].Index);
        var core = others[0].Node!.Core;
        core.View[core.View.FindName(trackers[0].Node!.Core.SelfRecord.NameHash)].Flags |= Membership.MemberFlags.UdpBlocked;
        Ask(simulation, others[1], key).Kind.ShouldBe(RoleKind.Origin);
        simulation.Network.IsUdpCut = null;
        var role = Ask(simulation, others[0], key);
        role.Kind.ShouldBe(RoleKind.Child);
        role.Candidates.ShouldHaveSingleItem().Name.ShouldBe(others[1].Name);
    }

    [Fact]
    public void Without_udp_one_member_becomes_the_origin_and_the_others_its_descendants()
    {
        using var simulation = FactFromSimulation.Settled(8);
        simulation.Network.IsUdpCut = static (_, _) => true;
        simulation.RunFor(TimeSpan.FromSeconds(20));
        var key = simulation.NewKey();

        var kinds = simulation.Nodes.Select(node => Ask(simulation, node, key, within: TimeSpan.FromMilliseconds(50)).Kind).ToList();

        kinds.ShouldBe([RoleKind.Origin, .. Enumerable.Repeat(RoleKind.Child, 7)]);
    }

    /// <summary>Rule: the lease lives on the origin's word. Without it a dead origin's children wait for ever, or an absent agent's are let go at once.</summary>
    [Fact]
    public void An_origin_that_is_silent_for_two_seconds_is_none_any_more_and_one_that_speaks_stays()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var silent = simulation.NewKey();
        var speaking = simulation.NewKey();
        Ask(simulation, simulation.Nodes[3], silent).Kind.ShouldBe(RoleKind.Origin);
        Ask(simulation, simulation.Nodes[3], speaking).Kind.ShouldBe(RoleKind.Origin);
        for (var step = 0; step < 6; step++)
        {
            simulation.RunFor(TimeSpan.FromMilliseconds(500));
            simulation.Nodes[3].Node!.ReportLease(speaking, LeasePhase.Fetching, step);
        }

        Ask(simulation, simulation.Nodes[4], silent).Kind.ShouldBe(RoleKind.Origin);
        Ask(simulation, simulation.Nodes[4], speaking).Kind.ShouldBe(RoleKind.Child);
    }

    /// <summary>Rule: a released lease ends at once. Without it all wait for a node whose upstream said 401.</summary>
    [Fact]
    public void After_an_origin_has_let_go_the_next_asker_is_the_origin()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        Ask(simulation, simulation.Nodes[3], key).Kind.ShouldBe(RoleKind.Origin);
        Ask(simulation, simulation.Nodes[4], key).Kind.ShouldBe(RoleKind.Child);
        simulation.Nodes[3].Node!.ReportLease(key, LeasePhase.Released, 0);
        simulation.RunFor(s_roundTrip);
        Ask(simulation, simulation.Nodes[4], key, reason: QuestionReason.SourceLost).Kind.ShouldBe(RoleKind.Origin);
        Ask(simulation, simulation.Nodes[5], key).Candidates.ShouldHaveSingleItem().Name.ShouldBe("node-4");
    }

    /// <summary>Rule: when the origin dies, the child with the highest mark goes on. Without it bytes that are here are fetched again.</summary>
    [Fact]
    public void After_the_origins_end_the_child_that_has_most_goes_on_and_the_others_follow_it()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        Ask(simulation, simulation.Nodes[8], key).Kind.ShouldBe(RoleKind.Origin);
        AskAll(simulation, key, nodes: 8);
        simulation.RunFor(s_roundTrip);
        simulation.RunFor(TimeSpan.FromSeconds(3)); // the lease is over
        var roles = new Dictionary<string, RoleAssignment>(StringComparer.Ordinal);
        foreach (var node in simulation.Nodes.Take(8))
        {
            node.Node!.AskRole(Question(key, 7, QuestionReason.SourceLost, offset: 1000 + (node.Index * 10)), s_patience, role => roles[node.Name] = role);
        }

        simulation.RunFor(TimeSpan.FromMilliseconds(600));
        roles.Count.ShouldBe(8);
        roles.Where(role => role.Value.Kind == RoleKind.Origin).ShouldHaveSingleItem().Key.ShouldBe("node-7");
        roles.Where(role => role.Key != "node-7").ShouldAllBe(role => role.Value.Candidates.Any(candidate => candidate.Name == "node-7"));
    }

    /// <summary>Rule: a first request with an offset makes its asker the preferred origin. Without it the bytes it has are fetched again.</summary>
    [Fact]
    public void Who_has_bytes_already_is_an_origin_while_the_other_has_none()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        Ask(simulation, simulation.Nodes[3], key).Kind.ShouldBe(RoleKind.Origin);
        Ask(simulation, simulation.Nodes[4], key, offset: 5000).Kind.ShouldBe(RoleKind.Origin);
        simulation.Nodes[3].Node!.ReportLease(key, LeasePhase.Fetching, 10_000);
        simulation.RunFor(s_roundTrip);
        Ask(simulation, simulation.Nodes[5], key, offset: 5000).Kind.ShouldBe(RoleKind.Child);
    }

    /// <summary>Rule: one more origin a blob in three seconds. Without it a slow upstream is asked by everybody.</summary>
    [Fact]
    public void An_escape_from_a_slow_origin_is_granted_once_in_three_seconds()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        Ask(simulation, simulation.Nodes[3], key).Kind.ShouldBe(RoleKind.Origin);
        Ask(simulation, simulation.Nodes[4], key);
        Ask(simulation, simulation.Nodes[5], key);
        Ask(simulation, simulation.Nodes[4], key, reason: QuestionReason.Escape, offset: 10).Kind.ShouldBe(RoleKind.Origin);
        Ask(simulation, simulation.Nodes[5], key, reason: QuestionReason.Escape, offset: 10).Kind.ShouldBe(RoleKind.Denied);
        simulation.RunFor(TimeSpan.FromSeconds(3));
        Ask(simulation, simulation.Nodes[5], key, reason: QuestionReason.Escape, offset: 10).Kind.ShouldBe(RoleKind.Origin);
    }

    /// <summary>Rule: several blobs of one image get different origins. Without it one node's link, and its three downloads, are all there is.</summary>
    [Fact]
    public void Who_is_an_origin_already_is_another_one_only_when_nobody_else_comes()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var (shared, alone) = (simulation.NewKey(), simulation.NewKey());
        var roles = new Dictionary<string, RoleAssignment>(StringComparer.Ordinal);
        simulation.Nodes[3].Node!.AskRole(Question(shared, 1, load: 1), s_patience, role => roles["loaded"] = role);
        simulation.Nodes[3].Node!.AskRole(Question(alone, 1, load: 2), s_patience, role => roles["alone"] = role);
        simulation.RunFor(s_roundTrip);
        simulation.Nodes[4].Node!.AskRole(Question(shared, 1), s_patience, role => roles["free"] = role);
        simulation.RunFor(TimeSpan.FromMilliseconds(60));
        roles["free"].Kind.ShouldBe(RoleKind.Origin);
        roles["loaded"].Kind.ShouldBe(RoleKind.Child);
        roles["alone"].Kind.ShouldBe(RoleKind.Origin);
    }

    /// <summary>Rule: holders come before those that fetch. Without it a blob that is here is waited for.</summary>
    [Fact]
    public void Who_holds_the_blob_is_named_first()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        simulation.Nodes[9].Node!.Announce(key);
        simulation.RunFor(s_roundTrip);
        var role = Ask(simulation, simulation.Nodes[3], key);
        role.Kind.ShouldBe(RoleKind.Child);
        role.Candidates.ShouldHaveSingleItem().Name.ShouldBe("node-9");
    }

    /// <summary>Rule: who failed its asker is no holder to it, also where the asker is the tracker. Without it the last holder's death makes a pull wait ten seconds.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Who_lost_the_last_holder_becomes_the_origin(bool isTracker)
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        var trackers = simulation.TrackersOf(key);
        var others = simulation.Nodes.Except(trackers).ToArray();
        others[0].Node!.Announce(key);
        simulation.RunFor(s_roundTrip);
        others[0].Crash();
        var asker = isTracker ? trackers[0] : others[1];
        Ask(simulation, asker, key, reason: QuestionReason.SourceLost, avoid: [others[0].Name]).Kind.ShouldBe(RoleKind.Origin);
    }

    /// <summary>Rule: small blobs in waves of sixteen a holder. Without it the first holder serves a thousand at once.</summary>
    [Fact]
    public void Those_that_wait_for_a_small_blob_are_told_in_waves()
    {
        using var simulation = FactFromSimulation.Settled(100, zones: 1);
        var key = simulation.NewKey();
        var roles = AskAll(simulation, key, size: Small);
        simulation.RunFor(s_roundTrip);
        var origin = roles.ShouldHaveSingleItem().Key;
        simulation.Nodes.Single(node => node.Name == origin).Node!.Announce(key);
        simulation.RunFor(s_roundTrip);
        roles.Count.ShouldBe(1 + 16);

        foreach (var name in roles.Keys.Where(name => name != origin).ToArray())
        {
            simulation.Nodes.Single(node => node.Name == name).Node!.Announce(key);
        }

        simulation.RunFor(s_roundTrip);
        roles.Count.ShouldBe(100);
    }

    /// <summary>Rule: who was told and does not get it keeps nobody waiting. Without it sixteen dead nodes stop the rest.</summary>
    [Fact]
    public void A_wave_that_gets_nowhere_does_not_stop_the_next()
    {
        using var simulation = FactFromSimulation.Settled(60, zones: 1);
        var key = simulation.NewKey();
        var roles = AskAll(simulation, key, size: Small);
        simulation.RunFor(s_roundTrip);
        simulation.Nodes.Single(node => node.Name == roles.Keys.Single()).Node!.Announce(key);
        simulation.RunFor(TimeSpan.FromMilliseconds(1500));
        roles.Values.Count(role => role.Kind == RoleKind.Child).ShouldBeGreaterThanOrEqualTo(32);
    }

    /// <summary>Rule: one member brings a small blob into its zone. Without it every member fetches it across zones.</summary>
    [Fact]
    public void A_small_blob_enters_a_zone_once()
    {
        using var simulation = FactFromSimulation.Settled(30, zones: 3);
        var (key, holder) = (simulation.NewKey(), simulation.Nodes[29]);
        holder.Node!.Announce(key);
        simulation.RunFor(s_roundTrip);
        var roles = AskAll(simulation, key, nodes: 29, size: Small);
        simulation.RunFor(s_roundTrip);
        var gateways = simulation.Nodes.Where(node => node.Zone != holder.Zone && roles.ContainsKey(node.Name)).ToArray();
        gateways.Length.ShouldBe(2);
        gateways[0].Zone.ShouldNotBe(gateways[1].Zone);

        // Behind a thin link they take longer than a wave, and their leases keep the others waiting.
        for (var heartbeat = 0; heartbeat < 3; heartbeat++)
        {
            simulation.RunFor(TimeSpan.FromMilliseconds(500));
            Array.ForEach(gateways, gateway => gateway.Node!.ReportLease(key, LeasePhase.Assigned, 0));
        }

        roles.Count.ShouldBe(9 + 2);
        Array.ForEach(gateways, gateway => gateway.Node!.Announce(key));
        simulation.RunFor(s_roundTrip);
        roles.Count.ShouldBe(29);
        simulation.Nodes.Take(29).Except(gateways).ShouldAllBe(node => roles[node.Name].Candidates[0].Zone == node.Zone);
    }

    /// <summary>Rule: a zone that refuses the others gets one origin. Without it each of its members goes upstream.</summary>
    [Theory]
    [InlineData(Small, true)]
    [InlineData(Small, false)]
    [InlineData(0, true)]
    [InlineData(0, false)]
    public void Members_that_refuse_other_zones_share_one_download(long size, bool isHeld)
    {
        using var simulation = FactFromSimulation.Settled(30, zones: 3);
        var (key, far) = (simulation.NewKey(), simulation.Nodes[0]);
        Ask(simulation, far, key).Kind.ShouldBe(RoleKind.Origin);
        if (isHeld)
        {
            far.Node!.Announce(key);
            simulation.RunFor(s_roundTrip);
        }

        List<RoleAssignment> roles = [];
        foreach (var node in simulation.Nodes.Where(node => node.Zone == simulation.Nodes[1].Zone))
        {
            node.Node!.AskRole(Question(key, 1, size: size) with { InZoneOnly = true }, s_patience, roles.Add);
        }

        simulation.RunFor(s_roundTrip);
        roles.Count(role => role.Kind == RoleKind.Origin).ShouldBe(1);
        roles.Count.ShouldBe(size == Small ? 1 : 10);
        roles.Where(role => role.Kind == RoleKind.Child).ShouldAllBe(role => role.Candidates[0].Zone != far.Zone);
    }

    /// <summary>Rule: without a tracker everybody goes upstream, and not late.</summary>
    [Fact]
    public void With_no_tracker_to_be_reached_the_answer_is_nothing_and_comes_soon()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        var trackers = simulation.TrackersOf(key);
        var asker = simulation.Nodes.Except(trackers).First();
        foreach (var tracker in trackers)
        {
            tracker.Crash();
        }

        Ask(simulation, asker, key, within: TimeSpan.FromMilliseconds(470)).Kind.ShouldBe(RoleKind.None);
    }

    /// <summary>Rule: questions are asked twice before another tracker assigns. Without it loss makes second origins.</summary>
    [Fact]
    public void Loss_makes_few_second_origins()
    {
        using var simulation = FactFromSimulation.Settled(50);
        simulation.Network.Loss = 0.05;
        var origins = 0;
        for (var blob = 0; blob < 20; blob++)
        {
            var roles = AskAll(simulation, simulation.NewKey());
            simulation.RunFor(TimeSpan.FromMilliseconds(400));
            roles.Count.ShouldBe(50);
            origins += roles.Values.Count(role => role.Kind == RoleKind.Origin);
        }

        origins.ShouldBeLessThanOrEqualTo(22);
    }

    /// <summary>Rule: a tracker is asked three times. The next one does not know the children, and gives their places again.</summary>
    [Fact]
    public void The_loss_on_a_full_link_rarely_gives_two_members_the_same_place()
    {
        using var simulation = FactFromSimulation.Settled(30);
        var repeated = 0;
        for (var blob = 0; blob < 30; blob++)
        {
            simulation.Network.Loss = 0.1;
            var roles = AskAll(simulation, simulation.NewKey());
            simulation.RunFor(TimeSpan.FromMilliseconds(200));
            simulation.Network.Loss = 0;
            simulation.RunFor(TimeSpan.FromSeconds(2));
            repeated += roles.Count - roles.Values.DistinctBy(role => role.Ordinal).Count();
        }

        repeated.ShouldBeLessThan(10);
    }

    /// <summary>Rule: a patient member stays with a silent tracker in another zone. The next one would repeat the places.</summary>
    [Theory]
    [InlineData(true, 700, 2)]
    [InlineData(true, 1900, 1)]
    [InlineData(false, 700, 1)]
    public void A_patient_member_waits_half_of_its_time_for_a_tracker_behind_a_full_link(bool isPatient, int silenceMs, uint ordinal)
    {
        using var simulation = FactFromSimulation.Settled(30);
        var key = simulation.NewKey();
        var trackers = simulation.TrackersOf(key);
        var askers = simulation.Nodes.Except(trackers).Where(node => node.Zone != trackers[0].Zone).ToArray();
        simulation.Nodes.Except(trackers).Except(askers).First().Node!.Announce(key);
        simulation.RunFor(TimeSpan.FromSeconds(1));
        Ask(simulation, askers[0], key).Ordinal.ShouldBe(1u);
        RoleAssignment? role = null;

        simulation.Network.IsUdpCut = (from, to) => from == trackers[0].Index && to == askers[1].Index;
        askers[1].Node!.AskRole(Question(key, 1) with { IsPatient = isPatient }, s_patience, result => role = result);
        simulation.RunFor(TimeSpan.FromMilliseconds(silenceMs));
        simulation.Network.IsUdpCut = null;
        simulation.RunFor(s_patience);

        role.ShouldNotBeNull().Kind.ShouldBe(RoleKind.Child);
        role.Ordinal.ShouldBe(ordinal);
    }

    private static RoleQuestion Question(DirectoryKey key, ulong request, QuestionReason reason = QuestionReason.First, long offset = 0, long size = 0, int load = 0, string[]? avoid = null) =>
        new(key, request, offset, size, reason, load, avoid ?? []);

    private static Dictionary<string, RoleAssignment> AskAll(Simulation.Simulation simulation, DirectoryKey key, int nodes = int.MaxValue, long size = 0)
    {
        var roles = new Dictionary<string, RoleAssignment>(StringComparer.Ordinal);
        foreach (var node in simulation.Nodes.Take(nodes))
        {
            node.Node!.AskRole(Question(key, 1, size: size), s_patience, role => roles[node.Name] = role);
        }

        return roles;
    }

    private static RoleAssignment Ask(
        Simulation.Simulation simulation, SimulatedNode asker, DirectoryKey key, ulong request = 1, QuestionReason reason = QuestionReason.First, long offset = 0,
        TimeSpan? within = null, string[]? avoid = null)
    {
        RoleAssignment? assigned = null;
        asker.Node!.AskRole(Question(key, request, reason, offset, avoid: avoid), s_patience, role => assigned = role);
        simulation.RunFor(within ?? s_roundTrip);
        return assigned.ShouldNotBeNull();
    }
}
