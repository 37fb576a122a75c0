using System.Diagnostics;
using System.Globalization;
using Peili.Bench.Large;
using Peili.Bench.Results;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Reporting;

namespace Peili.Bench.Rollout;

/// <summary>
/// <c>make bench ARGS=rollout</c>: a DaemonSet is rolled to a large image on real kubelets, one pod at a time: without Peili, with the
/// mirror, and with staging. Then single pods start beside staging and on staged nodes. The exit status is 1 if a target was missed.
/// </summary>
internal sealed class RolloutCommand(KubernetesCluster kubernetes, Screen screen, CancellationToken cancellationToken)
{
    private const string Usage = "rollout [--containerd 1.6|1.7|2.1] [--nodes 3] [--min-ready-seconds 10] [--upstream-mbit 1000]";
    private const string Staged = "peili_agent_staging_images{state=\"staged\"}";
    private const string Held = "peili_agent_staging_held_bytes";
    private const long MinImageBytes = 500_000_000;
    private const int SmallPods = 3;

    private readonly RolloutCluster _cluster = new(kubernetes, cancellationToken);
    private readonly List<Figure> _figures = [];

    public static Task<int> RunAsync(IReadOnlyList<string> arguments) => BenchArguments.RunAsync(arguments, Usage, MeasureAsync);

    private static async Task<int> MeasureAsync(BenchArguments arguments, CancellationToken cancellationToken)
    {
        var nodes = arguments.GetNumber("--nodes", 3, max: 20) is >= 2 and var count
            ? (int)count
            : throw new FormatException("--nodes is below 2");
        var minReadySeconds = (int)arguments.GetNumber("--min-ready-seconds", 10, max: 120);
        var upstream = (long)(arguments.GetNumber("--upstream-mbit", 1000, max: 100_000) * 1e6);
        if (KubernetesCluster.WhyNot(arguments.Release) is { } reason)
        {
            throw new InvalidOperationException(reason);
        }

        var screen = new Screen();
        screen.Step($"starting Kubernetes with {nodes} nodes");
        await using var kubernetes = await KubernetesCluster.StartAsync(
            new KubernetesClusterOptions { Nodes = nodes, Node = new() { Containerd = arguments.Release } }, cancellationToken);
        await kubernetes.Machines.Upstream.Machine.LimitSendingAsync(upstream > 0 ? upstream : null, cancellationToken);
        return FigureTable.Report(screen, await new RolloutCommand(kubernetes, screen, cancellationToken).MeasureAsync(minReadySeconds));
    }

    private static string Join(IEnumerable<double> seconds) =>
        string.Join(", ", seconds.Select(value => value.ToString("0.0 s", CultureInfo.InvariantCulture)));

    private async Task<List<Figure>> MeasureAsync(int minReadySeconds)
    {
        var (old, large) = (await PublishSmallAsync(0), await PublishLargeAsync());
        await _cluster.LogInAsync();
        await _cluster.SetImageAsync(old);
        await _cluster.WaitForRolloutAsync();

        await RollAsync("plain", "without Peili", large, minReadySeconds);
        await ResetAsync();
        screen.Step("installing Peili");
        await _cluster.InstallPeiliAsync();
        await RollAsync("mirror", "with the mirror", large, minReadySeconds);
        await ResetAsync();
        await _cluster.EnableStagingAsync();
        await RollAsync("staging", "with staging", large, minReadySeconds);
        await _cluster.DisableStagingAsync();
        await ResetAsync();
        await _cluster.EnableStagingAsync();
        await MeasureSinglePodsAsync(large);
        return _figures;

        async Task ResetAsync()
        {
            await _cluster.SetImageAsync(old);
            await _cluster.WaitForRolloutAsync();
            await _cluster.RemoveImageAsync(large);
        }
    }

