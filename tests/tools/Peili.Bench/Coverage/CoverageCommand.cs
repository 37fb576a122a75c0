using System.Diagnostics;
using System.Text.Json.Nodes;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Reporting;

namespace Peili.Bench.Coverage;

/// <summary>Times <c>kubectl peili coverage</c> on a real Kubernetes of three nodes, and checks every verdict.</summary>
internal static class CoverageCommand
{
    private const int Runs = 3;
    private const int TargetImages = 2000;
    private const int TargetSeconds = 10;

    private const int ImagesPerArchive = 200;

    public static Task<int> RunAsync(IReadOnlyList<string> arguments) =>
        BenchArguments.RunAsync(arguments, "coverage [--images 2-10000]", (parsed, cancellationToken) =>
            RunAsync(Math.Max(2, (int)parsed.GetNumber("--images", TargetImages, 10_000)), new Screen(), cancellationToken));

    private static async Task<int> RunAsync(int images, Screen screen, CancellationToken cancellationToken)
    {
        var packed = await PackedImages.PackAsync(cancellationToken);
        if ((KubernetesCluster.WhyNot() ?? packed.WhyNot) is { } reason)
        {
            throw new InvalidOperationException(reason);
        }

        screen.Step("starting a Kubernetes of three nodes");
        await using var cluster = await KubernetesCluster.StartAsync(new KubernetesClusterOptions { Nodes = 3 }, cancellationToken);
        foreach (var archive in packed.Archives)
        {
            await cluster.ImportAsync(archive, cancellationToken);
        }

        screen.Step($"importing {images} images, and creating a suspended CronJob for each two");
        await Task.WhenAll(cluster.Nodes.Select((node, number) => ImportAsync(node, number, images, cancellationToken)));
        var cronJobs = new JsonArray([.. Enumerable.Range(0, images).Chunk(2).Select(CronJobOf)]);
        await KubectlAsync(
            new JsonObject { ["apiVersion"] = "v1", ["kind"] = "List", ["items"] = cronJobs }.ToJsonString(), "create", "-f", "-");

        screen.Step("installing Peili");
        await KubectlAsync("", "apply", "-k", Checkout.PathOf("config", KubernetesCluster.Release.Manifests));
        await KubectlAsync("", "rollout", "status", "-n", "peili-system", "deployment/peili-operator", "--timeout=300s");
        await KubectlAsync("", "apply", "-f", Checkout.PathOf("config", "samples", "registrymirror.yaml"));
        await KubectlAsync("", "wait", "--for=condition=Ready", "registrymirror/default", "--timeout=300s");

        var seconds = new List<double>();
        for (var run = 1; run <= Runs; run++)
        {
            var start = Stopwatch.GetTimestamp();
            var result = await cluster.PluginAsync(["coverage", "--skip-sandbox", "-o", "json"], cancellationToken);
            seconds.Add(Stopwatch.GetElapsedTime(start).TotalSeconds);
            Check(result.Output.Length > 0 ? JsonNode.Parse(result.Output)! : throw new InvalidOperationException(result.Error), images);
            screen.Step($"run {run}: {seconds[^1]:0.0} s, every verdict as expected");
        }

        var target = images == TargetImages ? Target.AtMost(TargetSeconds) : null;
        return FigureTable.Report(
            screen, [new Figure("coverage.seconds", $"slowest of {Runs} runs, {images} images", seconds.Max(), "s", target)]);

        async Task KubectlAsync(string input, params string[] command) =>
            (await cluster.KubectlAsync(command, input, cancellationToken)).OutputOrThrow($"kubectl {command[0]}");
    }

    private static async Task ImportAsync(KubernetesNode node, int number, int images, CancellationToken cancellationToken)
    {
        var archive = Path.Combine(node.Directory, "images.tar");
        foreach (var range in Enumerable.Range(0, images).Chunk(ImagesPerArchive))
        {
            await ManyImages.WriteArchiveAsync(archive, range, number, cancellationToken);
            (await node.Containerd.RunCtrAsync(["images", "import", "--no-unpack", archive], cancellationToken))
                .OutputOrThrow("ctr import");
        }
    }

    private static JsonNode CronJobOf(int[] images) => JsonNode.Parse(
        $$"""
        {
          "apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "job-{{images[0]}}"},
          "spec": {"schedule": "@yearly", "suspend": true, "jobTemplate": {"spec": {"template": {"spec": {
            "restartPolicy": "Never",
            "containers": [{{string.Join(',', images.Select(ContainerOf))}}]
          } } } } }
        }
        """)!;

    private static string ContainerOf(int image) => $$"""{"name": "c{{image}}", "image": "{{ManyImages.NameOf(image)}}"}""";

    private static void Check(JsonNode report, int images)
    {
        var verdicts = report["workloads"]!.AsArray().SelectMany(workload => workload!["images"]!.AsArray())
            .ToDictionary(image => (string)image!["image"]!, image => (string?)image!["verdict"], StringComparer.Ordinal);
        var wrong = Enumerable.Range(0, images).Select(number => (Name: ManyImages.NameOf(number), Expected: ManyImages.VerdictOf(number)))
            .Where(image => verdicts.GetValueOrDefault(image.Name) != image.Expected).ToList();
        if (wrong is [var first, ..])
        {
            throw new InvalidOperationException(
                $"{wrong.Count} verdicts are wrong: {first.Name} is {verdicts.GetValueOrDefault(first.Name)}, not {first.Expected}");
        }
    }
}
