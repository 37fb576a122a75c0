using Peili.AgentApi;
using Peili.Fetching.Tests.Features.Placing;
using Peili.NodeAgent.Features.LoadedImages;
using Peili.NodeAgent.Mirror.Node.Disk;

namespace Peili.Fetching.Tests.Features.LoadedImages;

/// <summary>The limit of loaded images on a disk of 1,000 MB.</summary>
public sealed class LoadingRoomTests
{
    private const long Megabyte = ScriptedImage.Megabyte;

    private static readonly ScriptedImage s_first = new("first", 100);
    private static readonly ScriptedImage s_second = new("second", 100);

    [Theory]
    [InlineData(760, "14.3 MiB")]
    [InlineData(860, "109.7 MiB")]
    public Task Upload_does_not_count_on_kubelet_and_reports_what_is_missing(int used, string missing) => PlacingNode.RunAsync(async node =>
    {
        node.Store.OtherBytes = used * Megabyte;
        node.Get<FakeLayerKeeper>().CollectableBytes = 500 * Megabyte;
        await node.LoadAsync(UploadOf(s_first));

        var refusal = await Should.ThrowAsync<NoRoomException>(() => BeginUploadAsync(node, s_first));

        refusal.Message.ShouldContain($"{missing} are missing");
    });

    [Fact]
    public Task Uploads_that_run_at_once_do_not_count_on_the_same_room() => PlacingNode.RunAsync(async node =>
    {
        node.Store.OtherBytes = 700 * Megabyte;
        await node.LoadAsync(UploadOf(s_first), UploadOf(s_second));
        await BeginUploadAsync(node, s_first);

        await Should.ThrowAsync<NoRoomException>(() => BeginUploadAsync(node, s_second));

        await node.LoadAsync(UploadOf(s_second));
        await BeginUploadAsync(node, s_second);
    });

    [Fact]
    public Task Layer_that_two_uploads_share_counts_once() => PlacingNode.RunAsync(async node =>
    {
        var sibling = new ScriptedImage("sibling", [.. s_first.Layers, .. new ScriptedImage("top", 1).Layers]);
        node.Store.OtherBytes = 700 * Megabyte;
        await node.LoadAsync(UploadOf(s_first), UploadOf(sibling));

        await BeginUploadAsync(node, s_first);
        await BeginUploadAsync(node, sibling);
    });

    [Theory]
    [InlineData(760, 20, true)]
    [InlineData(760, 10, false)]
    [InlineData(790, 500, false)]
    public Task Copy_counts_on_kubelet_only_if_a_drain_waits(int used, int collectable, bool fits) => PlacingNode.RunAsync(async node =>
    {
        node.Store.OtherBytes = used * Megabyte;
        node.Get<FakeLayerKeeper>().CollectableBytes = collectable * Megabyte;
        node.Sources.Offer(s_first);

        await node.LoadAsync(s_first.ToLoadEntry());
        await node.WaitAsync(seconds: 20);

        node.CopyOf(s_first).Message.ShouldStartWith("the disk is too full");
        node.CopyOf(s_first).FitsInDrain.ShouldBe(fits);
        node.Store.Leases.ShouldBeEmpty();

        await node.LoadAsync(new LoadEntry(s_first.ToLoadEntry()) { DrainWaits = true });
        await node.WaitAsync(seconds: 20);

        node.CopyOf(s_first).State.ShouldBe(fits ? CopyState.Held : CopyState.Failed);
    });

    private static LoadEntry UploadOf(ScriptedImage image) =>
        new(image.ToLoadEntry()) { Keep = false, Resolves = false, TokenDigest = image.Repository };

    /// <summary>Goes as far as the agent's request for the layers.</summary>
    private static async Task BeginUploadAsync(PlacingNode node, ScriptedImage image)
    {
        node.Sources.Offer(image);
        foreach (var layer in image.Layers)
        {
            node.Sources.OnPeers.Remove(layer.Digest);
        }

        var upload = node.Get<LoadKeeper>().FindUpload(image.Repository).ShouldNotBeNull();
        var collected = await node.Get<ImageCollector>().CollectAsync(upload.Image, upload.Hold, CancellationToken.None);
        collected.Missing.ShouldBe(image.Layers);
    }
}
