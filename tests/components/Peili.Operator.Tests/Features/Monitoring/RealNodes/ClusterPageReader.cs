using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Peili.LocalCluster.Processes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Monitoring.RealNodes;

/// <summary>Reads the figures of the operator's web page through <c>kubectl port-forward</c>, as its script does.</summary>
internal static partial class ClusterPageReader
{
    /// <summary>Returns the first event with this name.</summary>
    public static async Task<JsonNode> ReadAsync(RealCluster cluster, string pod, string part)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        string[] options = [$"--kubeconfig={cluster.Kubernetes.KubeConfig}", "-n=peili-system"];
        using var forward = Command.Start("kubectl", [.. options, "port-forward", "--address=127.0.0.1", pod, ":8082"]);
        try
        {
            var announcement = await forward.StandardOutput.ReadLineAsync(deadline.Token)
                ?? throw new InvalidOperationException(await forward.StandardError.ReadToEndAsync(deadline.Token));
            using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            var uri = new Uri($"http://{LocalAddress().Match(announcement).Value}/events");
            using var events = new StreamReader(await client.GetStreamAsync(uri, deadline.Token));
            while (await events.ReadLineAsync(deadline.Token) is { } line)
            {
                if (line == $"event: {part}")
                {
                    return JsonNode.Parse((await events.ReadLineAsync(deadline.Token))!["data:".Length..])!;
                }
            }

            throw new InvalidOperationException($"the page of {pod} has sent no {part}");
        }
        finally
        {
            forward.Kill();
        }
    }

    [GeneratedRegex(@"127\.0\.0\.1:\d+", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex LocalAddress();
}
