using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>
/// A cluster whose admission refuses what the operator writes: `kubectl describe registrymirror` says what and why, within 10 s. A busy machine may take longer, so what is held is
/// that the reason waits for no timer of more than <see cref="s_longestTimer"/>.
/// </summary>
[Tier(Tier.E2E)]
public sealed class RefusalTests(SharedControlPlane shared)
{
    private const string Denied = "admission webhook \"admission.policy.test\" denied the request: only signed objects are admitted";

    private static readonly TimeSpan s_longestTimer = TimeSpan.FromSeconds(5);

    public static TheoryData<string, string> Writes { get; } = new()
    {
        { "/daemonsets/", "DaemonSet peili-system/peili-default-kubeadm" },
        { "/secrets/peili-mirror-default", "Secret peili-system/peili-mirror-default" },
        { "/serviceaccounts/", "ServiceAccount peili-system/peili-agent" },
        { "/services/", "Service peili-system/peili-agent" },
        { "/configmaps/", "ConfigMap peili-system/peili-seeds" },
        { "/nodes/a", "Node a" },
        { "/nodemirrorstatuses/a", "NodeMirrorStatus a" },
        { "/nodemirrorstatuses/a/status", "status of NodeMirrorStatus a" },
        { "/registrymirrors/default", "the finalizer of RegistryMirror default" },
    };

    /// <summary>What is there before the first RegistryMirror, and how it goes.</summary>
    public static TheoryData<string, string, string> Restored { get; } = new()
    {
        { "/secrets/peili-ca", "Secret peili-system/peili-ca", "delete secret peili-ca --wait=false" },
        { "/secrets/peili-agent", "Secret peili-system/peili-agent", "delete secret peili-agent --wait=false" },
        { "/secrets/peili-metrics", "Secret peili-system/peili-metrics", "delete secret peili-metrics --wait=false" },
        { "/namespaces/peili-system", "Namespace peili-system", "label namespace peili-system pod-security.kubernetes.io/enforce=baseline --overwrite" },
    };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task What_is_refused_shows_with_the_servers_words_until_it_is_admitted_and_keeps_nothing_else_waiting(string path, string what)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        scene.Time.LongestTimer = s_longestTimer;
        using (Refuse(scene, path))
        {
            await scene.AddNodeAsync("a", isTainted: true);
            await scene.ApplyAsync("default", new JsonObject { ["additionalMirrors"] = new JsonArray(new JsonObject { ["url"] = "https://mirror.test" }) });
            await IsToldAsync(scene, what);
            await Eventually.IsTrueAsync(
                async () => (await scene.ConditionAsync("Ready", "False")).Message.Contains(what, StringComparison.OrdinalIgnoreCase),
                $"Ready names {what}");
            foreach (var common in new[] { "serviceaccounts/peili-agent", "services/peili-agent", "configmaps/peili-seeds", "secrets/peili-agent" })
            {
                if (!$"/{common}".Contains(path, StringComparison.Ordinal))
                {
                    await Eventually.IsTrueAsync(
                        async () => (await scene.KubectlAsync("get", common.Split('/')[0], common.Split('/')[1], "-n", OperatorScene.Namespace, "--ignore-not-found", "-o", "name")).Length > 0,
                        $"{common} is there all the same");
                }
            }

            if (path != "/nodes/a")
            {
                await Eventually.IsTrueAsync(async () => !(await scene.NodeAsync("a"))!.HasStartupTaint(), "the taint goes all the same");
            }
        }

