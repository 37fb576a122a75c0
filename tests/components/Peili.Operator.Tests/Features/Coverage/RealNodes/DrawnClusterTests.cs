using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Coverage.RealNodes;

/// <summary>
/// <c>kubectl peili coverage</c> against real pods in an outage, in drawn clusters: with a webhook, a LimitRange, AlwaysPullImages, nodes
/// that discard layers, and an agent that crashes. The first round has all of these. PEILI_COVERAGE_WORKLOADS adds rounds.
/// </summary>
public sealed class DrawnClusterTests
{
    private const int WorkloadsPerRound = 25;
    private const int PeerPort = 29951;

    private static readonly int s_seed = NumberOf("PEILI_FUZZ_SEED", 1);
    private static readonly int s_workloads = NumberOf("PEILI_COVERAGE_WORKLOADS", 12);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_workload_fails_that_coverage_lets_start_and_few_are_doubted_in_vain()
    {
        var random = new Random(s_seed);
        var outcomes = new List<Outcome>();
        while (outcomes.Count < s_workloads)
        {
            var isFirst = outcomes.Count == 0;
            var traits = new Traits(HasLimitRange: Draw(), AlwaysPulls: Draw(), Discards: Draw(), HasBrokenNode: Draw());
            outcomes.AddRange(await RunRoundAsync(traits, Math.Min(WorkloadsPerRound, s_workloads - outcomes.Count), random));

            bool Draw() => isFirst || random.Next(2) == 0;
        }

        var doubted = outcomes.FindAll(outcome => outcome.Verdict == "Unknown" || (outcome.HasStarted && !Starts(outcome.Verdict)));
        TestContext.Current.SendDiagnosticMessage(
            $"seed {s_seed}: {outcomes.Count} workloads, {outcomes.Count(outcome => outcome.HasStarted)} started, {doubted.Count} doubted");
        doubted.Count.ShouldBeLessThanOrEqualTo(outcomes.Count / 20, $"seed {s_seed}: {string.Join(", ", doubted)}");
    }

    private static int NumberOf(string variable, int usual) =>
        Environment.GetEnvironmentVariable(variable) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : usual;

    private static bool Starts(string? verdict) => verdict is "Safe" or "OneCopy";

    /// <summary>The third node gets the pods. The fourth, if there is one, has an agent whose port is taken.</summary>
    private static async Task<IEnumerable<Outcome>> RunRoundAsync(Traits traits, int count, Random random)
    {
        var options = new KubernetesNodeOptions { Settings = new ContainerdSettings { DiscardUnpackedLayers = traits.Discards } };
        await using var cluster = await RealCluster.StartAsync(options, nodes: traits.HasBrokenNode ? 4 : 3);
        using var taken = traits.HasBrokenNode ? cluster.Nodes[3].Machine.Listen(new IPEndPoint(IPAddress.Any, PeerPort)) : null;
        await InstallAsync(cluster, traits);
        await using var webhook = await PodWebhook.StartAsync(cluster.Kubernetes, AdmittedWorkload.Admit, Cancellation);
        var workloads = await AdmittedWorkload.DrawAsync(cluster, count, traits.HasBrokenNode, random);
        await ApplyAsync(cluster, workloads, replicas: 0);

        // The API server and the agents need a moment to learn of the webhook and of the pulls.
        JsonNode? report = null;
        Dictionary<string, string> verdicts = [];
        await WaitAsync(
            async () =>
            {
                var output = (await cluster.PluginAsync("coverage", "-o", "json")).Output;
                report = output.Length > 0 ? JsonNode.Parse(output) : null;
                verdicts = (report?["workloads"]!.AsArray() ?? [])
                    .ToDictionary(one => (string)one!["name"]!, one => (string)one!["verdict"]!);
                return workloads.All(workload => Starts(verdicts.GetValueOrDefault(workload.Name)) == workload.HasAllItNeeds)
                    && !verdicts.ContainsValue("Unknown");
            },
            () => $"{traits}: the verdicts follow from the draw: {report}");
        report!["warnings"]!.ToJsonString().Contains("pull policy Always", StringComparison.Ordinal).ShouldBe(traits.AlwaysPulls);
        ((string?)report["newNodes"]![0]!["reason"]).ShouldNotBeNull().ShouldContain("spec.bootstrap.address");

        await cluster.KubectlAsync("cordon", cluster.Nodes[0].Name, cluster.Nodes[1].Name);
        await cluster.Machines.Upstream.StopAsync();
        await ApplyAsync(cluster, workloads, replicas: 1);

        // kubelet retries a pull that exceeded its rate limit, so a workload that is predicted to start is waited for.
        Dictionary<string, string> states = [];
        await WaitAsync(
            async () =>
            {
                states = await ReadPodsAsync(cluster);
                return workloads.All(workload => states.GetValueOrDefault(workload.Name) is var state
                    && (state == "Started" || (state == "Failed" && !Starts(verdicts[workload.Name]))));
            },
            () => $"{traits}: every pod starts or fails as predicted: {string.Join(", ", states)}");
        await cluster.ShouldHaveNoFailedPullAsync(verdicts.Keys.Where(name => Starts(verdicts[name])));
        return [.. workloads.Select(workload => new Outcome(workload.Name, verdicts[workload.Name], states[workload.Name] == "Started"))];
    }

