using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Peili.AgentApi;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Features.ImageSets;
using Peili.Operator.Features.ProviderChecks;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Features.ProviderChecks;

/// <summary>Provider checks on a real API server. The tests end the pods in place of kubelet.</summary>
[Tier(Tier.E2E)]
public sealed class ProviderCheckQueueTests(SharedControlPlane shared)
{
    private const string Repository = "registry.test/team/app";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_repository_gets_one_pod_in_its_pool_and_few_run_at_once()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        string[] repositories = [.. Enumerable.Range(1, 5).Select(number => $"{Repository}{number}")];
        var holders = await AddHoldersAsync(scene, repositories, "a", "b");
        await scene.AddNodeAsync("without-provider");

        var pods = new Dictionary<string, string>(StringComparer.Ordinal);
        await Eventually.IsTrueAsync(async () => (await ListPodsAsync(scene)).Count >= ProviderCheckQueue.MaxPods, "the first pods exist");
        await Eventually.IsTrueAsync(
            async () =>
            {
                var running = await ListPodsAsync(scene);
                running.Count.ShouldBeLessThanOrEqualTo(ProviderCheckQueue.MaxPods);
                foreach (var pod in running.Where(pod => pods.TryAdd(pod.Key.Name, PullPod.NodeOf(pod))))
                {
                    await CompleteAsync(scene, pod);
                }

                return holders.Sum(holder => holder.EndedChecks.Count) >= repositories.Length;
            },
            "all checks have ended");

        pods.Count.ShouldBe(repositories.Length);
        pods.Values.ShouldNotContain("without-provider");
        holders.SelectMany(holder => holder.EndedChecks).Select(check => $"{check.Image.Split('@')[0]} {check.Result}")
            .ShouldBe(repositories.Select(repository => $"{repository} Pulled"), ignoreOrder: true);
    }

    [Theory]
    [InlineData("rejects the pod")]
    [InlineData("changes the image")]
    public async Task Attempt_is_void_and_repeated_with_backoff_while_admission(string fault)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        scene.Time.Stop();
        SimulatedAgent holder;
        using (fault == "changes the image"
            ? scene.Api.ReplaceImages(_ => "public.test/app:1")
            : scene.Api.Refuse(write => write.Body.Contains(CheckPod.Label, StringComparison.Ordinal) ? "no pods here" : null))
        {
            holder = (await AddHoldersAsync(scene, [Repository], "a"))[0];
            await scene.EventAsync("ProviderCheckBlocked", "default", "Warning");
            await Eventually.IsTrueAsync(() => !holder.EndedChecks.IsEmpty, "the attempt has ended");

            // With a stopped date, no report of the agent causes a retry.
            var asked = holder.Asked;
            holder.Change(_ => { });
            await Eventually.IsTrueAsync(() => holder.Asked > asked, "the agent is asked again");
            await scene.AdvanceAsync(3);
            holder.EndedChecks.Select(check => check.Result).ShouldBe([CheckResult.Void]);
            (await ListPodsAsync(scene)).ShouldBeEmpty();
        }

        scene.Time.Resume();
        scene.Time.Advance(TimeSpan.FromSeconds(15));

        await CompleteAsync(scene, await WaitForPodAsync(scene));
        await Eventually.IsTrueAsync(() => holder.EndedChecks.Last().Result == CheckResult.Pulled, "the retry counts");
    }

    [Fact]
    public async Task New_leader_deletes_the_pod_of_the_last_one()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var holders = await AddHoldersAsync(scene, [Repository], "a");
        var pod = await WaitForPodAsync(scene);
        await scene.StopOperatorAsync();
        holders[0].DueChecks.Clear();

        await scene.StartOperatorAsync();

        await scene.PodIsAsync(pod.Key.Name, exists: false);
    }

    [Fact]
    public async Task Agent_is_sent_the_provider_in_the_arguments_of_k3s()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.ApplyAsync("default");
        var agent = await scene.AddNodeAsync("a");
        await scene.NodeIsReadyAsync("a");
        agent.NamesProvider.ShouldBeFalse();

        await scene.KubectlAsync("annotate", "node", "a", """k3s.io/node-args=["agent","--image-credential-provider-config","/etc/p"]""");

        await Eventually.IsTrueAsync(
            () =>
            {
                agent.Change(_ => { });
                return agent.NamesProvider;
            },
            "a query names the provider");
    }

    private static async Task<List<SimulatedAgent>> AddHoldersAsync(OperatorScene scene, string[] repositories, params string[] nodes)
    {
        var due = new ConcurrentDictionary<string, bool>(repositories.Select(repository => KeyValuePair.Create(repository, true)));
        var holders = new List<SimulatedAgent>();
        await scene.ApplyAsync("default");
        foreach (var node in nodes)
        {
            var holder = await scene.AddNodeAsync(node);
            holder.Change(agent => agent.DueChecks = due);
            holders.Add(holder);
        }

        return holders;
    }

    private static async Task<List<Pod>> ListPodsAsync(OperatorScene scene)
    {
        var options = new ListOptions { Namespace = OperatorScene.Namespace, LabelSelector = CheckPod.Label };
        return [.. (await scene.Client.ListAsync(Kinds.Pod, options, Cancellation)).Items];
    }

    private static async Task<Pod> WaitForPodAsync(OperatorScene scene)
    {
        await Eventually.IsTrueAsync(async () => (await ListPodsAsync(scene)).Count > 0, "a pod exists");
        return (await ListPodsAsync(scene)).ShouldHaveSingleItem();
    }

    private static Task<Pod?> CompleteAsync(OperatorScene scene, Pod pod)
    {
        var status = JsonNode.Parse($$"""
            {"status": {"containerStatuses": [{
              "name": "{{pod.Spec!.Containers![0].Name}}", "image": "", "imageID": "", "ready": false, "restartCount": 0,
              "state": {"terminated": {"exitCode": 0} }
            }]} }
            """)!;
        return scene.Client.PatchAsync(Kinds.Pod, pod.Key, Patch.Merge(status.AsObject()), Cancellation, "status");
    }
}