        await IsAdmittedAsync(scene);
    }

    [Fact]
    public async Task DaemonSet_waits_for_its_ServiceAccount_without_which_its_pods_would_be_rejected()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        scene.Time.LongestTimer = s_longestTimer;
        using (Refuse(scene, "/serviceaccounts/"))
        {
            await scene.AddNodeAsync("a");
            await scene.ApplyAsync("default");
            await IsToldAsync(scene, "ServiceAccount peili-system/peili-agent");

            (await scene.KubectlAsync("get", "daemonsets", "-n", OperatorScene.Namespace, "-o", "name")).ShouldBeEmpty();
        }

        await IsAdmittedAsync(scene);
    }

    [Theory]
    [MemberData(nameof(Restored))]
    public async Task What_somebody_took_away_and_is_refused_shows_too(string path, string what, string takeAway)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        scene.Time.LongestTimer = s_longestTimer;
        using (Refuse(scene, path))
        {
            await scene.KubectlAsync(["-n", OperatorScene.Namespace, .. takeAway.Split(' ')]);
            await IsToldAsync(scene, what);
            await scene.AddNodeAsync("b", isTainted: true);
            await Eventually.IsTrueAsync(async () => !(await scene.NodeAsync("b"))!.HasStartupTaint(), "the taint goes all the same");
        }

        await IsAdmittedAsync(scene);
    }

    [Fact]
    public async Task CA_and_keys_are_rotated_whatever_else_is_refused()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        var before = await AuthorityAsync();
        using (Refuse(scene, "/namespaces/peili-system"))
        {
            await scene.KubectlAsync("label", "namespace", OperatorScene.Namespace, "pod-security.kubernetes.io/enforce=baseline", "--overwrite");
            await IsToldAsync(scene, "Namespace peili-system");
            await scene.KubectlAsync("annotate", "secret", "-n", OperatorScene.Namespace, "peili-ca", "peili.dev/rotate=now");
            await Eventually.IsTrueAsync(async () => await AuthorityAsync() != before, "a new one is made");
        }

        await IsAdmittedAsync(scene);

        async Task<string> AuthorityAsync() => (await scene.Client.GetAsync(Kinds.Secret, new NamespacedName(OperatorScene.Namespace, "peili-agent"), Cancellation))!.Text("ca.crt")!;
    }

    [Fact]
    public async Task A_remediation_that_is_refused_shows_and_begins_once_it_is_admitted()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        (await scene.AddNodeAsync("a")).Verdict = "NeedsConfiguration";
        scene.Time.LongestTimer = s_longestTimer;
        using (Refuse(scene, "/pods/peili-remediate-a"))
        {
            await scene.ApplyAsync("default", new JsonObject { ["containerd"] = new JsonObject { ["remediation"] = "Restart" } });
            await IsToldAsync(scene, "Pod peili-system/peili-remediate-a");
            await scene.ConditionAsync("Ready", "False", reason: "NeedsConfiguration");
        }

        await LookAgainAsync(scene);
        await scene.PodIsAsync("peili-remediate-a", exists: true);
    }

    [Fact]
    public async Task A_server_that_starts_is_unavailable_and_a_missing_right_is_a_refusal()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var client = scene.Services.GetRequiredService<ApiClient>();
        using (scene.Api.ForbidAsWhileStarting())
        {
            var starting = await Should.ThrowAsync<ApiException>(() => client.ListAsync(Kinds.Node, new ListOptions(), Cancellation));
            (starting.IsRefused, starting.IsTransient).ShouldBe((false, true));
        }

        var foreign = new ListOptions { Namespace = "kube-system" };
        var refusal = await Should.ThrowAsync<ApiException>(() => client.ListAsync(Kinds.Secret, foreign, Cancellation));
        refusal.IsRefused.ShouldBeTrue();

        // A watch that is refused again and again is reported.
        var watch = scene.Services.GetRequiredService<FailureLog>().OptionsFor(foreign);
        await scene.ApplyAsync("default");
        for (var attempt = 0; attempt < 8; attempt++)
        {
            watch.Failed!(refusal, TimeSpan.Zero);
        }

        (await scene.ConditionAsync("Degraded", "True", reason: "ReconcileFailed")).Message
            .ShouldContain("secrets that its role may not watch");

        watch.Watching!();
        await scene.ConditionAsync("Degraded", "False");
    }

    [Fact]
    public async Task A_cleanup_that_is_refused_shows_and_goes_on_once_it_is_admitted()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        agent.IsUp = false;
        scene.Time.LongestTimer = s_longestTimer;
        using (Refuse(scene, "/pods/peili-cleanup-a"))
        {
            await scene.KubectlAsync("delete", "registrymirror", "default", "--wait=false");
            await scene.WaitOutAsync("a");
            await IsToldAsync(scene, "Pod peili-system/peili-cleanup-a");
        }

        await LookAgainAsync(scene);
        await scene.PodIsAsync("peili-cleanup-a", exists: true);
        await scene.EndPodAsync("peili-cleanup-a", "Succeeded", 0);
        await Eventually.IsTrueAsync(async () => await scene.MirrorAsync() is null, "it goes");
    }

    [Fact]
    public async Task A_status_that_is_refused_is_told_by_an_event()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        using (scene.Api.Refuse(write => write.Path.EndsWith("/registrymirrors/default/status", StringComparison.Ordinal) ? "no statuses here" : null))
        {
            await scene.AddNodeAsync("a");
            await scene.ApplyAsync("default");
            await scene.EventAsync("StatusRefused", "default", "Warning");
        }

        await scene.MirrorsAsync();
    }

    [Fact]
    public async Task Pods_that_are_refused_show_with_the_servers_words_and_those_of_nodes_that_joined_later_do_not()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        scene.DaemonSets.CreatesPods = false;
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await Eventually.IsTrueAsync(async () => await scene.DaemonSetAsync("peili-default-kubeadm") is not null, "there is a DaemonSet");
        await RefusePodAsync("first", "hostPath volumes are not allowed");
        (await scene.ConditionAsync("Degraded", "True", reason: "Refused")).Message.ShouldContain("1 pods of DaemonSet peili-system/peili-default-kubeadm");
        (await scene.ConditionAsync("Ready", "False")).Message.ShouldContain("hostPath volumes are not allowed");

        // Somebody admits it, and a minute later another node joins.
        await Task.Delay(1100, Cancellation); // creation times have whole seconds
        await scene.AddAgentPodAsync("a", "ContainerCreating");
        await scene.AddNodeAsync("b");
        await Eventually.IsTrueAsync(
            async () => (await scene.MirrorAsync())!.Status!.Conditions is var conditions && conditions.Any(condition => condition is { Type: "Progressing" } && condition.Message.StartsWith("0 of 2 agents", StringComparison.Ordinal))
                && conditions.Any(condition => condition is { Type: "Degraded", Status: "False" }),
            "b has no pod yet, and nobody refuses it one");

        await Task.Delay(1100, Cancellation);
        await RefusePodAsync("second", "the quota is used up");
        (await scene.ConditionAsync("Degraded", "True", reason: "Refused")).Message.ShouldContain("the quota is used up");

        Task RefusePodAsync(string name, string why) => scene.FeedKubectlAsync(
            $$$"""
            {
              "apiVersion": "v1", "kind": "Event", "metadata": {"name": "peili-default-kubeadm.{{{name}}}", "namespace": "peili-system"}, "type": "Warning", "reason": "FailedCreate", "count": 1,
              "involvedObject": {"apiVersion": "apps/v1", "kind": "DaemonSet", "namespace": "peili-system", "name": "peili-default-kubeadm"},
              "message": "Error creating: pods \"peili-default-kubeadm-\" is forbidden: {{{why}}}"
            }
            """,
            "create",
            "--validate=false",
            "-f",
            "-");
    }

    private static IDisposable Refuse(OperatorScene scene, string path) => scene.Api.Refuse(
        write => write.Path.Contains(path, StringComparison.Ordinal) && write.Path.EndsWith("/status", StringComparison.Ordinal) == path.EndsWith("/status", StringComparison.Ordinal)
            ? "only signed objects are admitted" : null);

    private static async Task IsToldAsync(OperatorScene scene, string what)
    {
        var described = "";
        await Eventually.IsTrueAsync(
            async () => (described = await scene.KubectlAsync("describe", "registrymirror", "default")).Contains($"{what}: {Denied}", StringComparison.Ordinal), $"{what} is told", () => described);
        await scene.EventAsync("Refused", "default", "Warning");
    }

    /// <summary>What was refused is tried again after 30 s at the latest, or when something changes.</summary>
    private static async Task LookAgainAsync(OperatorScene scene)
    {
        scene.Time.LongestTimer = null;
        scene.Time.Leap(TimeSpan.FromSeconds(30));
        await scene.KubectlAsync("annotate", "node", "--all", "looked=again");
        await scene.KubectlAsync("annotate", "registrymirror", "default", "looked=again");
    }

    private static async Task IsAdmittedAsync(OperatorScene scene)
    {
        await LookAgainAsync(scene);
        await scene.MirrorsAsync();
        await scene.ConditionAsync("Degraded", "False");
        await Eventually.IsTrueAsync(
            async () => (await scene.Client.ListAsync(Kinds.Node, new ListOptions(), Cancellation)).Items.All(node => !node.HasStartupTaint()), "no node stays tainted");
    }
}
