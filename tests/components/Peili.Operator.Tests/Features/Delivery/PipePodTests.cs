using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Peili.Delivery;
using Peili.Delivery.Pipes;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Operator.Tests.Support;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Features.Delivery;

public sealed class PipePodTests(SharedControlPlane shared)
{
    private const string Private = "hub.test/private/app:1";
    private const string ListedSandbox = "listed.test/pause:1";
    private const string ReportedSandbox = "reported.test/sandbox:1";
    private const string Agent = "install.peili.invalid/peili-agent:abc";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Images_without_credentials_come_first_also_where_the_node_does_not_list_them()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.ApplyAsync("default");
        await scene.ConditionAsync("PodSecurityReady", "True");
        var roomy = await AddNodeAsync(scene, "roomy", Private, ListedSandbox);
        var crowded = await AddNodeAsync(scene, "crowded", Private);

        (await ListAsync(scene, roomy with { SandboxImages = [ReportedSandbox] }))[0].ShouldBe(ListedSandbox);
        var withReport = crowded with { SandboxImages = [ReportedSandbox] };
        (await ListAsync(scene, withReport)).ShouldBe([ReportedSandbox, ListedSandbox, Agent, Private]);
        (await ListAsync(scene, crowded)).ShouldBe([ListedSandbox, Agent, Private]);

        using var policy = scene.Api.Refuse(write => write.Body.Contains(ReportedSandbox, StringComparison.Ordinal) ? "foreign" : null);
        (await ListAsync(scene, withReport)).ShouldBe([ListedSandbox, Agent, Private]);
    }

    [Fact]
    public async Task A_first_installation_uses_an_image_that_runs_on_the_node_without_a_pull_secret()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.ApplyAsync("default");
        await scene.ConditionAsync("PodSecurityReady", "True");
        var crowded = await AddNodeAsync(scene, "crowded", Private);
        try
        {
            await AddSystemPodAsync(scene, "a-private", "crowded", "Running", pullSecret: "login");
            await AddSystemPodAsync(scene, "b-pending", "crowded", "Pending");
            await AddSystemPodAsync(scene, "c-elsewhere", "other", "Running");
            await AddSystemPodAsync(scene, "proxy", "crowded", "Running");

            (await ListAsync(scene, crowded with { MayListSystemPods = true })).ShouldBe([Agent, "system.test/proxy:1", Private]);
            (await ListAsync(scene, crowded)).ShouldBe([Agent, Private]);
        }
        finally
        {
            await scene.KubectlAsync("delete", "pods", "--namespace=kube-system", "--all", "--force");
        }
    }

    [Fact]
    public async Task The_wait_for_a_pod_ends_when_its_node_is_unreachable()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var target = await AddNodeAsync(scene, "dead", ListedSandbox);
        await scene.KubectlAsync("taint", "node", "dead", "node.kubernetes.io/unreachable:NoSchedule");
        await scene.ApplyAsync("default");
        await scene.ConditionAsync("PodSecurityReady", "True");

        var failure = await Should.ThrowAsync<DeliveryException>(PipePod.StartAsync(scene.Client, target, Cancellation));

        failure.Message.ShouldContain("the node is unreachable");
    }

    private static async Task<PipeTarget> AddNodeAsync(OperatorScene scene, string name, params string[] images)
    {
        await scene.AddNodeAsync(name, labels: (OwnImages.NodeLabel, "abc"));
        var listed = new JsonArray([.. images.Select(image => new JsonObject { ["names"] = new JsonArray(image) })]);
        var patch = Patch.Merge(new JsonObject { ["status"] = new JsonObject { ["images"] = listed } });
        var node = await scene.Client.PatchAsync(CoreKinds.Node, new NamespacedName(null, name), patch, Cancellation, "status");
        return new PipeTarget(OperatorScene.Namespace, "test", node!, "/run/containerd/containerd.sock");
    }

    private static async Task AddSystemPodAsync(OperatorScene scene, string name, string node, string phase, string? pullSecret = null)
    {
        var spec = new JsonObject
        {
            ["nodeName"] = node,
            ["imagePullSecrets"] = pullSecret is null ? [] : new JsonArray(new JsonObject { ["name"] = pullSecret }),
        };
        var overrides = new JsonObject { ["spec"] = spec }.ToJsonString();
        await scene.KubectlAsync("run", name, "--namespace=kube-system", $"--image=system.test/{name}:1", $"--overrides={overrides}");
        var patch = Patch.Merge(new JsonObject { ["status"] = new JsonObject { ["phase"] = phase } });
        await scene.Client.PatchAsync(CoreKinds.RawPod, new NamespacedName("kube-system", name), patch, Cancellation, "status");
    }

    private static async Task<List<string>> ListAsync(OperatorScene scene, PipeTarget target)
    {
        var client = target.MayListSystemPods ? scene.Client : scene.Services.GetRequiredService<ApiClient>();
        var carriers = new CarrierImages(client, target);
        var images = new List<string>();
        while (await carriers.NextPodAsync(Cancellation) is { } pod)
        {
            images.Add(pod.Field("spec").Items("containers").Single().Text("image")!);
        }

        return images;
    }
}
