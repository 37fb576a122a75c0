using System.Text.Json.Nodes;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>Finds Peili's containers that have failed in a cluster, for <see cref="EndedPrograms"/>.</summary>
/// <param name="kubectlAsync">Runs kubectl and returns its output, or throws <see cref="InvalidOperationException"/>.</param>
public sealed class EndedPods(Func<string[], Task<string>> kubectlAsync)
{
    private readonly HashSet<string> _reported = new(StringComparer.Ordinal);

    /// <summary>Reports each of them once. Call it after a test, before the pods are removed.</summary>
    public async Task ReportAsync()
    {
        try
        {
            var pods = await KubectlAsync("get", "pods", "-l", "app.kubernetes.io/name in (peili,peili-agent)", "-o", "json");
            foreach (var pod in JsonNode.Parse(pods)!["items"]!.AsArray())
            {
                await ReportAsync(pod!);
            }
        }
        catch (InvalidOperationException exception)
        {
            // A failed test may have left the API server or a node off. Its own failure must not be replaced by this one.
            EndedPrograms.Report("whether a pod of Peili has ended is unknown", exception.Message.Split('\n'));
        }
    }

    private async Task ReportAsync(JsonNode pod)
    {
        var container = pod["status"]?["containerStatuses"]?.AsArray().FirstOrDefault();
        var current = container?["state"]?["terminated"];
        var ended = current ?? container?["lastState"]?["terminated"];
        if (ended is null || (int?)ended["exitCode"] == 0 || !_reported.Add($"{ended["containerID"]}"))
        {
            return;
        }

        var name = $"{pod["metadata"]!["name"]}";
        var log = await KubectlAsync("logs", name, $"--previous={current is null}", "--tail=200");
        EndedPrograms.Report($"{name} on {pod["spec"]!["nodeName"]} ended with {ended["exitCode"]} ({ended["reason"]})", log.Split('\n'));
    }

    private Task<string> KubectlAsync(params string[] arguments) =>
        kubectlAsync([.. arguments, "--namespace=peili-system", "--request-timeout=20s"]);
}
