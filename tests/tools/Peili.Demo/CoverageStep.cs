using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Reporting;

namespace Peili.Demo;

/// <summary>Shows <c>kubectl peili coverage</c> before the outage, and compares its prediction with the outage.</summary>
internal sealed class CoverageStep(KubernetesCluster cluster, Kubectl kubectl, Screen screen)
{
    private const string Unused = "report";

    private static readonly TimeSpan s_pullTimeout = TimeSpan.FromSeconds(60);

    private readonly Dictionary<string, string> _verdicts = new(StringComparer.Ordinal);
    private PushedImage? _unused;

    /// <summary>Adds a workload whose image no node has, and prints the prediction.</summary>
    public async Task PredictAsync(CancellationToken cancellationToken)
    {
        _unused = await cluster.Machines.PublishAsync(ImageRecipe.OneLayer(seed: 22, 1000), $"demo/{Unused}", "1.0", cancellationToken);
        await kubectl.RunAsync($"create deployment {Unused} --image={_unused.ByTag} --replicas=0", cancellationToken);
        screen.Step("kubectl peili coverage: which workloads could start if upstream failed now?");
        var table = await cluster.PluginAsync(["coverage"], cancellationToken);
        screen.Line();
        screen.Verbatim($"{table.Output}{table.Error}");
        var json = await cluster.PluginAsync(["coverage", "-o", "json"], cancellationToken);
        var report = JsonNode.Parse(json.Output.Length > 0 ? json.Output : json.OutputOrThrow("kubectl peili coverage"))!;
        foreach (var image in report["workloads"]!.AsArray().SelectMany(workload => workload!["images"]!.AsArray()))
        {
            _verdicts[(string)image!["image"]!] = (string)image["verdict"]!;
        }
    }

    /// <summary>Returns the predictions that the outage contradicts.</summary>
    /// <param name="node">A node that tries to pull the unused image now.</param>
    /// <param name="pulled">An image that nodes have pulled during the outage.</param>
    /// <param name="cancellationToken">Cancels the pull.</param>
    public async Task<IReadOnlyCollection<string>> FindWrongAsync(ClusterNode node, PushedImage pulled, CancellationToken cancellationToken)
    {
        var unused = _unused ?? throw new InvalidOperationException("there is no prediction yet");
        var pull = await node.Containerd.PullAsync(unused.ByTag, s_pullTimeout, cancellationToken);
        (string Image, bool IsPulled)[] outcomes = [(pulled.ByTag, true), (unused.ByTag, pull.Succeeded)];
        return
        [
            .. from outcome in outcomes
               let verdict = _verdicts.GetValueOrDefault(outcome.Image)
               where verdict != (outcome.IsPulled ? "OneCopy" : "Incomplete")
               select $"{outcome.Image} was {verdict ?? "not listed"}, and its pull {(outcome.IsPulled ? "succeeded" : "failed")}",
        ];
    }
}
