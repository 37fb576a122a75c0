using System.Text.Json.Nodes;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Features.LoadedImages.Drains;

/// <summary>A node with the only copy of a loaded image leaves all pools, on a real API server with simulated agents.</summary>
[Tier(Tier.E2E)]
public sealed class ReleaseTests(SharedControlPlane shared)
{
    private static readonly LoadedImage s_image = LoadedImageControllerTests.ImageOf("app");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("selector")]
    [InlineData("label")]
    [InlineData("deletion")]
    public async Task Node_is_released_when_a_remaining_one_has_its_last_copy(string change)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var holder = await StoreAsync(scene);
        await scene.ApplyAsync("new", Selecting("new"));

        await (change switch
        {
            "selector" => scene.ApplyAsync("default", Selecting("none")),
            "label" => scene.KubectlAsync("label", "node", holder.Node, "pool-"),
            _ => scene.KubectlAsync("delete", "registrymirror", "default", "--wait=false"),
        });

        await scene.EventAsync("DrainWaits", holder.Node);
        holder.IsReleased.ShouldBeFalse();
        var successor = await AddAsync(scene, "successor", "new");
        await Eventually.IsTrueAsync(() => holder.IsReleased, "the holder is released");
        successor.LoadList.Images.ShouldHaveSingleItem().Keep.ShouldBeTrue();
    }

    [Fact]
    public async Task Node_is_released_after_the_timeout_of_drains()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var holder = await StoreAsync(scene);
        await scene.ApplyAsync("default", Selecting("none"));
        await scene.EventAsync("DrainWaits", holder.Node);

        scene.Time.Leap(TimeSpan.FromMinutes(30));

        await Eventually.IsTrueAsync(() => holder.IsReleased, "the holder is released");
        await scene.EventAsync("DrainTimedOut", holder.Node, "Warning");
    }

    [Fact]
    public async Task Deletion_of_the_last_RegistryMirror_ends_the_wait()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var holder = await StoreAsync(scene);
        await scene.ApplyAsync("default", Selecting("none"));
        await scene.EventAsync("DrainWaits", holder.Node);

        await scene.KubectlAsync("delete", "registrymirror", "default", "--wait=false");

        await Eventually.IsTrueAsync(() => holder.IsReleased, "the holder is released");
    }

    private static JsonObject Selecting(string pool) => new() { ["nodeSelector"] = new JsonObject { ["pool"] = pool } };

    private static async Task<SimulatedAgent> AddAsync(OperatorScene scene, string name, string pool)
    {
        var agent = await scene.AddNodeAsync(name, labels: ("pool", pool));
        agent.Change(each => each.Loading = new LoadingStatus());
        return agent;
    }

    private static async Task<SimulatedAgent> StoreAsync(OperatorScene scene)
    {
        var holder = await AddAsync(scene, "holder", "old");
        await scene.ApplyAsync("default", Selecting("old"));
        await scene.MirrorsAsync();
        await scene.Client.CreateAsync(CrdKinds.LoadedImage, s_image, Cancellation);
        await Eventually.IsTrueAsync(
            async () => await scene.Client.GetAsync(CrdKinds.LoadedImage, s_image.Key, Cancellation) is { Status.Copies: 1 } stored
                && stored.IsAdmitted(),
            "the image is stored and admitted");
        return holder;
    }
}
