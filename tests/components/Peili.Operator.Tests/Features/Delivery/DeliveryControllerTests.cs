using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Features.Delivery;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Features.Delivery;

public sealed class DeliveryControllerTests(SharedControlPlane shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Failed_copy_is_measured_and_retried_after_its_backoff()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        using var counts = new ReconcileCounts(scene);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default", new JsonObject { ["agent"] = new JsonObject { ["imageDelivery"] = "OnPullFailure" } });
        await scene.MirrorsAsync();
        scene.Time.Stop();

        await scene.AddAgentPodAsync("a", "ImagePullBackOff");

        await scene.EventAsync("DeliveryFailed", "a", "Warning");
        await scene.AdvanceAsync(seconds: 4);
        counts.Of("delivery", "error").ShouldBe(1);
        await scene.AdvanceAsync(seconds: 2);
        await Eventually.IsTrueAsync(() => counts.Of("delivery", "error") == 2, "the copy is tried again");
        scene.Time.Resume();
    }

    [Fact]
    public async Task Agent_that_lacks_its_image_is_reported_only_when_the_copy_has_failed()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.AddAgentPodAsync("a", "ImagePullBackOff");
        await scene.ConditionAsync("Degraded", "True", reason: "AgentsFailing");
        var pod = (await scene.Client.GetAsync(Kinds.Pod, new NamespacedName(OperatorScene.Namespace, "agent-a"), Cancellation))!;
        var delivery = scene.Services.GetRequiredService<DeliveryController>();
        delivery.IsPending(pod).ShouldBeFalse("nothing copies the image");

        await scene.RemovePodAsync("agent-a");
        await scene.ConditionAsync("Degraded", "False");
        await scene.ApplyAsync("default", new JsonObject { ["agent"] = new JsonObject { ["imageDelivery"] = "OnPullFailure" } });
        await scene.MirrorsAsync();
        delivery.IsPending(pod).ShouldBeTrue();

        await scene.AddAgentPodAsync("a", "ImagePullBackOff");
        await scene.EventAsync("DeliveryFailed", "a", "Warning");
        await scene.ConditionAsync("Degraded", "True", reason: "AgentsFailing");
    }

    [Theory]
    [InlineData("ContainerCreating", false)]
    [InlineData("ErrImageNeverPull", false)]
    [InlineData("ImagePullBackOff", true)]
    public async Task Waiting_agent_is_woken_and_replaced_only_if_kubelet_pulls_its_image(string reason, bool isReplaced)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.AddAgentPodAsync("a", reason);
        var cache = scene.Services.GetRequiredService<ClusterCache>();
        await Eventually.IsTrueAsync(() => cache.AgentPodOn("a")?.Status?.ContainerStatuses is not null, "the operator knows the pod");

        await scene.Services.GetRequiredService<AgentPodWaker>().WakeAsync((await scene.NodeAsync("a"))!, Cancellation);

        var pod = (await scene.Client.GetAsync(Kinds.Pod, new NamespacedName(OperatorScene.Namespace, "agent-a"), Cancellation))!;
        pod.Metadata.DeletionTimestamp.HasValue.ShouldBe(isReplaced);
        (pod.Metadata.Annotations is { Count: > 0 }).ShouldBe(!isReplaced);
    }
}
