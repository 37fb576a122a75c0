using System.Globalization;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Soak;

/// <summary>
/// <c>make soak</c>: five nodes pull and remove images while faults are injected. The seed fixes the order of the faults, not their
/// timing. The exit status is 1 if a pull failed that had to succeed, an agent ended unasked, a problem stayed in a status after the
/// last repair, or memory or descriptors grew.
/// </summary>
internal static class SoakCommand
{
    private const string Usage = "soak [--containerd 1.6|1.7|2.1] [--seed N] [--minutes N] [--rtt MILLISECONDS] [--loss SHARE]";
    private const int Images = 24;

    private static readonly long[] s_layerSizes = [500, 20_000, 300_000, 1_500_000, 6_000_000];

    /// <summary>The time for connections and transfers to end before the last sample.</summary>
    private static readonly TimeSpan s_rest = TimeSpan.FromSeconds(15);

    public static Task<int> RunAsync(IReadOnlyList<string> arguments) => BenchArguments.RunAsync(arguments, Usage, SoakAsync);

    private static async Task<int> SoakAsync(BenchArguments arguments, CancellationToken cancellationToken)
    {
        var seed = (int)arguments.GetNumber("--seed", 1, int.MaxValue);
        var duration = TimeSpan.FromMinutes(arguments.GetNumber("--minutes", 20, 7 * 24 * 60));
        var (roundTrip, loss) = (arguments.GetNumber("--rtt", 0, 10_000), arguments.GetNumber("--loss", 0, 1));
        var (random, screen) = (new Random(seed), new Screen());
        screen.Step(string.Create(CultureInfo.InvariantCulture, $"seed {seed}, {duration}, {roundTrip} ms and {loss:P1} loss"));

        var options = new ClusterOptions { Nodes = 5, Node = new() { Containerd = arguments.Release } };
        await using var cluster = await Cluster.StartAsync(options, cancellationToken);
        await using var links = await WideAreaNetwork.StartAsync(
            [.. cluster.Nodes.Select(node => node.Machine), cluster.Upstream.Machine], cancellationToken);
        using var authority = new CertificateAuthority();
        var agents = new AgentOptions
        {
            Program = SoakAgents.WriteLauncher(cluster.Directory),
            Security = new SecurityFiles(Path.Combine(cluster.Directory, "security"), authority),
            ExtraArguments = ["--log-level=debug"],
        };
        await Task.WhenAll(cluster.Nodes.Select(node => node.Agent.StartAsync(agents, cancellationToken)));
        var images = await PublishAsync(cluster, random, cancellationToken);
        await cluster.WaitJoinedAsync(cancellationToken);

        var betweenNodes = roundTrip > 0 || loss > 0 ? new WideAreaLink(TimeSpan.FromMilliseconds(roundTrip), loss) : null;
        var faults = new FaultInjector(cluster, [.. images.Select(image => image.Image)], links, betweenNodes, duration, screen);
        await faults.PartitionAsync([], cancellationToken);
        var workload = new SoakWorkload(images, faults, screen);
        var problems = new ProblemWatcher(cluster.Nodes, screen);
        DisturbanceKind[] stops = [DisturbanceKind.Agent, DisturbanceKind.PowerLoss, DisturbanceKind.Containerd, DisturbanceKind.Partition];
        DisturbanceKind[] others = [.. Enum.GetValues<DisturbanceKind>().Except([.. stops, DisturbanceKind.Upstream])];
        var running = Task.WhenAll(
        [
            .. cluster.Nodes.Select(node => workload.RunAsync(node, new Random(random.Next()), cancellationToken)),
            faults.RunAsync(stops, new Random(random.Next()), cancellationToken),
            faults.RunAsync([DisturbanceKind.Upstream], new Random(random.Next()), cancellationToken),
            faults.RunAsync(others, new Random(random.Next()), cancellationToken),
            problems.RunAsync(() => faults.IsOver, cancellationToken),
        ]);
        await Task.WhenAny(running, Task.Delay(duration * 0.3, cancellationToken));
        var early = Sample(cluster);
        await running;
        await Task.Delay(s_rest, cancellationToken);
        var growth = Sample(cluster).Zip(early, (last, first) => (MiB: last.MiB - first.MiB, Files: last.Files - first.Files)).ToArray();
        await screen.FollowAsync("waiting for the agents' problems to clear", problems.WaitUntilClearAsync(cancellationToken));
        await faults.RestartEndedAgentsAsync(cancellationToken);
        return FigureTable.Report(
            screen,
            [
                new Figure("soak.pulls", "pulls that had to succeed", workload.Required, "pulls", Target.AtLeast(1)),
                new Figure("soak.outage_pulls", "of them, in an outage", workload.InOutage, "pulls"),
                new Figure("soak.failed", "of them, failed", workload.Failed, "pulls", Target.AtMost(0)),
                new Figure("soak.agents_ended", "agents that ended unasked", faults.AgentsEndedUnasked, "agents", Target.AtMost(0)),
                new Figure("soak.problems", "problems in the agents' statuses", problems.Seen, "problems"),
                new Figure("soak.problems_left", "of them, never cleared", problems.Remaining, "problems", Target.AtMost(0)),
                new Figure("soak.memory_mib", "growth of an agent's memory", growth.Max(agent => agent.MiB), "MiB", Target.AtMost(16)),
                new Figure("soak.files", "growth of its open files", growth.Max(agent => agent.Files), "files", Target.AtMost(30)),
            ]);
    }

    private static async Task<List<PushedImage>> PublishAsync(Cluster cluster, Random random, CancellationToken cancellationToken)
    {
        var images = new List<PushedImage>();
        for (var number = 0; number < Images; number++)
        {
            var sizes = random.GetItems(s_layerSizes, random.Next(1, 6));
            var recipe = new ImageRecipe { Seed = number + 1, Layers = [.. sizes.Select(size => new LayerRecipe(size))] };
            var repository = string.Create(CultureInfo.InvariantCulture, $"soak/app{number / 2}");
            images.Add(await cluster.PublishAsync(recipe, repository, number % 2 == 0 ? "v1" : "v2", cancellationToken));
        }

        return images;
    }

    /// <summary>Returns memory and open files of the agents that are never killed; zero for one that has ended.</summary>
    private static (double MiB, int Files)[] Sample(Cluster cluster) =>
    [
        .. cluster.Nodes.Take(FaultInjector.SteadyNodes).Select(node => node.Agent).Select(agent => agent.IsRunning
            ? (agent.Process.ReadUsage().ResidentBytes / 1048576.0, Directory.GetFileSystemEntries($"/proc/{agent.Process.Id}/fd").Length)
            : (0, 0)),
    ];
}
