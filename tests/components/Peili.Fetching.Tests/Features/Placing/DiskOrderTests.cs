using Peili.AgentApi;
using Peili.NodeAgent.Features.ImageSets.Staging;

namespace Peili.Fetching.Tests.Features.Placing;

/// <summary>The order in which space is given up. The disk has 1,000 MB, and a staged image takes twice the size of its layers.</summary>
public sealed class DiskOrderTests
{
    private const long Megabyte = ScriptedImage.Megabyte;

    private static readonly ScriptedImage s_first = new("first", 50);
    private static readonly ScriptedImage s_second = new("second", 50);
    private static readonly ScriptedImage s_loaded = new("loaded", 100);

    [Fact]
    public Task Staged_images_go_first_then_kept_layers_and_loaded_images_never() => PlacingNode.RunAsync(async node =>
    {
        var keeper = node.Get<FakeLayerKeeper>();
        keeper.KeepUnused(100 * Megabyte);
        node.Sources.Offer(s_first, s_second, s_loaded);
        node.Stage(s_first, s_second);
        await node.LoadAsync(s_loaded.ToLoadEntry());
        await node.WaitForStagingAsync(StagingState.Staged, StagingState.Staged);
        await node.WaitUntilAsync(() => node.CopyOf(s_loaded).State == CopyState.Held);

        // Each step passes the limits of staged images and of kept layers at once.
        await FillAsync(350);
        node.StagingStates.ShouldBe([StagingState.Staged, StagingState.DiskFull]);
        await FillAsync(100);
        node.StagingStates.ShouldBe([StagingState.DiskFull, StagingState.DiskFull]);
        keeper.UnusedBytes.ShouldBe(100 * Megabyte);

        await FillAsync(340);
        keeper.UnusedBytes.ShouldBe(0);
        s_loaded.Blobs.ShouldAllBe(blob => node.Store.Has(blob));

        Task FillAsync(int megabytes)
        {
            node.Store.OtherBytes += megabytes * Megabyte;
            return node.WaitAsync(seconds: 2.1);
        }
    });

    [Fact]
    public Task Later_image_makes_room_for_an_earlier_one_and_not_the_reverse() => PlacingNode.RunAsync(async node =>
    {
        node.Store.OtherBytes = 550 * Megabyte;
        node.Sources.Offer(s_first, s_second);
        node.Stage(s_first, s_second);
        await node.WaitForStagingAsync(StagingState.Staged, StagingState.DiskFull);

        node.Stage(s_second, s_first);

        await node.WaitForStagingAsync(StagingState.Staged, StagingState.DiskFull);
        await node.WaitAsync(seconds: 600);
        node.Get<ImageStager>().CountEnded(StagingOutcome.Evicted).ShouldBe(1);
    });

    [Fact]
    public Task Staging_stops_as_soon_as_the_disk_fills() => PlacingNode.RunAsync(async node =>
    {
        node.Sources.Offer(s_first);
        node.Stage(s_first);
        await node.WaitAsync(seconds: 0.5);

        node.Store.OtherBytes = 700 * Megabyte;

        (await node.WaitForStagingAsync(StagingState.DiskFull)).ShouldBeLessThan(0.1);
        node.Sources.RunningTransfers.ShouldBe(0);
        node.Store.Leases.ShouldBeEmpty();
    });

    [Fact]
    public Task Loaded_image_gets_the_space_of_a_staged_one() => PlacingNode.RunAsync(async node =>
    {
        var large = new ScriptedImage("large", 250);
        node.Store.OtherBytes = 550 * Megabyte;
        node.Sources.Offer(s_first, large);
        node.Stage(s_first);
        await node.WaitForStagingAsync(StagingState.Staged);

        await node.LoadAsync(large.ToLoadEntry());

        await node.WaitUntilAsync(() => node.CopyOf(large).State == CopyState.Held);
        await node.WaitForStagingAsync(StagingState.DiskFull);
    });
}
