using System.Globalization;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Coverage.RealNodes;

/// <summary>The predictions of <c>kubectl peili coverage</c> against the pods that really start in an outage.</summary>
[Collection(typeof(LifeCluster))]
public sealed class CoverageTests(SharedRealCluster shared)
{
    private const int Workloads = 20;

    private static readonly int s_seed =
        int.Parse(Environment.GetEnvironmentVariable("PEILI_FUZZ_SEED") ?? "1", CultureInfo.InvariantCulture);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Coverage_predicts_exactly_which_pods_start_on_an_empty_node()
    {
        var cluster = await shared.GetSettledAsync(DrawnWorkload.MirrorSpec());
        var leaving = cluster.Nodes[2];
        var workloads = await DrawnWorkload.DrawAsync(cluster, Workloads, new Random(s_seed));
        await ApplyAsync(cluster, workloads, isRunning: false);

        await WaitForVerdictsAsync(cluster, workloads, "--without-node", leaving.Name);
        await cluster.RemoveNodeAsync(leaving);
        var empty = await cluster.Kubernetes.AddNodeAsync(cancellationToken: Cancellation);
        await RealCluster.IsTrueAsync(
            async () => await cluster.KubectlAsync(
                "get", "nodemirrorstatus", empty.Name, "--ignore-not-found", "-o",
                "jsonpath={.status.conditions[?(@.type=='Ready')].status}")
                == "True",
            "the new node mirrors");
        var verdicts = await WaitForVerdictsAsync(cluster, workloads);
        var predicted = workloads.Where(workload => verdicts[workload.Name] is "Safe" or "OneCopy").ToList();

        await cluster.KubectlAsync("cordon", cluster.Nodes[0].Name, cluster.Nodes[1].Name);
        await cluster.Machines.Upstream.StopAsync();
        await ApplyAsync(cluster, workloads, isRunning: true);

        // kubelet retries a pull that exceeded its rate limit, so only a start is final.
        Dictionary<string, string> states = [];
        await WaitAsync(
            async () => (states = await ReadPodsAsync(cluster, empty)) is var pods && workloads.All(workload =>
                pods.GetValueOrDefault(workload.Name) is var state
                && (state == "Started" || (state == "Failed" && !predicted.Contains(workload)))),
            () => $"every pod starts or fails: {Describe(states)}");
        states.Where(pod => pod.Value == "Started").Select(pod => pod.Key)
            .ShouldBe(predicted.Select(workload => workload.Name), ignoreOrder: true, $"seed {s_seed}");
        await cluster.ShouldHaveNoFailedPullAsync(predicted.Select(workload => workload.Name));
        foreach (var workload in workloads.Except(predicted).Where(workload => workload.PullPolicy != "Never"))
        {
            var retry = await empty.Containerd.PullAsync(workload.Image, cancellationToken: Cancellation);
            retry.Succeeded.ShouldBeFalse($"{workload.Name} would start at the kubelet's next attempt; seed {s_seed}");
        }

        TestContext.Current.SendDiagnosticMessage($"predicted: {Describe(verdicts)}\nobserved: {Describe(states)}");
    }

    private static async Task ApplyAsync(RealCluster cluster, IEnumerable<DrawnWorkload> workloads, bool isRunning)
    {
        var items = new JsonArray([.. workloads.Select(workload => workload.Manifest(isRunning))]);
        var list = new JsonObject { ["apiVersion"] = "v1", ["kind"] = "List", ["items"] = items };
        (await cluster.Kubernetes.KubectlAsync(["apply", "-f", "-"], list.ToJsonString(), Cancellation)).OutputOrThrow("kubectl apply");
    }

    /// <summary>The agents need a moment to learn of a pull or of a lost node.</summary>
    private static async Task<Dictionary<string, string>> WaitForVerdictsAsync(
        RealCluster cluster, IReadOnlyList<DrawnWorkload> workloads, params string[] arguments)
    {
        var expected = workloads.ToDictionary(workload => workload.Name, workload => workload.Verdict);
        expected["Sandbox"] = "Safe";
        Dictionary<string, string> verdicts = [];
        var error = "";
        await WaitAsync(
            async () =>
            {
                var result = await cluster.PluginAsync(["coverage", "-o", "json", .. arguments]);
                error = result.Error;
                verdicts = result.ExitCode != 1 ? [] : JsonNode.Parse(result.Output)!["workloads"]!.AsArray().ToDictionary(
                    workload => (string)workload!["kind"]! is "Sandbox" ? "Sandbox" : (string)workload["name"]!,
                    workload => (string)workload!["verdict"]!);
                return Describe(verdicts) == Describe(expected);
            },
            () => $"the verdicts follow from the states; got {Describe(verdicts.Except(expected))} "
                + $"instead of {Describe(expected.Except(verdicts))} {error}");
        return verdicts;
    }

    private static async Task<Dictionary<string, string>> ReadPodsAsync(RealCluster cluster, KubernetesNode node)
    {
        var pods = JsonNode.Parse(await cluster.KubectlAsync("get", "pods", $"--field-selector=spec.nodeName={node.Name}", "-o", "json"));
        return pods!["items"]!.AsArray().GroupBy(pod => (string)pod!["metadata"]!["labels"]!["app"]!, pod => pod!["status"]!)
            .ToDictionary(statuses => statuses.Key, statuses => StateOf(statuses.First()));

        static string StateOf(JsonNode status) => (string?)status["phase"] == "Running" ? "Started"
            : new[] { "initContainerStatuses", "containerStatuses" }.SelectMany(field => status[field]?.AsArray() ?? [])
                .Any(container => (string?)container!["state"]?["waiting"]?["reason"]
                    is "ErrImagePull" or "ImagePullBackOff" or "ErrImageNeverPull")
                ? "Failed"
                : "Pending";
    }

    private static async Task WaitAsync(Func<Task<bool>> condition, Func<string> what)
    {
        try
        {
            await RealCluster.IsTrueAsync(
                async () =>
                {
                    var isTrue = await condition();
                    TestContext.Current.SendDiagnosticMessage(isTrue ? "done" : $"waiting until {what()}");
                    return isTrue;
                },
                "in time");
        }
        catch (ShouldAssertException exception)
        {
            throw new TimeoutException($"seed {s_seed}: not in time: {what()}", exception);
        }
    }

    private static string Describe(IEnumerable<KeyValuePair<string, string>> values) =>
        string.Join(", ", values.Select(entry => $"{entry.Key}={entry.Value}").Order(StringComparer.Ordinal));
}
