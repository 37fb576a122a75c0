using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Features.LoadedImages;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Features.LoadedImages;

/// <summary>LoadedImages on a real API server, with simulated agents.</summary>
[Tier(Tier.E2E)]
public sealed class LoadedImageControllerTests(SharedControlPlane shared)
{
    private static readonly LoadedContent s_content = new()
    {
        Digest = $"sha256:{1:x64}",
        MediaType = "application/vnd.oci.image.manifest.v1+json",
        TargetSize = 1,
        Size = 1,
        Platforms = ["linux/amd64"],
    };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Agent_that_returns_after_the_last_unload_gets_an_empty_list()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("returning");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();

        agent.Change(each => each.Loading = new LoadingStatus { Version = 7 });

        await Eventually.IsTrueAsync(() => agent.Loading!.Version == 0, "the agent has an empty list");
    }

    [Fact]
    public async Task Refused_status_of_one_image_does_not_skip_the_others()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        using var counts = new ReconcileCounts(scene);
        var first = ImageOf("a");
        var second = ImageOf("b");
        using (scene.Api.Refuse(write => write.Path.EndsWith($"/{first.Key.Name}/status", StringComparison.Ordinal) ? "not this" : null))
        {
            await scene.Client.CreateAsync(CrdKinds.LoadedImage, first, Cancellation);
            await scene.Client.CreateAsync(CrdKinds.LoadedImage, second, Cancellation);

            await Eventually.IsTrueAsync(() => HasStatusAsync(scene, second), "the second image has a status");
            await Eventually.IsTrueAsync(() => counts.Of("loadedimage", "error") > 0, "the failure is measured");
            (await HasStatusAsync(scene, first)).ShouldBeFalse();
        }

        await Eventually.IsTrueAsync(() => HasStatusAsync(scene, first), "the refused status is written again");
    }

    [Fact]
    public async Task Stored_image_causes_no_reconcile_while_nodes_and_agents_report_nothing_new()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await StoreAsync(scene, ImageOf("app"));
        await SettleAsync(scene);
        var cache = scene.Services.GetRequiredService<ClusterCache>();
        var reports = scene.Services.GetRequiredService<AgentReports>();
        using var counts = new ReconcileCounts(scene);

        agent.Change(each => each.Loading = new LoadingStatus(each.Loading!) { Room = 123 });
        await scene.KubectlAsync("annotate", "node", agent.Node, "heartbeat=1");
        await Eventually.IsTrueAsync(() => reports.Of(agent.Node)?.Reply?.Loading?.Room == 123, "the operator has the report");
        await Eventually.IsTrueAsync(
            () => cache.Nodes.Items.Values.All(node => node.Metadata.Annotations!.ContainsKey("heartbeat")), "the operator has the node");
        await scene.AdvanceAsync(seconds: 11);

        counts.Of("loadedimage").ShouldBe(0);
    }

    [Fact]
    public async Task New_image_causes_no_reconcile_of_the_stored_ones()
    {
        const int Stored = 30;
        await using var scene = await OperatorScene.StartAsync(shared);
        await StoreAsync(scene, ImageOf("first"));
        await CreateAsync(scene, [.. Enumerable.Range(0, Stored).Select(number => ImageOf($"app{number}"))]);
        await SettleAsync(scene);
        using var counts = new ReconcileCounts(scene);

        await CreateAsync(scene, ImageOf("last"));

        counts.Of("loadedimage").ShouldBeLessThan(Stored);
    }

    [Fact]
    public async Task Copy_of_a_silent_node_is_replaced_when_its_grace_ends()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var image = ImageOf("app");
        var keeper = await StoreAsync(scene, image);
        var other = await scene.AddNodeAsync("other");
        other.Change(each => each.Loading = new LoadingStatus());
        await Eventually.IsTrueAsync(() => other.LoadList.Images is [{ Keep: false }], "the other node resolves the name");
        scene.Time.Stop();

        keeper.IsUp = false;
        await Eventually.IsTrueAsync(async () => await StatusAsync(scene, image) is { Copies: 0 }, "the copy does not count");
        await scene.AdvanceAsync(seconds: 22);
        other.LoadList.Images.ShouldHaveSingleItem().Keep.ShouldBeFalse();
        await scene.AdvanceAsync(seconds: 9);

        await Eventually.IsTrueAsync(() => other.LoadList.Images is [{ Keep: true }], "the other node is to keep a copy");
        scene.Time.Resume();
    }

    [Fact]
    public async Task Image_without_a_holder_is_called_lost_although_another_node_keeps_trying()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var image = ImageOf("lost");
        var keeper = await StoreAsync(scene, image);
        var other = await scene.AddNodeAsync("other");
        var copying = new LoadedCopy { Digest = s_content.Digest, State = CopyState.Copying };
        other.Change(each => each.Differs = reply => reply.Loading = new LoadingStatus { Copies = { copying } });

        keeper.IsUp = false;
        await Eventually.IsTrueAsync(async () => await StatusAsync(scene, image) is { Copies: 0 }, "the copy does not count");
        await scene.AdvanceAsync(seconds: 32);

        await Eventually.IsTrueAsync(
            async () => (await scene.KubectlAsync("get", "events", "-A", "--field-selector=reason=ImageLost"))
                .Contains(image.Spec.Image, StringComparison.Ordinal),
            "an event names the image");
        var degraded = (await StatusAsync(scene, image))!.Find(LoadedImageStatus.Degraded)!;
        degraded.Status.ShouldBe("True");
        degraded.Message.ShouldStartWith("The image is lost");
        degraded.Message.ShouldEndWith($"kubectl peili unload {image.Spec.Image}");
    }

    [Fact]
    public async Task Lost_image_can_return_until_the_Node_of_its_holder_is_deleted()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var image = ImageOf("gone");
        var keeper = await StoreAsync(scene, image);
        keeper.IsUp = false;
        scene.Time.Leap(TimeSpan.FromMinutes(1));
        await Eventually.IsTrueAsync(async () => await StatusAsync(scene, image) is { Copies: 0 }, "the copy does not count");
        await scene.AdvanceAsync(seconds: 32);
        await Eventually.IsTrueAsync(async () => LoadStatusReport.SaysLost(await StatusAsync(scene, image), 1), "it is lost");
        (await StatusAsync(scene, image))!.HoldersDeleted.ShouldBeFalse();

        // The next leader has only the status.
        await scene.StopOperatorAsync();
        await scene.StartOperatorAsync();
        await scene.KubectlAsync("delete", "node", keeper.Node);

        await Eventually.IsTrueAsync(
            async () => await StatusAsync(scene, image) is { HoldersDeleted: true, AbsentNodes: ["keeper"] }, "no copy can return");
    }

    internal static LoadedImage ImageOf(string repository)
    {
        var image = LoadedImage.Of($"local.peili.invalid/{repository}:1");
        return image with { Spec = image.Spec with { Content = s_content, Copies = 1 } };
    }

    private static async Task<LoadedImageStatus?> StatusAsync(OperatorScene scene, LoadedImage image) =>
        (await scene.Client.GetAsync(CrdKinds.LoadedImage, image.Key, Cancellation))!.Status;

    /// <summary>The API server gives a new object a status without conditions.</summary>
    private static async Task<bool> HasStatusAsync(OperatorScene scene, LoadedImage image) =>
        await StatusAsync(scene, image) is { Conditions.Count: > 0 };

    /// <summary>Creates the image and a node with its copy, and returns that node's agent.</summary>
    private static async Task<SimulatedAgent> StoreAsync(OperatorScene scene, LoadedImage image)
    {
        var agent = await scene.AddNodeAsync("keeper");
        agent.Change(each => each.Loading = new LoadingStatus());
        var prefixes = new JsonObject { ["prefixes"] = new JsonArray("local.peili.invalid") };
        await scene.ApplyAsync("default", new JsonObject { ["loadedImages"] = prefixes });
        await scene.MirrorsAsync();
        await CreateAsync(scene, image);
        return agent;
    }

    private static async Task CreateAsync(OperatorScene scene, params LoadedImage[] images)
    {
        foreach (var image in images)
        {
            await scene.Client.CreateAsync(CrdKinds.LoadedImage, image, Cancellation);
        }

        var cached = scene.Services.GetRequiredService<ClusterCache>().LoadedImages;
        await Eventually.IsTrueAsync(
            () => images.All(image => cached.Items.GetValueOrDefault(image.Key)?.Status is { Copies: 1 }), "the images are stored");
    }

    /// <summary>A list that was sent is checked once more after ten seconds, and a new image for its first copy after 30.</summary>
    private static Task SettleAsync(OperatorScene scene) => scene.AdvanceAsync(seconds: 32);
}
