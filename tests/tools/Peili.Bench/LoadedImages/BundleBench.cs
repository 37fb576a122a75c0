using System.Diagnostics;
using System.Globalization;
using Peili.Bench.Results;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.Reporting;

namespace Peili.Bench.LoadedImages;

/// <summary>Times a bundle of many small images against one of a tenth as many. All images share one layer.</summary>
internal sealed class BundleBench(KubernetesCluster cluster, Screen screen)
{
    private const double Mebibyte = 1024 * 1024;

    /// <summary>That of config/manager.</summary>
    private const int OperatorLimit = 256;

    private static readonly TimeSpan s_samplePeriod = TimeSpan.FromMilliseconds(100);

    public async Task<Figure[]> MeasureAsync(int images, CancellationToken cancellationToken)
    {
        var few = await LoadAsync(Math.Max(images / 10, 1), cancellationToken);
        var many = await LoadAsync(images, cancellationToken);
        var operatorPeak = await ReadOperatorPeakAsync(cancellationToken);
        return
        [
            new Figure("load.few.seconds", $"{few.Images} small images", few.Seconds, "s", null),
            new Figure("load.many.seconds", $"{many.Images} small images", many.Seconds, "s", null),
            new Figure("load.many.ratio", "the same, relative to the few", many.Seconds / few.Seconds, "x", Target.AtMost(12)),
            new Figure("load.many.plugin", "the plugin's peak memory", many.PeakBytes / Mebibyte, "MiB", Target.AtMost(150)),
            new Figure("load.many.operator", "the operator's peak memory", operatorPeak / Mebibyte, "MiB", Target.AtMost(OperatorLimit)),
        ];
    }

    private static async Task<long> SamplePeakAsync(Process process, CancellationToken cancellationToken)
    {
        var peak = 0L;
        while (!process.HasExited)
        {
            try
            {
                peak = ProcessUsage.Read(process.Id).PeakResidentBytes;
            }
            catch (Exception ended) when (ended is IOException or InvalidOperationException)
            {
                break;
            }

            await Task.Delay(s_samplePeriod, cancellationToken);
        }

        return peak;
    }

    private async Task<Result> LoadAsync(int count, CancellationToken cancellationToken)
    {
        screen.Step($"a bundle of {count} images");
        await KubectlAsync(["delete", "--raw", "/apis/peili.dev/v1alpha1/loadedimages"], cancellationToken);
        var images = new List<(string, BuiltImage)>();
        for (var number = 0; number < count; number++)
        {
            LayerRecipe[] layers = [new(1_000_000) { Gzip = true }, new(20_000 + number) { Gzip = true }];
            var image = await cluster.Machines.BuildAsync(new ImageRecipe { Seed = 100 + count, Layers = layers }, cancellationToken);
            images.Add(($"registry.example/bundle{count}/part{number}:1", image));
        }

        var path = Path.Combine(cluster.Machines.Directory, "bundle.tar");
        await BuiltImage.WriteBundleAsync(path, images, cancellationToken);
        var start = Stopwatch.GetTimestamp();
        using var plugin = cluster.StartPlugin(["load", path, "--allow-names"]);
        try
        {
            var output = plugin.StandardOutput.ReadToEndAsync(cancellationToken);
            var errors = plugin.StandardError.ReadToEndAsync(cancellationToken);
            var peak = await SamplePeakAsync(plugin, cancellationToken);
            await plugin.WaitForExitAsync(cancellationToken);
            var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
            new CommandResult(plugin.ExitCode, await output, await errors).OutputOrThrow("kubectl peili load");
            return new Result(count, seconds, peak);
        }
        finally
        {
            plugin.Kill(entireProcessTree: true);
        }
    }

    /// <exception cref="InvalidOperationException">An operator has restarted, as it does at its limit.</exception>
    private async Task<long> ReadOperatorPeakAsync(CancellationToken cancellationToken)
    {
        string[] query = ["get", "pods", "-A", "-l", "app.kubernetes.io/component=operator", "-o", "jsonpath={..restartCount}"];
        if ((await KubectlAsync(query, cancellationToken)).Split(' ').Any(restarts => restarts != "0"))
        {
            throw new InvalidOperationException("an operator has restarted");
        }

        const string Script = "grep -ls '^Name:.peili-operator' /proc/[0-9]*/status | xargs -r grep -h VmHWM | tr -cd '0-9\\n'";
        var kibibytes = new List<string>();
        foreach (var node in cluster.Nodes)
        {
            var lines = (await node.Machine.RunAsync("sh", ["-c", Script], cancellationToken)).OutputOrThrow("grep");
            kibibytes.AddRange(lines.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        }

        return kibibytes.Max(text => long.Parse(text, CultureInfo.InvariantCulture)) * 1024;
    }

    private async Task<string> KubectlAsync(string[] arguments, CancellationToken cancellationToken) =>
        (await cluster.KubectlAsync(arguments, cancellationToken)).OutputOrThrow($"kubectl {arguments[0]}");

    private sealed record Result(int Images, double Seconds, long PeakBytes);
}