    private static async Task InstallAsync(RealCluster cluster, Traits traits)
    {
        if (traits.HasBrokenNode)
        {
            await cluster.KubectlAsync("label", "node", cluster.Nodes[3].Name, $"{AdmittedWorkload.Broken}=true");
            await cluster.KubectlAsync("taint", "node", cluster.Nodes[3].Name, $"{AdmittedWorkload.Broken}=true:NoSchedule");
        }

        await cluster.InstallAsync();

        // The workloads have no pods before the outage. With grants, nothing would show that their pull secret has one.
        await cluster.ApplyMirrorAsync("default", new JsonObject { ["privateImages"] = "Serve" });
        await cluster.KubectlAsync(
            "create", "secret", "docker-registry", AdmittedWorkload.Login, $"--docker-server={UpstreamRegistry.Host}",
            "--docker-username=node", "--docker-password=secret");
        await RealCluster.IsTrueAsync(
            async () => await cluster.KubectlAsync("get", "registrymirror", "default", "-o", "jsonpath={.status.nodes.ready}") == "3",
            "three nodes mirror");
        if (traits.HasLimitRange)
        {
            await ApplyAsync(
                cluster,
                """
                apiVersion: v1
                kind: LimitRange
                metadata: {name: defaults}
                spec: {limits: [{type: Container, defaultRequest: {cpu: 5m, memory: 8Mi}, default: {memory: 64Mi}}]}
                """);
        }

        // Not from the start: no registry has Peili's own images.
        if (traits.AlwaysPulls)
        {
            await cluster.Kubernetes.EnableAdmissionPluginAsync("AlwaysPullImages", Cancellation);
        }
    }

    private static Task ApplyAsync(RealCluster cluster, IEnumerable<AdmittedWorkload> workloads, int replicas)
    {
        var items = new JsonArray([.. workloads.Select(workload => workload.Manifest(replicas))]);
        return ApplyAsync(cluster, new JsonObject { ["apiVersion"] = "v1", ["kind"] = "List", ["items"] = items }.ToJsonString());
    }

    private static async Task ApplyAsync(RealCluster cluster, string manifest) =>
        (await cluster.Kubernetes.KubectlAsync(["apply", "-f", "-"], manifest, Cancellation)).OutputOrThrow("kubectl apply");

    private static async Task<Dictionary<string, string>> ReadPodsAsync(RealCluster cluster)
    {
        var pods = JsonNode.Parse(await cluster.KubectlAsync("get", "pods", "-o", "json"))!["items"]!.AsArray();
        return pods.GroupBy(pod => (string)pod!["metadata"]!["labels"]!["app"]!, pod => pod!["status"]!["containerStatuses"]?.AsArray())
            .ToDictionary(alike => alike.Key, alike => StateOf(alike.First() ?? []));

        static string StateOf(JsonArray containers)
        {
            if (containers.Count > 0 && containers.All(container => container!["state"]?["running"] is not null))
            {
                return "Started";
            }

            return containers.Any(container => (string?)container!["state"]?["waiting"]?["reason"] is "ErrImagePull" or "ImagePullBackOff")
                ? "Failed"
                : "Pending";
        }
    }

    private static async Task WaitAsync(Func<Task<bool>> condition, Func<string> what)
    {
        try
        {
            await RealCluster.IsTrueAsync(condition, "in time");
        }
        catch (ShouldAssertException exception)
        {
            throw new TimeoutException($"seed {s_seed}: not in time: {what()}", exception);
        }
    }

    private sealed record Traits(bool HasLimitRange, bool AlwaysPulls, bool Discards, bool HasBrokenNode);

    private sealed record Outcome(string Name, string Verdict, bool HasStarted);
}
