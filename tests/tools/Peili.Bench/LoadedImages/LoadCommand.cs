using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Reporting;

namespace Peili.Bench.LoadedImages;

/// <summary>Times <c>kubectl peili load</c> on three real nodes: a large image, a slow link, a push, and a bundle.</summary>
internal static class LoadCommand
{
    public static Task<int> RunAsync(IReadOnlyList<string> arguments) =>
        BenchArguments.RunAsync(arguments, "load [--megabytes 1-5000] [--images 10-1500]", (parsed, cancellationToken) => RunAsync(
            (long)parsed.GetNumber("--megabytes", 500, 5000),
            (int)parsed.GetNumber("--images", 600, 1500),
            new Screen(),
            cancellationToken));

    private static async Task<int> RunAsync(long megabytes, int images, Screen screen, CancellationToken cancellationToken)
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

        var bench = new LoadBench(cluster, megabytes, screen);
        Figure[] figures =
        [
            .. await bench.MeasureLargeImageAsync(cancellationToken),
            .. await bench.MeasureSlowLinkAsync(cancellationToken),
            .. await new BundleBench(cluster, screen).MeasureAsync(images, cancellationToken),
        ];
        return FigureTable.Report(screen, figures);

        async Task KubectlAsync(params string[] command) =>
            (await cluster.KubectlAsync(command, cancellationToken)).OutputOrThrow($"kubectl {command[0]}");
    }
}
