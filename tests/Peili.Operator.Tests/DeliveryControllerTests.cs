using System.Text.Json.Nodes;
using Peili.Containerd.Tests.Support;
using Peili.Operator.Tests.Support;

namespace Peili.Operator.Tests;

public sealed class DeliveryControllerTests(SharedControlPlane shared)
{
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
}
