using Peili.AgentApi;
using Peili.Fetching.Tests.Features.Placing;
using Peili.Hosting;
using Peili.NodeAgent.Features.ImageSets.Staging;

namespace Peili.Fetching.Tests.Features.ImageSets;

/// <summary>Images under a lease.</summary>
public sealed class StagingTests
{
    private static readonly ScriptedImage s_image = new("app", 25, 25, 25);

    /// <summary>The link and containerd each need a second for a layer, so one after the other would take 24 s.</summary>
    [Fact]
    public Task Next_layers_arrive_while_one_is_unpacked_and_no_manifest_is_stored() => PlacingNode.RunAsync(async node =>
    {
        var image = new ScriptedImage("app", [.. Enumerable.Repeat(25, 12)]);
        node.Sources.Offer(image);

        node.Stage(image);

        (await node.WaitForStagingAsync(StagingState.Staged)).ShouldBeInRange(12, 14.1);
        node.Store.UnpackedLayers.ShouldBe(12);
        image.Blobs.Where(node.Store.Has).ShouldBe(image.Layers);
        node.Store.Images.ShouldBeEmpty();
        node.Store.Leases.ShouldHaveSingleItem().ShouldStartWith("peili-stage-");
    });

    [Fact]
    public Task Layer_that_occurs_twice_is_fetched_once() => PlacingNode.RunAsync(async node =>
    {
        var image = new ScriptedImage("twice", [s_image.Layers[0], s_image.Layers[0]]);
        node.Sources.Offer(image);

        node.Stage(image);

        await node.WaitForStagingAsync(StagingState.Staged);
        node.Store.UnpackedLayers.ShouldBe(2);
        node.Sources.PeerRequests.ShouldHaveSingleItem();
    });

    [Fact]
    public Task Missing_layer_does_not_delay_the_next_image_and_its_retry_continues_there() => PlacingNode.RunAsync(async node =>
    {
        var other = new ScriptedImage("other", 1);
        node.Sources.Offer(s_image, other);
        node.Sources.OnPeers.Remove(s_image.Layers[1].Digest);

        node.Stage(s_image, other);
        await node.WaitForStagingAsync(StagingState.NoSource, StagingState.Staged);
        node.Get<ImageStager>().Report().Failures.ShouldHaveSingleItem().Message.ShouldBe($"no peer delivers {s_image.Layers[1].Digest}");

        node.Sources.Offer(s_image);
        await node.WaitForStagingAsync(StagingState.Staged, StagingState.Staged);
        node.Sources.PeerRequests.Count(s_image.Layers[0].Digest.Equals).ShouldBe(1);
    });

    [Fact]
    public Task Retries_slow_down_to_one_in_five_minutes() => PlacingNode.RunAsync(async node =>
    {
        var image = new ScriptedImage("app", 1);
        node.Sources.Offer(image);
        node.Sources.OnPeers.Remove(image.Layers[0].Digest);

        node.Stage(image);
        await node.WaitAsync(seconds: 10);
        node.Sources.PeerRequests.Count.ShouldBe(4);

        await node.WaitAsync(seconds: 600);
        node.Sources.PeerRequests.Clear();
        await node.WaitAsync(seconds: 3000);
        node.Sources.PeerRequests.Count.ShouldBe(10);
    });

