using System.Diagnostics;
using Peili.Bench.Results;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Reporting;

namespace Peili.Bench.LoadedImages;

/// <summary>Times the load of one large image against the bare upload of its archive, and its rebuild as a load and as a push.</summary>
internal sealed class LoadBench(KubernetesCluster cluster, long megabytes, Screen screen)
{
    private const int Runs = 3;
    private const int Layers = 5;
    private const long SlowLinkRate = 100_000_000;

    /// <summary>Unlike the bare upload, a load hashes and stores each byte twice, here on the same processors.</summary>
    private static readonly Target s_ratio = Target.AtMost(4);

    private readonly string _path = Path.Combine(cluster.Machines.Directory, "image.tar");

    public async Task<Figure[]> MeasureLargeImageAsync(CancellationToken cancellationToken)
    {
        await using var listener = await PushListener.StartAsync(cluster, cancellationToken);
        var runs = new List<Run>();
        for (var number = 1; number <= Runs; number++)
        {
            var recipe = RecipeOf(number);
            await WriteAsync(RecipeOf(Runs + number), "single", cancellationToken);
            var oneCopy = await LoadAsync(Layers, ["--copies", "1"], cancellationToken);
            await WriteAsync(recipe, "app", cancellationToken);
            var bare = await BareUpload.MeasureAsync(cluster, cluster.KubeConfig, _path, cancellationToken);
            var twoCopies = await LoadAsync(Layers, [], cancellationToken);
            await WriteAsync(recipe with { Layers = [.. recipe.Layers, new LayerRecipe(1_000_000)] }, "app", cancellationToken);
            var rebuild = await LoadAsync(1, [], cancellationToken);
            var push = await PushAsync(listener, recipe with { Layers = [.. recipe.Layers, new(1_000_001)] }, cancellationToken);
            runs.Add(new Run(bare, oneCopy, twoCopies, rebuild, push));
            screen.Step($"run {number}: bare {bare:0.0} s, one copy {oneCopy:0.0} s, two copies {twoCopies:0.0} s, push {push:0.0} s");
        }

        return
        [
            new Figure("load.bare.seconds", $"{megabytes} MB through port-forward", Median(run => run.Bare), "s", null),
            new Figure("load.one.seconds", "load with one copy", Median(run => run.OneCopy), "s", null),
            new Figure("load.two.seconds", "load with two copies", Median(run => run.TwoCopies), "s", null),
            new Figure("load.two.ratio", "the same, relative to the bare upload", Median(run => run.TwoCopies / run.Bare), "x", s_ratio),
            new Figure("load.rebuild.seconds", "load with one new layer of 1 MB", Median(run => run.Rebuild), "s", null),
            new Figure("load.push.seconds", "push with one new layer of 1 MB", Median(run => run.Push), "s", null),
            new Figure("load.push.ratio", "the same, relative to the load", Median(run => run.Push / run.Rebuild), "x", Target.AtMost(1)),
        ];

        double Median(Func<Run, double> figure) => runs.Select(figure).Order().ElementAt(Runs / 2);
    }

    /// <summary>The link decides these times, so one run is enough. Compressed layers make it compute diff IDs.</summary>
    public async Task<Figure[]> MeasureSlowLinkAsync(CancellationToken cancellationToken)
    {
        screen.Step("the same over a link of 100 Mbit/s");
        var recipe = RecipeOf(2 * Runs + 1);
        await WriteAsync(recipe with { Layers = [.. recipe.Layers.Select(layer => layer with { Gzip = true })] }, "far", cancellationToken);
        await using var link = new ApiLink(cluster) { BitsPerSecond = SlowLinkRate };
        var bare = await BareUpload.MeasureAsync(cluster, link.KubeConfig, _path, cancellationToken);
        var load = await LoadAsync(Layers, ["--kubeconfig", link.KubeConfig], cancellationToken);
        return
        [
            new Figure("load.slow.bare.seconds", "the bare upload at 100 Mbit/s", bare, "s", null),
            new Figure("load.slow.seconds", "load with two copies at 100 Mbit/s", load, "s", null),
            new Figure("load.slow.ratio", "the same, relative to the bare upload", load / bare, "x", Target.AtMost(1.3)),
        ];
    }

    private ImageRecipe RecipeOf(int seed) =>
        new() { Seed = seed, Layers = [.. Enumerable.Repeat(new LayerRecipe(megabytes * 1_000_000 / Layers), Layers)] };

    private async Task WriteAsync(ImageRecipe recipe, string repository, CancellationToken cancellationToken)
    {
        var image = await cluster.Machines.BuildAsync(recipe, cancellationToken);
        await image.WriteOciArchiveAsync(_path, $"local.peili.invalid/{repository}:dev", cancellationToken);
        Directory.Delete(image.Directory, recursive: true);
    }

    private async Task<double> LoadAsync(int newLayers, string[] options, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        var output = (await cluster.PluginAsync(["load", _path, .. options], cancellationToken)).OutputOrThrow("kubectl peili load");
        return output.Contains($"sent {newLayers} of", StringComparison.Ordinal)
            ? Stopwatch.GetElapsedTime(start).TotalSeconds
            : throw new InvalidOperationException($"{newLayers} layers were new: {output}");
    }

    private async Task<double> PushAsync(PushListener listener, ImageRecipe recipe, CancellationToken cancellationToken)
    {
        var image = await cluster.Machines.BuildAsync(recipe, cancellationToken);
        string[] push = ["push", await image.CompleteLayoutAsync(cancellationToken), $"{listener.Address}/app:dev"];
        var start = Stopwatch.GetTimestamp();
        (await listener.RunClientAsync(Client.Crane.Program, push, cancellationToken)).OutputOrThrow("crane push");
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        Directory.Delete(image.Directory, recursive: true);
        return seconds;
    }

    private sealed record Run(double Bare, double OneCopy, double TwoCopies, double Rebuild, double Push);
}
