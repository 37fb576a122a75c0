using Peili.AgentApi;
using Peili.Containerd.Pinning;
using Peili.Fetching.Tests.Features.Placing;
using Peili.NodeAgent.Features.LoadedImages;

namespace Peili.Fetching.Tests.Features.LoadedImages;

/// <summary>Images under a pin.</summary>
public sealed class LoadingTests
{
    private static readonly ScriptedImage s_image = new("loaded", 25, 25);

    [Fact]
    public Task Copy_is_pinned_and_tagged_restored_after_damage_and_removed_with_its_entry() => PlacingNode.RunAsync(async node =>
    {
        await CopyAsync(node);
        node.Store.Images.ShouldBe([ImagePins.NameOf(s_image.Index.Digest), s_image.ByTag], ignoreOrder: true);
        node.Store.Leases.ShouldBeEmpty();
        s_image.Blobs.ShouldAllBe(blob => node.Store.Has(blob));

        node.Store.Delete(s_image.Layers[1]);
        await node.WaitUntilAsync(() => node.Store.Has(s_image.Layers[1]));

        await node.LoadAsync();
        await node.WaitAsync(seconds: 1);
        s_image.Blobs.Where(node.Store.Has).ShouldBeEmpty();
    });

    [Fact]
    public Task Restarted_agent_verifies_its_copy_without_operator_or_peers() => PlacingNode.RunAsync(async node =>
    {
        await CopyAsync(node);
        node.Sources.OnPeers.Clear();

        await node.RestartAgentAsync();

        node.CopyOf(s_image).State.ShouldBe(CopyState.Held);
    });

    [Fact]
    public Task Withdrawn_copy_loses_its_transfers_and_its_lease_at_once() => PlacingNode.RunAsync(async node =>
    {
        node.Sources.Offer(s_image);
        await node.LoadAsync(s_image.ToLoadEntry());
        await node.WaitAsync(seconds: 0.5);
        node.Store.Leases.ShouldHaveSingleItem().ShouldStartWith("peili-load-");

        await node.LoadAsync();
        await node.WaitAsync(seconds: 0.01);

        node.Sources.RunningTransfers.ShouldBe(0);
        node.Store.Leases.ShouldBeEmpty();
        node.Messages.ShouldBeEmpty();
    });

    [Fact]
    public Task Interrupted_upload_leaves_its_lease_to_the_next_one_for_a_limited_time() => PlacingNode.RunAsync(async node =>
    {
        var first = await InterruptUploadAsync(node, "first");
        await node.LoadAsync();
        await node.WaitAsync(Uploads.Retention.TotalSeconds - 10);

        var second = await InterruptUploadAsync(node, "second");

        node.Store.Leases.ShouldHaveSingleItem().ShouldBe(first.Hold.Lease);
        second.Hold.ShouldBeSameAs(first.Hold);
        await node.LoadAsync();
        await node.WaitAsync(Uploads.Retention.TotalSeconds + 10);
        node.Store.Leases.ShouldBeEmpty();
    });

    [Fact]
    public Task Released_node_keeps_nothing_of_an_interrupted_upload() => PlacingNode.RunAsync(async node =>
    {
        await InterruptUploadAsync(node, "token");

        (await node.Get<LoadKeeper>().ReleaseAllAsync()).ShouldBeNull();

        node.Store.Leases.ShouldBeEmpty();
    });

    [Fact]
    public Task Copy_without_a_source_delays_no_other_and_a_new_list_ends_its_pause() => PlacingNode.RunAsync(async node =>
    {
        var lost = new ScriptedImage("lost", 1);
        node.Sources.Offer(s_image);
        await node.LoadAsync(lost.ToLoadEntry(), s_image.ToLoadEntry());
        await node.WaitAsync(seconds: 100);
        node.CopyOf(s_image).State.ShouldBe(CopyState.Held);
        node.CopyOf(lost).Message.ShouldBe($"no node delivers {lost.Index.Digest}");
        node.Messages.ShouldHaveSingleItem();

        node.Sources.Offer(lost);
        await node.LoadAsync(lost.ToLoadEntry());

        (await node.WaitUntilAsync(() => node.CopyOf(lost).State == CopyState.Held)).ShouldBeLessThan(0.2);
    });