    [Fact]
    public Task No_transfer_and_no_unpacking_starts_while_a_pull_runs() => PlacingNode.RunAsync(async node =>
    {
        node.Sources.Offer(s_image);
        node.Stage(s_image);
        await node.WaitUntilAsync(() => node.Sources.RunningTransfers == 2);

        node.Store.IsPulling = true;
        await node.WaitAsync(seconds: 30);
        node.Sources.PeerRequests.Count.ShouldBe(2);
        node.Store.UnpackedLayers.ShouldBe(0);

        node.Store.IsPulling = false;
        await node.WaitForStagingAsync(StagingState.Staged);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Image_that_is_pulled_or_unlisted_loses_its_transfers_and_its_lease(bool isPulled) => PlacingNode.RunAsync(async node =>
    {
        var image = new ScriptedImage("large", 100, 100);
        node.Sources.Offer(image);
        node.Stage(image);
        await node.WaitUntilAsync(() => node.Sources.RunningTransfers == 2);

        if (isPulled)
        {
            node.Store.PullWithoutLayers(image);
        }
        else
        {
            node.Stage();
        }

        await node.WaitAsync(seconds: 1.1);
        node.Sources.RunningTransfers.ShouldBe(0);
        node.Store.Leases.ShouldBeEmpty();
        node.Get<ImageStager>().CountEnded(isPulled ? StagingOutcome.Pulled : StagingOutcome.Unused).ShouldBe(1);
    });

    [Fact]
    public Task Failed_deletion_of_a_lease_is_reported_once_and_repeated_and_delays_no_image() => PlacingNode.RunAsync(async node =>
    {
        var other = new ScriptedImage("other", 100);
        node.Sources.Offer(s_image, other);
        node.Stage(s_image);
        await node.WaitForStagingAsync(StagingState.Staged);

        node.Store.RefusesDeletes = true;
        node.Stage(other);
        await node.WaitForStagingAsync(StagingState.Staged);
        node.Stage();
        await node.WaitAsync(seconds: 10);
        node.Get<FailureTable>().Read().ShouldHaveSingleItem().Item.ShouldBe("the leases of staged images");
        node.Store.RefusesDeletes = false;

        await node.WaitUntilAsync(() => node.Store.Leases.Count == 0);
        node.Messages.Count(line => line.StartsWith("Failing: ", StringComparison.Ordinal)).ShouldBe(1);
        await node.WaitUntilAsync(() => node.Get<FailureTable>().Read().Count == 0);
    });

    [Fact]
    public Task Restarted_agent_takes_over_the_staged_layers_when_the_operator_repeats_its_list() => PlacingNode.RunAsync(async node =>
    {
        await StageAndRestartAsync(node);
        await node.WaitAsync(seconds: 120);

        node.Stage(s_image);

        (await node.WaitForStagingAsync(StagingState.Staged)).ShouldBeLessThan(0.1);
        node.Sources.PeerRequests.Count.ShouldBe(3);
        node.Store.Leases.ShouldHaveSingleItem();
        node.Store.UnpackedLayers.ShouldBe(3);
        s_image.Layers.ShouldAllBe(layer => node.Store.Has(layer));
        node.Get<ImageStager>().List.Images[0].Bytes.ShouldBe(150 * ScriptedImage.Megabyte);
    });

    [Fact]
    public Task Restarted_agent_keeps_a_staged_image_behind_one_that_takes_long() => PlacingNode.RunAsync(async node =>
    {
        var slow = new ScriptedImage("slow", 1);
        node.Sources.Offer(slow);
        await StageAndRestartAsync(node);

        node.Store.IsPulling = true;
        node.Stage(slow, s_image);
        await node.WaitAsync(seconds: 600);
        node.Store.IsPulling = false;

        await node.WaitForStagingAsync(StagingState.Staged, StagingState.Staged);
        node.Sources.PeerRequests.Count.ShouldBe(4);
    });

    [Fact]
    public Task Restarted_agent_keeps_a_staged_image_behind_one_that_can_never_fit() => PlacingNode.RunAsync(async node =>
    {
        var huge = new ScriptedImage("huge", 400);
        node.Sources.Offer(huge);
        await StageAndRestartAsync(node);

        node.Stage(huge, s_image);

        await node.WaitForStagingAsync(StagingState.DiskFull, StagingState.Staged);
        await node.WaitAsync(seconds: 10);
        node.Sources.PeerRequests.Count.ShouldBe(3);
        node.Store.Leases.ShouldHaveSingleItem();
    });

    [Fact]
    public Task Restarted_agent_gives_the_space_of_an_unlisted_image_to_a_listed_one() => PlacingNode.RunAsync(async node =>
    {
        var large = new ScriptedImage("large", 300);
        node.Sources.Offer(large);
        await StageAndRestartAsync(node);

        node.Stage(large);

        await node.WaitForStagingAsync(StagingState.Staged);
        s_image.Layers.ShouldAllBe(layer => !node.Store.Has(layer));
    });

    [Fact]
    public Task Restarted_agent_without_a_list_deletes_the_old_leases_after_five_minutes() => PlacingNode.RunAsync(async node =>
    {
        await StageAndRestartAsync(node);

        await node.WaitAsync(seconds: 298);
        node.Store.Leases.ShouldHaveSingleItem();
        await node.WaitAsync(seconds: 4);
        node.Store.Leases.ShouldBeEmpty();
    });

    [Fact]
    public Task Old_leases_go_at_once_on_a_full_disk() => PlacingNode.RunAsync(async node =>
    {
        await StageAndRestartAsync(node);

        node.Store.OtherBytes = 600 * ScriptedImage.Megabyte;

        (await node.WaitUntilAsync(() => node.Store.Leases.Count == 0)).ShouldBeLessThan(2.1);
    });

    [Fact]
    public Task Old_leases_go_at_once_when_the_node_is_released() => PlacingNode.RunAsync(async node =>
    {
        await StageAndRestartAsync(node);

        (await node.Get<ImageStager>().ReleaseAllAsync()).ShouldBeNull();

        node.Store.Leases.ShouldBeEmpty();
    });

    [Fact]
    public Task Release_also_deletes_old_leases_that_the_new_agent_has_not_listed_yet() => PlacingNode.RunAsync(async node =>
    {
        await StageAndRestartAsync(node);

        await node.RestartAgentAsync(async () =>
        {
            (await node.Get<ImageStager>().ReleaseAllAsync()).ShouldBeNull();

            node.Store.Leases.ShouldBeEmpty();
        });
    });

    private static async Task StageAndRestartAsync(PlacingNode node)
    {
        node.Sources.Offer(s_image);
        node.Stage(s_image);
        await node.WaitForStagingAsync(StagingState.Staged);
        await node.RestartAgentAsync();
    }
}
