using System.Globalization;
using Peili.Bench.Results;
using Peili.LocalCluster.Kubernetes;
using Peili.Reporting;

namespace Peili.Bench.NewNodes;

/// <summary>
/// <c>make bench ARGS=new-node</c>: how soon a new node pulls from a peer and loses its startup taint. The control is a plain DaemonSet
/// with the agent's image, on new nodes that take turns with the others. The exit status is 1 if a target was missed.
/// </summary>
internal static class NewNodeCommand
{
    private const string Usage = "new-node [--rounds 3]";

    public static Task<int> RunAsync(IReadOnlyList<string> arguments) => BenchArguments.RunAsync(arguments, Usage, MeasureAsync);

    private static async Task<int> MeasureAsync(BenchArguments arguments, CancellationToken cancellationToken)
    {
        var rounds = (int)arguments.GetNumber("--rounds", 3, max: 10);
        if (rounds < 1)
        {
            throw new FormatException("--rounds is below 1");
        }

        if (KubernetesCluster.WhyNot() is { } reason)
        {
            throw new InvalidOperationException(reason);
        }

        var screen = new Screen();
        var registry = await MeasureRoundsAsync(screen, fromRegistry: true, rounds, cancellationToken);
        var plugin = await MeasureRoundsAsync(screen, fromRegistry: false, rounds, cancellationToken);
        Round[] all = [.. registry, .. plugin];
        var taintDelay = all.Max(round => round.Untainted - round.Served);
        Figure[] figures =
        [
            new("newnode.control.s", "until a plain DaemonSet runs on it", all.Select(round => round.Control).Median(), "s"),
            new("newnode.registry.s", "extra for Peili, if installed from a registry", DelayOf(registry), "s", Target.AtMost(1)),
            new("newnode.plugin.s", "extra for Peili, if installed by the plugin", DelayOf(plugin), "s", Target.AtMost(4)),
            new("newnode.taint.s", "extra until the startup taint is gone, at worst", taintDelay, "s", Target.AtMost(0.7)),
        ];
        PerformancePage.Table = new PageTable("on a new node", "time");
        foreach (var figure in figures)
        {
            PerformancePage.Table.Add(figure.What, PageTable.Seconds(figure.Value));
        }

        return FigureTable.Report(screen, figures);
    }

    private static async Task<List<Round>> MeasureRoundsAsync(Screen screen, bool fromRegistry, int count, CancellationToken token)
    {
        screen.Step(fromRegistry ? "installing Peili from a registry" : "installing Peili from the plugin");
        var options = new KubernetesClusterOptions { Nodes = 1, Node = NewNodeCluster.InPool("peili") };
        await using var kubernetes = await KubernetesCluster.StartAsync(options, token);
        await using var watch = new NodeWatch(kubernetes.KubeConfig);
        var cluster = new NewNodeCluster(kubernetes, watch, token);
        await cluster.PrepareAsync(fromRegistry);
        var rounds = new List<Round>();
        while (rounds.Count < count)
        {
            var control = await cluster.MeasureControlAsync();
            var (served, untainted) = await cluster.MeasureMirrorAsync();
            rounds.Add(new Round(control, served, untainted));
            screen.Step(string.Create(
                CultureInfo.InvariantCulture, $"control {control:0.00} s, a peer serves {served:0.00} s, no taint {untainted:0.00} s"));
        }

        return rounds;
    }

    private static double DelayOf(List<Round> rounds) =>
        rounds.Select(round => round.Served).Median() - rounds.Select(round => round.Control).Median();

    private sealed record Round(double Control, double Served, double Untainted);
}
