using System.Diagnostics;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Reporting;

namespace Peili.Bench.Loading;

/// <summary>Times <c>kubectl peili load</c> on three real nodes against the bare upload of the same archive.</summary>
internal static class LoadCommand
{
    public const string Name = "load";

    private const int Runs = 3;
    private const int Layers = 5;

    /// <summary>Unlike the bare upload, a load hashes and stores each byte twice, here on the same processors.</summary>
    private static readonly Target s_ratio = Target.AtMost(4);

    public static Task<int> RunAsync(IReadOnlyList<string> arguments) =>
        BenchArguments.RunAsync(arguments, "load [--megabytes 1-5000]", (parsed, cancellationToken) =>
            RunAsync((long)parsed.GetNumber("--megabytes", 500, 5000), new Screen(), cancellationToken));

    private static async Task<int> RunAsync(long megabytes, Screen screen, CancellationToken cancellationToken)
    {
        var packed = await PackedImages.PackAsync(cancellationToken);
        if ((KubernetesCluster.WhyNot() ?? packed.WhyNot) is { } reason)
        {
            throw new InvalidOperationException(reason);
        }

        screen.Step("starting a Kubernetes of three nodes, and installing Peili");
        await using var cluster = await KubernetesCluster.StartAsync(new KubernetesClusterOptions { Nodes = 3 }, cancellationToken);
        foreach (var archive in packed.Archives)
        {
            await cluster.ImportAsync(archive, cancellationToken);
        }

        await KubectlAsync("apply", "-k", Checkout.PathOf("config", KubernetesCluster.Release.Manifests));
        await KubectlAsync("rollout", "status", "-n", "peili-system", "deployment/peili-operator", "--timeout=300s");
        await KubectlAsync("apply", "-f", Checkout.PathOf("config", "samples", "registrymirror.yaml"));
        await KubectlAsync("wait", "--for=condition=Ready", "registrymirror/default", "--timeout=300s");

        var runs = new List<Run>();
        var path = Path.Combine(cluster.Machines.Directory, "image.tar");
        for (var number = 1; number <= Runs; number++)
        {
            var recipe =
                new ImageRecipe { Seed = number, Layers = [.. Enumerable.Repeat(new LayerRecipe(megabytes * 1_000_000 / Layers), Layers)] };
            await WriteAsync(recipe with { Seed = Runs + number }, "single");
            var oneCopy = await LoadAsync(Layers, "--copies", "1");
            await WriteAsync(recipe, "app");
            var bare = await BareUpload.MeasureAsync(cluster, path, cancellationToken);
            var twoCopies = await LoadAsync(Layers);
            await WriteAsync(recipe with { Layers = [.. recipe.Layers, new LayerRecipe(1_000_000)] }, "app");
            runs.Add(new Run(bare, oneCopy, twoCopies, await LoadAsync(1)));
            screen.Step($"run {number}: bare {bare:0.0} s, one copy {oneCopy:0.0} s, two copies {twoCopies:0.0} s");
        }

        return FigureTable.Report(screen, [
            new Figure("load.bare.seconds", $"{megabytes} MB through port-forward", Median(run => run.Bare), "s", null),
            new Figure("load.one.seconds", "load with one copy", Median(run => run.OneCopy), "s", null),
            new Figure("load.two.seconds", "load with two copies", Median(run => run.TwoCopies), "s", null),
            new Figure("load.two.ratio", "the same, relative to the bare upload", Median(run => run.TwoCopies / run.Bare), "x", s_ratio),
            new Figure("load.rebuild.seconds", "load with one new layer of 1 MB", Median(run => run.Rebuild), "s", null),
        ]);

        double Median(Func<Run, double> figure) => runs.Select(figure).Order().ElementAt(Runs / 2);

        async Task KubectlAsync(params string[] command) =>
            (await cluster.KubectlAsync(command, cancellationToken)).OutputOrThrow($"kubectl {command[0]}");

        async Task WriteAsync(ImageRecipe recipe, string repository)
        {
            var image = await cluster.Machines.BuildAsync(recipe, cancellationToken);
            await image.WriteOciArchiveAsync(path, $"local.peili.invalid/{repository}:dev", cancellationToken);
            Directory.Delete(image.Directory, recursive: true);
        }

        async Task<double> LoadAsync(int newLayers, params string[] options)
        {
            var start = Stopwatch.GetTimestamp();
            var output = (await cluster.PluginAsync(["load", path, .. options], cancellationToken)).OutputOrThrow("kubectl peili load");
            return output.Contains($"sent {newLayers} of", StringComparison.Ordinal)
                ? Stopwatch.GetElapsedTime(start).TotalSeconds
                : throw new InvalidOperationException($"{newLayers} layers were new: {output}");
        }
    }

    private sealed record Run(double Bare, double OneCopy, double TwoCopies, double Rebuild);
}
