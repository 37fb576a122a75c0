using System.Diagnostics;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.LeaderElection;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>Clusters that are not empty and healthy: odd addresses, damaged Secrets, dead webhooks, a throttling API server.</summary>
[Tier(Tier.E2E)]
public sealed class ClusterConditionsTests(SharedControlPlane shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nodes_without_an_InternalIP_are_reported_and_restored()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var outer = await scene.AddNodeAsync("outer");
        await SetAddressAsync("outer", "ExternalIP", $"{outer.Address}");
        await scene.AddNodeAsync("lost");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();

        await SetAddressAsync("lost", "Hostname", "lost");
        await ReadyAsync(scene, "lost", "NoAddress");
        await scene.KubectlAsync("delete", "registrymirror", "default", "--wait=false");

        await EndCleanupAsync(scene, "lost");
        outer.Orders.ShouldBe(["Release"]);

        Task SetAddressAsync(string node, string type, string address) => scene.Client.PatchAsync(
            Kinds.Node,
            new NamespacedName(null, node),
            Patch.Merge(
                JsonNode.Parse($$$"""{"status": {"addresses": [{"type": "{{{type}}}", "address": "{{{address}}}"}]}}""")!.AsObject()),
            Cancellation,
            "status");
    }

    [Fact]
    public async Task A_damaged_CA_is_reported_everywhere_and_does_not_block_a_deletion()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.StopOperatorAsync();
        await scene.KubectlAsync("patch", "secret", "peili-ca", "-n", OperatorScene.Namespace, "--type=merge", "-p", """{"data":null}""");

        await scene.StartOperatorAsync();

        (await scene.ConditionAsync("Degraded", "True", reason: "ReconcileFailed")).Message
            .ShouldContain("Secret peili-system/peili-ca lacks a valid ca.crt, ca.key or cluster.key. Restore it, or delete it");
        (await ReadyAsync(scene, "a", "Unreachable")).ShouldContain("Secret peili-ca is missing or damaged");
        scene.Time.Stop();
        await scene.KubectlAsync("delete", "registrymirror", "default", "--wait=false");
        await EndCleanupAsync(scene, "a");
    }

    [Fact]
    public async Task A_webhook_that_is_down_is_reported_until_it_is_removed()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        const string Webhook = """
            {
              "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration", "metadata": {"name": "down"},
              "webhooks": [{
                "name": "down.policy.test", "failurePolicy": "Fail", "sideEffects": "None", "admissionReviewVersions": ["v1"],
                "clientConfig": {"service": {"namespace": "default", "name": "missing"}},
                "rules": [{"operations": ["*"], "apiGroups": ["apps"], "apiVersions": ["v1"], "resources": ["daemonsets"]}]
              }]
            }
            """;
        await scene.FeedKubectlAsync(Webhook, "create", "--validate=false", "-f", "-");
        try
        {
            // The server loads a new webhook asynchronously, so the spec changes until a write meets it.
            var attempt = 0;
            await Eventually.IsTrueAsync(
                async () =>
                {
                    await scene.ApplyAsync(
                        "default", new JsonObject { ["updateStrategy"] = new JsonObject { ["maxUnavailable"] = ++attempt } });
                    return (await scene.MirrorAsync())!.Status!.Conditions.Any(
                        condition => condition is { Type: "Degraded", Status: "True" });
                },
                "the failure is reported");
            (await scene.ConditionAsync("Ready", "False", reason: "ReconcileFailed")).Message.ShouldContain("down.policy.test");
        }
        finally
        {
            await scene.KubectlAsync("delete", "validatingwebhookconfiguration", "down");
        }

        await scene.ApplyAsync("default");
        await scene.ConditionAsync("Degraded", "False");
    }

    [Fact]
    public async Task Operator_and_plugin_use_KubernetesClient_and_work_while_every_third_request_is_throttled()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        using var throttling = scene.Api.Throttle(retryAfter: 0);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();

        var nodes = await NodesAsync();
        await scene.StopOperatorAsync();
        var outdated = await NodesAsync();

        (nodes.ExitCode, outdated.ExitCode).ShouldBe((0, 1), nodes.Error + outdated.Error);
        nodes.Output.ShouldMatch("True +Mirroring");
        outdated.Output.ShouldMatch("Unknown +NoOperator");
        scene.Api.Throttled.Keys.ShouldAllBe(userAgent => userAgent.Contains(" kubernetes-csharp/", StringComparison.Ordinal));
        scene.Api.Throttled.Keys.Select(userAgent => userAgent.Split(' ', '/')[0])
            .ShouldBe(["peili-operator", "kubectl-peili"], ignoreOrder: true);

        Task<CommandResult> NodesAsync() => Command.RunAsync(
            Checkout.PathOf("artifacts", "bin", "kubectl-peili"),
            ["nodes", "--kubeconfig", shared.KubeConfig, "-n", "other"], "", Cancellation);
    }

    [Fact]
    public async Task A_new_object_is_not_current_for_kstatus_and_the_operator_obeys_its_timings()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.StopOperatorAsync();
        await scene.ApplyAsync("default");
        await scene.Client.CreateAsync(CrdKinds.ImageSet, new ImageSet { Metadata = new ObjectMeta { Name = "empty" } }, Cancellation);

        (await scene.KubectlAsync("get", "registrymirrors,imagesets", "-o", "jsonpath={.items[*].status.observedGeneration}"))
            .ShouldBe("-1 -1");

        var start = Stopwatch.GetTimestamp();
        var election = new ElectionTimings { LeaseDuration = TimeSpan.FromSeconds(137) };
        await scene.StartOperatorAsync(options => options with { WritesPerSecond = 5, Election = election });
        await scene.KubectlAsync("wait", "imageset/empty", "--for=condition=Stalled", "--timeout=120s");
        await Eventually.IsTrueAsync(() => scene.Writes >= 7, "it writes");

        Stopwatch.GetElapsedTime(start).TotalSeconds.ShouldBeGreaterThan(1);
        var lease = await scene.Client.GetAsync(
            Lease.ResourceKind, new NamespacedName(OperatorScene.Namespace, "peili-operator"), Cancellation);
        lease!.Spec.LeaseDurationSeconds.ShouldBe(137);
    }

    /// <summary>Waits until the condition Ready of a node has this reason, and returns its message.</summary>
    private static async Task<string> ReadyAsync(OperatorScene scene, string node, string reason)
    {
        Condition? ready = null;
        await Eventually.IsTrueAsync(
            async () =>
                (ready = (await scene.StatusAsync(node))?.Status?.Conditions.Single(each => each.Type == "Ready"))?.Reason == reason,
            $"{node} is {reason}");
        return ready!.Message;
    }

    private static async Task EndCleanupAsync(OperatorScene scene, string node)
    {
        await scene.PodIsAsync($"peili-cleanup-{node}", exists: true);
        await scene.EndPodAsync($"peili-cleanup-{node}", "Succeeded", 0);
        await Eventually.IsTrueAsync(async () => await scene.MirrorAsync() is null, "the deletion ends");
    }
}