    [Fact]
    public Task Holder_that_announces_its_blobs_a_moment_late_causes_no_warning_and_no_long_pause() => PlacingNode.RunAsync(async node =>
    {
        var small = new ScriptedImage("small", 1);
        await node.LoadAsync(small.ToLoadEntry());
        await node.WaitAsync(seconds: 0.2);
        node.CopyOf(small).State.ShouldBe(CopyState.Copying);

        node.Sources.Offer(small);

        (await node.WaitUntilAsync(() => node.CopyOf(small).State == CopyState.Held)).ShouldBeLessThan(0.4);
        node.Messages.ShouldBeEmpty();
    });

    [Fact]
    public Task Image_that_exceeds_its_declared_size_gets_no_layer() => PlacingNode.RunAsync(async node =>
    {
        node.Sources.Offer(s_image);
        var entry = s_image.ToLoadEntry();
        entry.Size--;

        await node.LoadAsync(entry);

        await node.WaitUntilAsync(() => node.CopyOf(s_image).State == CopyState.Failed);
        node.Sources.PeerRequests.ShouldBe([s_image.Index.Digest, s_image.Manifest.Digest]);
    });

    [Fact]
    public Task Upload_is_asked_level_by_level_for_what_no_peer_has() => PlacingNode.RunAsync(async node =>
    {
        var entry = s_image.ToLoadEntry();
        entry.Keep = false;
        entry.TokenDigest = "token";
        await node.LoadAsync(entry);
        var upload = node.Get<LoadKeeper>().FindUpload("token").ShouldNotBeNull();
        var collector = node.Get<ImageCollector>();
        node.Sources.OnPeers[s_image.Layers[0].Digest] = null;

        foreach (var document in new[] { s_image.Index, s_image.Manifest })
        {
            (await collector.CollectAsync(upload.Image, upload.Hold, CancellationToken.None)).Missing.ShouldBe([document]);
            using var content = new MemoryStream(s_image.Documents[document.Digest]);
            await collector.StoreAsync(upload, document, offset: 0, content, CancellationToken.None);
        }

        (await collector.CollectAsync(upload.Image, upload.Hold, CancellationToken.None)).Missing
            .ShouldBe([s_image.Config, s_image.Layers[1]]);
        await node.LoadAsync();
        s_image.Blobs.Where(node.Store.Has).ShouldBeEmpty();
    });

    [Fact]
    public Task Staging_that_waits_for_a_pull_delays_no_copy() => PlacingNode.RunAsync(async node =>
    {
        var staged = new ScriptedImage("staged", 1);
        node.Sources.Offer(staged);
        node.Store.IsPulling = true;
        node.Stage(staged);

        await CopyAsync(node);

        node.StagingStates.ShouldBe([StagingState.Staging]);
    });

    private static async Task<Upload> InterruptUploadAsync(PlacingNode node, string tokenDigest)
    {
        var entry = s_image.ToLoadEntry();
        entry.Keep = false;
        entry.Resolves = false;
        entry.TokenDigest = tokenDigest;
        await node.LoadAsync(entry);
        var upload = node.Get<LoadKeeper>().FindUpload(tokenDigest)!;
        await upload.Hold.AddAsync([s_image.Index], CancellationToken.None);
        var isAborted = false;
        await upload.TransferAsync(() => throw new IOException("the body ended", new EndOfStreamException()), () => isAborted = true);
        isAborted.ShouldBeTrue();
        return upload;
    }

    private static async Task CopyAsync(PlacingNode node)
    {
        node.Sources.Offer(s_image);
        await node.LoadAsync(s_image.ToLoadEntry());
        await node.WaitUntilAsync(() => node.CopyOf(s_image).State == CopyState.Held);
    }
}