    private async Task RollAsync(string key, string what, PushedImage image, int minReadySeconds)
    {
        // Old pods that have been ready for less than this count as unavailable, and would all be replaced at once.
        await Task.Delay(TimeSpan.FromSeconds(minReadySeconds + 2), cancellationToken);
        var start = Stopwatch.GetTimestamp();
        await _cluster.SetImageAsync(image, minReadySeconds);
        await _cluster.WaitForRolloutAsync();
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        var starts = await _cluster.ReadStartsAsync();
        screen.Step($"{what}: the rollout took {Join([seconds])}; scheduled to running {Join(starts)}");
        _figures.Add(new($"rollout.{key}.s", $"the whole rollout {what}", seconds, "s"));
        _figures.Add(new($"rollout.{key}.downtime.s", "of that, scheduled to running", starts.Sum(), "s"));
    }

    /// <summary>The rollout is held after its first pod, so that the other nodes have time to stage.</summary>
    private async Task MeasureSinglePodsAsync(PushedImage large)
    {
        var others = kubernetes.Nodes.Skip(1).ToList();
        List<double> idle = [], beside = [], staged = [], present = [];
        var small = await Task.WhenAll(Enumerable.Range(1, 2 * SmallPods).Select(PublishSmallAsync));
        foreach (var image in small[..SmallPods])
        {
            idle.Add(await _cluster.RunPodAsync(others[0], image));
        }

        await _cluster.SetImageAsync(large, rolls: false);
        await _cluster.ReplacePodAsync(kubernetes.Nodes[0]);
        await _cluster.WaitAsync(async () => await _cluster.ReadMetricAsync(others[0], Held) > 0, "staging begins");
        while (beside.Count < SmallPods && await _cluster.ReadMetricAsync(others[0], Staged) == 0)
        {
            beside.Add(await _cluster.RunPodAsync(others[0], small[SmallPods + beside.Count]));
        }

        foreach (var node in others)
        {
            await _cluster.WaitAsync(async () => await _cluster.ReadMetricAsync(node, Staged) > 0, $"{node.Name} has staged the image");
        }

        await _cluster.SyncAsync();
        foreach (var node in others)
        {
            staged.Add(await _cluster.ReplacePodAsync(node));
            present.Add(await _cluster.ReplacePodAsync(node));
        }

        screen.Step($"a small pod beside an idle agent: {Join(idle)}; beside staging: {Join(beside)}");
        screen.Step($"a pod whose image is staged: {Join(staged)}; present: {Join(present)}");
        var delay = beside.Count > 0 ? beside.Average() - idle.Average() : throw new InvalidOperationException("staging was too short");
        var target = Target.AtMost((1.2 * present.Average()) + 0.5);
        _figures.Add(new("rollout.present.s", "scheduled to running, image present", present.Average(), "s"));
        _figures.Add(new("rollout.staged.s", "the same, image staged", staged.Average(), "s", target));
        _figures.Add(new("rollout.small.idle.s", "a small pod beside an idle agent", idle.Average(), "s"));
        _figures.Add(new("rollout.small.delay.s", "more than that beside staging", delay, "s", Target.AtMost(2)));
    }

    private Task<PushedImage> PublishSmallAsync(int seed) => kubernetes.Machines.PublishAsync(
        RolloutCluster.Runnable(ImageRecipe.OneLayer(seed, 1_000_000)), "rollout/small", $"small{seed}", cancellationToken);

    private Task<PushedImage> PublishLargeAsync()
    {
        var recipe = RolloutCluster.Runnable(UnpackMeasurement.RecipeOfSdk());
        var bytes = recipe.Layers.Sum(layer => layer.Size);
        screen.Step($"building an image of the .NET SDK: {bytes / 1_000_000} MB in {recipe.Layers.Sum(layer => layer.Files.Count)} files");
        return bytes >= MinImageBytes
            ? kubernetes.Machines.PublishAsync(recipe, $"{UpstreamRegistry.PrivateRepositories}large", "v2", cancellationToken)
            : throw new InvalidOperationException($"this machine's .NET has less than {MinImageBytes / 1_000_000} MB");
    }
}
