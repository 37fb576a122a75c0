using Peili.Overlay.ColdStart;

namespace Peili.Overlay.Tests;

/// <summary>Power is back, a rollout, a new cluster: nobody knows the directory, for there is none yet.</summary>
[Tier(Tier.E2E)]
public sealed class StartTogetherTests
{
    /// <summary>At once or one after the other, with the same seeds or each with the next one as its only seed.</summary>
    [Theory]
    [InlineData(2, 0, false)]
    [InlineData(3, 0, false)]
    [InlineData(3, 0, true)]
    [InlineData(3, 400, true)]
    [InlineData(8, 700, false)]
    [InlineData(30, 0, false)]
    [InlineData(30, 0, true)]
    [InlineData(30, 100, false)]
    public void Members_that_start_together_find_what_the_others_hold_within_two_seconds(int members, int millisecondsBetween, bool inRing)
    {
        using var simulation = StartTogether(members, digests: 200, TimeSpan.FromMilliseconds(millisecondsBetween), inRing);
        simulation.RunFor(TimeSpan.FromSeconds(2));
        for (var at = 0; at < members; at += Math.Max(1, members / 3))
        {
            var (asker, owner) = (simulation.Nodes[at], simulation.Nodes[(at + members - 1) % members]);
            for (var blob = 0; blob < 12; blob++)
            {
                asker.NamesFound(simulation, owner.Held[blob]).ShouldBe([owner.Name], $"blob {blob} of one image, {asker.Name} asks");
            }
        }
    }

    /// <summary>All nodes want the same images then. Without roles each of them would fetch them from upstream.</summary>
    [Theory]
    [InlineData(2, 0, false)]
    [InlineData(3, 0, true)]
    [InlineData(3, 400, true)]
    [InlineData(8, 700, false)]
    [InlineData(30, 0, false)]
    [InlineData(30, 100, true)]
    public void Members_that_start_together_share_one_download_after_two_seconds(int members, int millisecondsBetween, bool inRing)
    {
        using var simulation = StartTogether(members, digests: 10, TimeSpan.FromMilliseconds(millisecondsBetween), inRing);
        simulation.RunFor(TimeSpan.FromSeconds(2));
        var origins = new List<int>();
        for (var blob = 0; blob < 12; blob++)
        {
            var key = simulation.NewKey();
            var roles = new List<RoleAssignment>();
            foreach (var node in simulation.Nodes)
            {
                node.Node!.AskRole(new RoleQuestion(key, 1, 0, 0, QuestionReason.First, 0, []), TimeSpan.FromSeconds(2), roles.Add);
            }

            simulation.RunFor(TimeSpan.FromMilliseconds(200));
            roles.Count.ShouldBe(members);
            roles.ShouldNotContain(assignment => assignment.Kind == RoleKind.None);
            origins.Add(roles.Count(assignment => assignment.Kind == RoleKind.Origin));
        }

        origins.ShouldAllBe(count => count == 1);
    }

    /// <summary>None knows more than the others, so further calls would only cost CPU time.</summary>
    [Theory]
    [InlineData(3, 400_000)]
    [InlineData(30, 1_000_000)]
    public void Members_that_start_together_do_not_ask_each_other_again_and_again(int members, int mostBytes)
    {
        using var simulation = StartTogether(members, digests: 10, TimeSpan.Zero, inRing: false);
        simulation.RunFor(TimeSpan.FromSeconds(15));
        simulation.Nodes.Max(node => node.Node!.Counters.BulkBytesSent).ShouldBeLessThan(mostBytes);
        simulation.Nodes.ShouldAllBe(node => node.Sees(node)!.Status == MemberStatus.Ready);
        simulation.Nodes[0].Find(simulation, simulation.NewKey()).Outcome.ShouldBe(LookupOutcome.NotFound, "by now they know");
    }

    /// <summary>The first one may complete its own join while the second is not a tracker yet.</summary>
    [Fact]
    public void A_member_that_started_alone_becomes_sure_whenever_the_second_one_arrives()
    {
        for (var delay = 0; delay <= 800; delay += 20)
        {
            using var simulation = new Simulation.Simulation(1);
            var (first, second) = (simulation.Add(), simulation.Add());
            second.Seeds = [first.Address];
            first.Start();
            simulation.RunFor(TimeSpan.FromMilliseconds(delay));
            second.Start();
            simulation.RunFor(TimeSpan.FromSeconds(15));

            first.Find(simulation, simulation.NewKey()).Outcome.ShouldBe(LookupOutcome.NotFound, $"the second started after {delay} ms");
        }
    }

    private static Simulation.Simulation StartTogether(int members, int digests, TimeSpan between, bool inRing)
    {
        var simulation = new Simulation.Simulation(1);
        for (var count = 0; count < members; count++)
        {
            simulation.Add($"zone-{count % 3}").Held.AddRange(Enumerable.Range(0, digests).Select(_ => simulation.NewKey()));
        }

        for (var count = 0; count < members; count++)
        {
            simulation.Nodes[count].Seeds = inRing ? [simulation.Nodes[(count + 1) % members].Address] : [.. simulation.Nodes.Take(3).Select(node => node.Address)];
            simulation.Nodes[count].Start();
            simulation.RunFor(between);
        }

        return simulation;
    }
}
