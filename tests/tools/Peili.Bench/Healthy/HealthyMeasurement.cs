using System.Globalization;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Healthy;

/// <summary>
/// Measures pulls of small images by CRI from a healthy registry, relative to a node without an agent. Each round has new images, and
/// reverses the order of the nodes. Of the images that are pulled in turn, each is a round.
/// </summary>
internal sealed class HealthyMeasurement(HealthyCluster nodes, TokenRegistry registry, Screen screen, CancellationToken cancellationToken)
{
    private static readonly Series s_serial = new("12 images in turn", Rounds: 12, Images: 1, RoundTripMilliseconds: 25);
    private static readonly Series s_parallel = new("12 images at once", Rounds: 3, Images: 12, RoundTripMilliseconds: 25);
    private static readonly Series s_twenty = new("20 images at once", Rounds: 3, Images: 20, RoundTripMilliseconds: 50)
    {
        PrivateImages = 10,
        HasColdPulls = false,
    };

    public static async Task<IReadOnlyList<Figure>> RunAsync(Screen screen, CancellationToken cancellationToken)
    {
        screen.Step("starting a registry with HTTPS and tokens, two nodes with agents and one without");
        await using var cluster = await Cluster.StartAsync(new ClusterOptions { Nodes = 0 }, cancellationToken);
        using var authority = new CertificateAuthority();
        await using var registry = new TokenRegistry(cluster.Upstream.Machine, authority);
        await registry.StartAsync(cancellationToken);
        var nodes = new HealthyCluster(cluster, registry);
        await nodes.StartAsync(authority, cancellationToken);

        var measurement = new HealthyMeasurement(nodes, registry, screen, cancellationToken);
        var serial = await measurement.MeasureSeriesAsync(s_serial);
        var parallel = await measurement.MeasureSeriesAsync(s_parallel);
        var twenty = await measurement.MeasureSeriesAsync(s_twenty);
        var table = new PageTable("a node pulls", "without Peili", "with Peili");
        AddRows(table, "one image", serial);
        AddRows(table, "twelve images at once", parallel);
        PerformancePage.Table = table;

        var twentyRatios = twenty.Select(round => (round.Peer + round.Always) / (round.Control + round.ControlAlways));
        return [.. Judge("serial", serial), .. Judge("parallel", parallel), HealthyTargets.Judge("healthy.twenty.ratio", twentyRatios)];
    }

    private static void AddRows(PageTable table, string images, List<HealthyRound> rounds)
    {
        table.Add($"{images} that a peer has", Median(round => round.Control), Median(round => round.Peer));
        table.Add($"{images} that no node has", Median(round => round.Control), Median(round => round.Cold));
        table.Add($"{images} that it has already", Median(round => round.ControlAlways), Median(round => round.Always));

        string Median(Func<HealthyRound, double> seconds) => PageTable.Seconds(rounds.Select(seconds).Median());
    }

    private static Figure[] Judge(string mode, List<HealthyRound> rounds) =>
    [
        HealthyTargets.Judge($"healthy.peer.{mode}.ratio", rounds.Select(round => round.Peer / round.Control)),
        HealthyTargets.Judge($"healthy.always.{mode}.ratio", rounds.Select(round => round.Always / round.ControlAlways)),
        HealthyTargets.Judge($"healthy.cold.{mode}.ratio", rounds.Select(round => round.Cold / round.Control)),
    ];

    private static string Describe(HealthyRound round, Series series)
    {
        var cold = series.HasColdPulls ? $", cold {Format(round.Cold)}" : "";
        return $"peer {Format(round.Peer)}{cold}, control {Format(round.Control)}; "
            + $"again {Format(round.Always)}, control {Format(round.ControlAlways)}";

        static string Format(double seconds) => string.Create(CultureInfo.InvariantCulture, $"{seconds:0.00} s");
    }

    /// <summary>Runs the steps of a round, in reverse order if its index is odd.</summary>
    private static async Task AlternateAsync(int index, params IEnumerable<Func<Task>> steps)
    {
        foreach (var step in int.IsOddInteger(index) ? steps.Reverse() : steps)
        {
            await step();
        }
    }

    private async Task<List<HealthyRound>> MeasureSeriesAsync(Series series)
    {
        screen.Step($"{series.Name}, {series.RoundTripMilliseconds} ms a request:");
        var rounds = await PrepareAsync(series);
        registry.RoundTrip = TimeSpan.FromMilliseconds(series.RoundTripMilliseconds);
        foreach (var (index, round) in rounds.Index())
        {
            await AlternateAsync(
                index,
                async () => round.Peer = await TimeAsync(nodes.Puller, round.HeldImages),
                async () => round.Control = await TimeAsync(nodes.Control, round.HeldImages),
                async () => round.Cold = await TimeAsync(nodes.Puller, round.ColdImages));
        }

        // A pass of its own, so that no pull profits from the registry's answer to the pull just before.
        foreach (var (index, round) in rounds.Index())
        {
            await AlternateAsync(
                index,
                async () => round.Always = await TimeAsync(nodes.Puller, round.HeldImages),
                async () => round.ControlAlways = await TimeAsync(nodes.Control, round.HeldImages));
            screen.Step(Describe(round, series));
        }

        return rounds;
    }

    private async Task<List<HealthyRound>> PrepareAsync(Series series)
    {
        registry.RoundTrip = TimeSpan.Zero;
        List<HealthyRound> rounds = [];
        while (rounds.Count < series.Rounds)
        {
            var held = await nodes.PublishAsync(series.Images, series.PrivateImages, cancellationToken);
            var cold = await nodes.PublishAsync(series.HasColdPulls ? series.Images : 0, series.PrivateImages, cancellationToken);
            rounds.Add(new HealthyRound(held, cold));
        }

        await nodes.HoldAsync([.. rounds.SelectMany(round => round.HeldImages)], cancellationToken);
        await nodes.SettleAsync(cancellationToken);
        return rounds;
    }

    private async Task<double> TimeAsync(ClusterNode node, List<PushedImage> images)
    {
        // Pulls in turn keep the agent's pooled connections. Pulls at once begin without any.
        if (images.Count > 1)
        {
            await nodes.SettleAsync(cancellationToken);
        }

        return await HealthyCluster.PullAsync(node, images, cancellationToken);
    }

    /// <summary>Rounds in which a node pulls the same number of images at once.</summary>
    private sealed record Series(string Name, int Rounds, int Images, int RoundTripMilliseconds)
    {
        public int PrivateImages { get; init; }

        public bool HasColdPulls { get; init; } = true;
    }
}
