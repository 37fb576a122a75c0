using System.Globalization;
using Peili.Overlay.Simulation;

namespace Peili.Overlay.Tests;

/// <summary>
/// One faulty member with valid keys brings no healthy one down: none crashes (errors end the simulation), exceeds its memory, loses a lookup of
/// a healthy holder, or takes a healthy member for dead. `make fuzz` takes other seeds, and longer.
/// </summary>
public sealed class FaultyMemberTests
{
    private static readonly int Seed = int.Parse(Environment.GetEnvironmentVariable("PEILI_FUZZ_SEED") ?? "1", CultureInfo.InvariantCulture);

    private static readonly int Seconds =
        int.Parse(Environment.GetEnvironmentVariable("PEILI_FUZZ_ROUNDS") ?? "3000", CultureInfo.InvariantCulture) / 100;

    [Fact]
    public void Healthy_members_go_on_whatever_one_faulty_member_says()
    {
        using var simulation = FactFromSimulation.Settled(12, (ulong)Seed);
        var healthy = simulation.Nodes.SkipLast(1).ToArray();
        foreach (var node in healthy)
        {
            node.Held.AddRange(Enumerable.Range(0, 20).Select(_ => simulation.NewKey()));
            node.Node!.Announce([.. node.Held]);
        }

        simulation.RunFor(TimeSpan.FromSeconds(6));
        var faulty = new FaultyMember(simulation, simulation.Nodes[^1]);
        faulty.Begin(TimeSpan.FromMilliseconds(20));
        for (var second = 0; second < Seconds; second++)
        {
            simulation.RunFor(TimeSpan.FromMilliseconds(975));
            var (asker, owner) = (healthy[second % healthy.Length], healthy[(second + 1 + (second / healthy.Length % 10)) % healthy.Length]);
            asker.NamesFound(simulation, owner.Held[second % 20]).ShouldContain(owner.Name, $"second {second}, {asker.Name} asks");
            foreach (var viewer in healthy)
            {
                healthy.Where(node => viewer.Sees(node)?.IsLive != true).Select(node => node.Name).ShouldBeEmpty($"second {second}, in the view of {viewer.Name}");
            }
        }

        faulty.Sent.ShouldBeGreaterThan(Seconds * 50);
        healthy.ShouldAllBe(node => node.Node!.RecordsHeld < 100_000 && node.Node.GetMembers().Count == 12);
    }
}
