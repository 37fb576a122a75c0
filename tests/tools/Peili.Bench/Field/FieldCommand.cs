using System.Globalization;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Security;
using Peili.Reporting;
using Spectre.Console;

namespace Peili.Bench.Field;

/// <summary>
/// <c>make bench ARGS=field</c>: pulls by CRI with and without agents, for each network, shape of image and situation. Each row runs
/// exactly once. The exit status is 1 if a target was missed.
/// </summary>
internal static class FieldCommand
{
    private const string Usage = "field [--containerd 1.6|1.7|2.1] [--only TEXT[|TEXT...]]";

    public static Task<int> RunAsync(IReadOnlyList<string> arguments) => BenchArguments.RunAsync(arguments, Usage, MeasureAsync);

    private static async Task<int> MeasureAsync(BenchArguments arguments, CancellationToken cancellationToken)
    {
        var only = arguments.GetText("--only", "").Split('|');
        var rows = FieldRow.All.Where(row => only.Any(part => row.Name.Contains(part, StringComparison.OrdinalIgnoreCase))).ToArray();
        if (rows.Length == 0)
        {
            throw new FormatException($"--only matches no row. Rows have names such as {FieldRow.All.First().Name}");
        }

        var screen = new Screen();
        screen.Step($"starting {FieldCluster.NodesPerGroup} nodes with agents and as many without, for {rows.Length} rows");
        var options = new ClusterOptions { Nodes = 2 * FieldCluster.NodesPerGroup, Node = new() { Containerd = arguments.Release } };
        await using var cluster = await Cluster.StartAsync(options, cancellationToken);
        await using var links = await WideAreaNetwork.StartAsync(
            [.. cluster.Nodes.Select(node => node.Machine), cluster.Upstream.Machine], cancellationToken);
        using var authority = new CertificateAuthority();
        var field = new FieldCluster(cluster, links, authority);
        await field.WriteHostsAsync(cancellationToken);
        await field.StartAgentsAsync(cancellationToken);

        var table = screen.NewTable("row", ">failed", ">without", ">upstream", ">without", ">time", ">without");
        List<Figure> figures = [];
        foreach (var network in rows.GroupBy(row => row.Network))
        {
            await field.MoveToAsync(network.Key, cancellationToken);
            foreach (var row in network)
            {
                var (with, without) = await field.RunAsync(row, cancellationToken);
                string[] ours = Describe(with), theirs = Describe(without);
                screen.Step($"{row.Name}: {string.Join(", ", ours)}; without agents {string.Join(", ", theirs)}");
                with.Errors.Take(3).ToList().ForEach(screen.Verbatim);
                if (row.Judge(with, without).Any(figure => figure.Target?.IsMetBy(figure.Value) == false))
                {
                    (await field.DescribePullsAsync(row, cancellationToken)).ForEach(screen.Verbatim);
                }

                table.AddRow(row.Name, ours[0], theirs[0], ours[1], theirs[1], ours[2], theirs[2]);
                figures.AddRange(row.Judge(with, without));
            }
        }

        figures.Add(new Figure("field.agents_ended", "agents that ended", field.AgentsEnded, "agents", Target.AtMost(0)));
        screen.Show(table);
        return FigureTable.Report(screen, figures);
    }

    private static string[] Describe(FieldPulls pulls) =>
    [
        string.Create(CultureInfo.InvariantCulture, $"{pulls.Errors.Count} of {pulls.Count}"),
        string.Create(CultureInfo.InvariantCulture, $"{pulls.UpstreamRatio:0.00} x"),
        string.Create(CultureInfo.InvariantCulture, $"{pulls.Duration.TotalSeconds:0.0} s"),
    ];
}
