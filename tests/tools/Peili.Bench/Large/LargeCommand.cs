using System.Globalization;
using System.Text.Json;
using Peili.Bench.Measurements;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.Reporting;

namespace Peili.Bench.Large;

/// <summary>
/// Large blobs: from several nodes that have them, to several that want them, through two agents against two nginx, and unpacked. Exit
/// status 0: all targets were met;
/// 1: a target was missed, or it could not measure; 64: it was told nonsense.
/// </summary>
internal static class LargeCommand
{
    private const string Sources = "sources";
    private const string Herd = "herd";
    private const string Pair = "pair";
    private const string Unpack = "unpack";
    private const string Staging = "staging";
    private const string Layers = "layers";
    private const string Model = "model";
    private const int Failure = 1;
    private const int Usage = 64;
    private const int HerdNodes = 8;
    private const int HerdLayers = 3;
    private const long Megabyte = 1_000_000;
    private const int PullerFactor = 5;
    private static readonly int[] s_holders = [1, 2, 4];

    public static async Task<int> RunAsync(IReadOnlyList<string> arguments)
    {
        var release = ContainerdRelease.V1_6;
        var only = "";

        // Zero selects the default of each measurement.
        long megabytes = 0, link = 0;
        for (var at = 0; at < arguments.Count; at += 2)
        {
            var value = arguments.ElementAtOrDefault(at + 1);
            var isKnown = arguments[at] switch
            {
                "--containerd" => value is "1.6" or "1.7" or "2.1" && Enum.TryParse($"V{value.Replace('.', '_')}", out release),
                "--megabytes" => long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out megabytes)
                    && megabytes is >= 100 and <= 200_000,
                "--link" => long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out link) && link is >= 10 and <= 10_000,
                "--only" => (only = value ?? "") is Sources or Herd or Pair or Unpack or Staging or Layers or Model,
                _ => false,
            };
            if (!isKnown)
            {
                const string Options = "[--containerd 1.6|1.7|2.1] [--megabytes 100-200000] [--link 10-10000]";
                return Refuse($"usage: large {Options} [--only sources|herd|pair|unpack|staging|layers|model]", Usage);
            }
        }

        if (Cluster.WhyNot(release) is { } reason)
        {
            return Refuse(reason, Failure);
        }

        using var interruption = new Interruption();
        try
        {
            return await RunAsync(release, megabytes, link, only, new Screen(), interruption.Token);
        }
        catch (Exception) when (interruption.Token.IsCancellationRequested)
        {
            return Refuse("interrupted", Interruption.ExitStatus);
        }
        catch (Exception exception) when (exception is InvalidOperationException or IOException or TimeoutException or JsonException)
        {
            return Refuse(exception.Message, Failure);
        }
    }

    private static async Task<int> RunAsync(
        ContainerdRelease release, long megabytes, long link, string only, Screen screen, CancellationToken cancellationToken)
    {
        var size = Mega(megabytes, otherwise: 2000);
        var linkBits = Mega(link, otherwise: 200);
        List<Figure> figures = [];
        if (only is "" or Sources)
        {
            figures.AddRange(await MeasureSourcesAsync(release, size, linkBits, screen, cancellationToken));
        }

        if (only is "" or Herd)
        {
            figures.AddRange(await MeasureHerdAsync(release, size, linkBits, screen, cancellationToken));
        }

        if (only is "" or Pair)
        {
            await using var bench = await Workbench.CreateAsync(release, screen, cancellationToken);
            figures.AddRange(await PairMeasurement.RunAsync(bench, screen, cancellationToken));
        }

        if (only is "" or Unpack)
        {
            figures.AddRange(await UnpackMeasurement.RunAsync(release, screen, cancellationToken));
        }

        if (only is "" or Staging)
        {
            // Two processors cannot fill three faster links while containerd stores the bytes.
            var stagingBits = Mega(link, otherwise: 100);
            var stagingSize = Mega(megabytes, otherwise: 500);
            figures.AddRange(await StagingMeasurement.RunAsync(release, stagingSize, stagingBits, screen, cancellationToken));
        }

        if (only is "" or Layers)
        {
            figures.AddRange(await StagedLayersMeasurement.RunAsync(release, linkBits, screen, cancellationToken));
        }

        if (only is "" or Model)
        {
            figures.AddRange(await ModelMeasurement.RunAsync(release, size, screen, cancellationToken));
        }

        return FigureTable.Report(screen, figures);
    }

    /// <summary>One node pulls a blob that one, two and four others have, whose links are a fifth of its own.</summary>
    private static async Task<IReadOnlyList<Figure>> MeasureSourcesAsync(ContainerdRelease release, long size, long linkBits, Screen screen, CancellationToken cancellationToken)
    {
        screen.Step($"starting {1 + s_holders[^1]} nodes; a blob of {size / Megabyte} MB, links of {linkBits / Megabyte} Mbit/s, of {linkBits * PullerFactor / Megabyte} Mbit/s for who pulls");
        await using var cluster = await LargeCluster.StartAsync(1 + s_holders[^1], release, cancellationToken);
        var image = await cluster.PublishAsync(1, size, cancellationToken);
        var puller = cluster.Nodes[0];
        var seconds = new List<double>();
        foreach (var holders in s_holders)
        {
            foreach (var node in cluster.Nodes.Skip(1 + seconds.Count).Take(holders - seconds.Count))
            {
                await cluster.HoldAsync(node, image, cancellationToken);
            }

            foreach (var node in cluster.Nodes)
            {
                await node.Machine.LimitSendingAsync(node == puller ? linkBits * PullerFactor : linkBits, cancellationToken);
            }

            await cluster.LimitUpstreamAsync(linkBits, cancellationToken);
            await puller.Machine.LimitReceivingAsync(linkBits * PullerFactor, cancellationToken);
            await cluster.ForgetRequestsAsync(cancellationToken);
            seconds.Add((await cluster.PullAsync([puller], image, cancellationToken)).TotalSeconds);
            var upstream = await cluster.ReadUpstreamRatioAsync(image, cancellationToken);
            screen.Line(string.Create(CultureInfo.InvariantCulture, $"{holders} nodes have it: {seconds[^1]:0.0} s, {size * 8 / seconds[^1] / 1e6:0} Mbit/s; upstream sent {upstream:0.00} x"));
            await LargeCluster.RemoveAsync([puller], image, cancellationToken);
            await cluster.LimitUpstreamAsync(null, cancellationToken);
            foreach (var node in cluster.Nodes)
            {
                await node.Machine.LimitSendingAsync(null, cancellationToken);
            }
        }

        return
        [
            new("large.sources.2", "a blob that two nodes have, speed / one has it", seconds[0] / seconds[1], "x", Target.AtLeast(1.9)),
            new("large.sources.4", "four", seconds[0] / seconds[2], "x", Target.AtLeast(3.6)),
        ];
    }

    /// <summary>Eight nodes want an image that nobody has, from an upstream as fast as one link.</summary>
    private static async Task<IReadOnlyList<Figure>> MeasureHerdAsync(ContainerdRelease release, long size, long linkBits, Screen screen, CancellationToken cancellationToken)
    {
        screen.Step($"starting {HerdNodes} nodes; an image of {size / Megabyte} MB in {HerdLayers} layers, all links and upstream of {linkBits / Megabyte} Mbit/s");
        await using var cluster = await LargeCluster.StartAsync(HerdNodes, release, cancellationToken);
        var image = await cluster.PublishAsync(HerdLayers, size / HerdLayers, cancellationToken);
        await cluster.LimitUpstreamAsync(linkBits, cancellationToken);
        foreach (var node in cluster.Nodes)
        {
            await node.Machine.LimitSendingAsync(linkBits, cancellationToken);
            await node.Machine.LimitReceivingAsync(linkBits, cancellationToken);
        }

        await cluster.ForgetRequestsAsync(cancellationToken);
        var committed = await cluster.PullAsync(cluster.Nodes, image, cancellationToken);
        var upstream = await cluster.ReadUpstreamRatioAsync(image, cancellationToken);

        // All nodes share this machine's disk and processors. So the same without agents, each node from upstream at the full speed of its link, is the best that can be had here.
        await LargeCluster.RemoveAsync(cluster.Nodes, image, cancellationToken);
        await Task.WhenAll(cluster.Nodes.Select(node => node.Agent.StopAsync(cancellationToken)));
        await cluster.LimitUpstreamAsync(linkBits * HerdNodes, cancellationToken);
        var other = await cluster.PublishAsync(HerdLayers, size / HerdLayers, cancellationToken);
        var alone = await cluster.PullAsync(cluster.Nodes, other, cancellationToken);
        return
        [
            new("large.herd.makespan_ratio", "8 nodes, cold, last commit / what a link takes", committed.TotalSeconds / (size * 8.0 / linkBits), "x", Target.AtMost(1.3)),
            new("large.herd.without.makespan_ratio", "the same without agents, upstream as fast as all links together", alone.TotalSeconds / (size * 8.0 / linkBits), "x"),
            new("large.herd.upstream_ratio", "bytes that upstream sent / the image", upstream, "x", Target.AtMost(1.05)),
        ];
    }

    private static long Mega(long given, long otherwise) => (given > 0 ? given : otherwise) * Megabyte;

    private static int Refuse(string message, int status)
    {
        Console.Error.WriteLine($"bench: {message}");
        return status;
    }
}
