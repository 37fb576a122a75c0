using Peili.Overlay.Core;

namespace Peili.Overlay.Simulation.Scenarios;

/// <summary>
/// A build node over the weeks: blobs come and go by the thousand, and in the middle of it every number that counts up comes to its end and begins again.
/// What it holds is found and what it has no more is not, and nothing is left behind.
/// </summary>
internal static class BuildNode
{
    private const int Members = 6;
    private const int Step = 1000;
    private const int Held = 5 * Step;

    public static void Run(Figures figures, string name, ulong seed, int announcements)
    {
        using var simulation = new Simulation(seed);
        simulation.AddSettled(Members);
        var (builder, asker) = (simulation.Nodes[0], simulation.Nodes[^1]);
        BringEndsNear(simulation, builder, announcements);
        var held = new Queue<DirectoryKey>();
        var (wrong, stale, asked) = (0, 0, 0);
        for (var announced = 0; announced < announcements; announced += Step)
        {
            var built = Enumerable.Range(0, Step).Select(_ => new DirectoryKey(simulation.Random.Next(), simulation.Random.Next(), 0, 0)).ToArray();
            builder.Node!.Announce(built);
            Array.ForEach(built, held.Enqueue);
            var removed = new List<DirectoryKey>();
            while (held.Count > Held)
            {
                removed.Add(held.Dequeue());
            }

            builder.Node.Withdraw([.. removed]);
            var gone = removed.LastOrDefault();

            builder.Node.TellOfChange();
            simulation.RunFor(TimeSpan.FromSeconds(2));
            asked++;
            asker.Node!.Lookup(held.Peek(), result => wrong += result.Outcome == LookupOutcome.Found ? 0 : 1);
            asker.Node.Lookup(gone, result => stale += result.Outcome == LookupOutcome.Found ? 1 : 0);
            builder.Node.Lookup(gone, result => stale += result.Outcome == LookupOutcome.Found ? 1 : 0);
            simulation.RunFor(TimeSpan.FromMilliseconds(30));
        }

        simulation.RunFor(TimeSpan.FromMinutes(2));
        figures.Add($"{name}.announcements", announcements);
        figures.Add($"{name}.lookups", asked);
        figures.Add($"{name}.lookup.wrong", wrong, 0);
        figures.Add($"{name}.lookup.stale", stale, 0);
        figures.Add($"{name}.records.most", simulation.Nodes.Max(node => node.Node!.RecordsHeld), Held);
        figures.Add($"{name}.records.least", -simulation.Nodes.Sum(node => node.Node!.RecordsHeld), -3 * Held);
        figures.Add($"{name}.given_up", builder.Node!.Counters.AnnouncementsGivenUp, 0);
        figures.Add($"{name}.numbers_left", CountNotBegunAgain(builder, announcements), 0);
    }

    /// <summary>Numbers of four bytes, halfway of what is to come before their end.</summary>
    private static void BringEndsNear(Simulation simulation, SimulatedNode builder, int announcements)
    {
        var core = builder.Node!.Core;
        core.Publisher.Sequence = uint.MaxValue - (uint)announcements;
        foreach (var numbers in NumbersOf(builder))
        {
            numbers.Last = uint.MaxValue - (uint)(announcements / Step / 2);
        }

        var most = uint.MaxValue / 2;
        foreach (var node in simulation.Nodes)
        {
            var member = node.Node!.Core.View.FindSession(core.SelfRecord.Session);
            node.Node.Core.View.Set(member, most - (uint)(announcements / Step / 2), MemberState.Alive, MemberStatus.Ready, node.Node.Core.Now);
        }
    }

    private static int CountNotBegunAgain(SimulatedNode builder, int announcements) =>
        NumbersOf(builder).Count(numbers => numbers.Last > int.MaxValue) + (builder.Node!.Core.Publisher.Sequence > 2 * (uint)announcements ? 1 : 0);

    /// <summary>Those that a builder uses in each step; questions for a role are none of them.</summary>
    private static NumberSource[] NumbersOf(SimulatedNode builder)
    {
        var core = builder.Node!.Core;
        return [core.Pings.Numbers, core.Publisher.Numbers, core.Lookups.Numbers];
    }
}
