using Peili.AgentApi;
using Peili.Fetching.Tests.Features.Placing;
using Peili.NodeAgent.Features.Bootstrap;
using Peili.NodeAgent.Features.ImageSets;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.Fetching.Tests.Features.ImageSets;

/// <summary>Images under labels: those of ImageSets, and those for new nodes.</summary>
public sealed class FillingTests
{
    private static readonly ScriptedImage s_image = new("app", 25, 25);

    [Fact]
    public Task Layers_of_an_ImageSet_are_filled_after_its_pull_as_far_as_peers_have_them() => PlacingNode.RunAsync(async node =>
    {
        var filler = node.Get<LayerFiller>();
        node.Sources.OnPeers[s_image.Layers[1].Digest] = null;
        filler.SetImages([s_image.ByTag]);
        await node.WaitAsync(seconds: 5);
        node.Sources.PeerRequests.ShouldBeEmpty();

        node.Store.PullWithoutLayers(s_image);
        await node.WaitUntilAsync(() => filler.StateOf(s_image.ByTag) == LayerState.NoSource);
        s_image.Layers.Where(node.Store.Has).ShouldBe([s_image.Layers[1]]);

        node.Sources.Offer(s_image);
        (await node.WaitUntilAsync(() => node.Store.Has(s_image.Layers[0]))).ShouldBeInRange(10, 12);
        node.Store.Leases.ShouldBeEmpty();
        node.Get<ImageSetLayers>().Certain.Count.ShouldBe(2);

        filler.SetImages([]);
        await node.WaitUntilAsync(() => node.Get<ImageSetLayers>().Certain.Count == 0);
    });

    [Fact]
    public Task Layers_that_would_not_stay_are_not_fetched_and_a_new_list_ends_the_pause() => PlacingNode.RunAsync(async node =>
    {
        var filler = node.Get<LayerFiller>();
        node.Get<FakeLayerKeeper>().IsOn = false;
        node.Sources.Offer(s_image);
        node.Store.PullWithoutLayers(s_image);

        filler.SetImages([s_image.ByTag]);
        await node.WaitUntilAsync(() => filler.StateOf(s_image.ByTag) == LayerState.NotKept);
        node.Sources.PeerRequests.ShouldBeEmpty();

        node.Get<FakeLayerKeeper>().IsOn = true;
        filler.SetImages([s_image.ByTag]);
        (await node.WaitUntilAsync(() => s_image.Layers.All(node.Store.Has))).ShouldBeLessThan(2.1);
    });

    [Fact]
    public Task Transfer_without_a_lease_is_finished_although_its_image_leaves_the_list() => PlacingNode.RunAsync(async node =>
    {
        node.Sources.Offer(s_image);
        node.Store.PullWithoutLayers(s_image);
        node.Get<LayerFiller>().SetImages([s_image.ByTag]);
        await node.WaitUntilAsync(() => node.Sources.RunningTransfers > 0);

        node.Get<LayerFiller>().SetImages([]);

        await node.WaitUntilAsync(() => s_image.Layers.All(node.Store.Has));
    });

    [Fact]
    public Task Image_for_new_nodes_comes_from_peers_first_and_the_registry_is_asked_ever_less_often() => PlacingNode.RunAsync(
        async node =>
        {
            var bootstrap = node.Get<BootstrapLayers>();
            await node.WaitUntilAsync(() => bootstrap.States[0].Error == "the node does not have the image");
            node.Sources.OnPeers[s_image.Layers[0].Digest] = null;
            node.Sources.RegistryError = "401";

            node.Store.PullWithoutLayers(s_image);
            await node.WaitAsync(seconds: 3600);
            bootstrap.States[0].Error.ShouldEndWith("without pull secrets: 401");
            node.Sources.RegistryRequests.ShouldBe(11);

            node.Sources.RegistryError = null;
            await node.WaitAsync(seconds: 620);
            bootstrap.States[0].ShouldBe(new BootstrapImage { Image = s_image.ByDigest, Complete = true });
            node.Sources.RegistryRequests.ShouldBe(12);
        },
        forNewNodes: s_image);
}
