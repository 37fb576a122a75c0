using Peili.AgentApi;
using Peili.Containerd.Pinning;
using Peili.Fetching.Tests.Features.Placing;
using Peili.NodeAgent.Features.ImageSets.Pinning;

namespace Peili.Fetching.Tests.Features.ImageSets;

/// <summary>The pins of ImageSets, on a disk of 1,000 MB.</summary>
public sealed class PinningTests
{
    private static readonly ScriptedImage s_first = new("first", 20);
    private static readonly ScriptedImage s_second = new("second", 20);
    private static readonly ScriptedImage s_third = new("third", 20);

    [Fact]
    public Task Pins_take_at_most_a_tenth_of_the_disk_and_a_new_one_displaces_none() => PlacingNode.RunAsync(async node =>
    {
        node.Store.OtherBytes = 820 * ScriptedImage.Megabyte;
        await PullAndPinAsync(node, s_first, s_second);

        await PullAndPinAsync(node, s_third, s_first, s_second);

        Pinned(node, s_first, s_second, s_third).ShouldBe([s_first, s_second]);
        var refusal = node.Get<PinnedCopies>().Report().Refusals.ShouldHaveSingleItem();
        refusal.Digest.ShouldBe($"{s_third.Index.Digest}");
        refusal.Reason.ShouldContain("a tenth of the disk");

        await PullAndPinAsync(node, s_third, s_second);
        Pinned(node, s_first, s_second, s_third).ShouldBe([s_second, s_third]);
        node.Get<PinnedCopies>().Report().Refusals.ShouldBeEmpty();
    });

    [Theory]
    [InlineData(4, 20, true)]
    [InlineData(5, 20, false)]
    [InlineData(null, 25, true)]
    [InlineData(null, 26, false)]
    public Task An_image_counts_with_its_snapshots_or_their_estimate(int? ratio, int megabytes, bool fits) =>
        PlacingNode.RunAsync(async node =>
        {
            var image = new ScriptedImage("app", megabytes);
            node.Store.PulledSnapshotRatio = ratio;

            await PullAndPinAsync(node, image);

            Pinned(node, image).Count.ShouldBe(fits ? 1 : 0);
        });

    [Fact]
    public Task Shared_layers_count_once() => PlacingNode.RunAsync(async node =>
    {
        var basis = new ScriptedImage("basis", 40);
        var derived = new ScriptedImage("derived", [.. basis.Layers, .. new ScriptedImage("top", 5).Layers]);

        await PullAndPinAsync(node, basis, derived);

        Pinned(node, basis, derived).ShouldBe([basis, derived]);
    });

    [Fact]
    public Task Pins_stay_after_a_restart_until_the_operator_withdraws_them() => PlacingNode.RunAsync(async node =>
    {
        await PullAndPinAsync(node, s_first);

        await node.RestartAgentAsync();
        await node.WaitAsync(seconds: 3600);
        Pinned(node, s_first).ShouldBe([s_first]);
        node.Get<PinnedCopies>().Report().Version.ShouldNotBe(0UL, "the operator would not send the empty list");

        await PullAndPinAsync(node);
        Pinned(node, s_first).ShouldBeEmpty();
    });

    [Fact]
    public Task A_release_removes_the_pins_of_an_earlier_process() => PlacingNode.RunAsync(async node =>
    {
        await PullAndPinAsync(node, s_first);
        await node.RestartAgentAsync();

        (await node.Get<PinnedCopies>().ReleaseAllAsync()).ShouldBeNull();

        Pinned(node, s_first).ShouldBeEmpty();
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_pin_stays_while_either_a_set_or_a_loaded_image_needs_it(bool isUnloadedFirst) => PlacingNode.RunAsync(async node =>
    {
        var loaded = s_first.ToLoadEntry();
        loaded.Name = $"{s_first.Repository}:loaded";
        node.Sources.Offer(s_first);
        await PullAndPinAsync(node, s_first);
        await node.LoadAsync(loaded);
        await node.WaitUntilAsync(() => node.CopyOf(s_first).State == CopyState.Held);

        await (isUnloadedFirst ? node.LoadAsync() : PullAndPinAsync(node));
        await node.WaitAsync(seconds: 5);
        Pinned(node, s_first).ShouldBe([s_first]);

        await (isUnloadedFirst ? PullAndPinAsync(node) : node.LoadAsync());
        Pinned(node, s_first).ShouldBeEmpty();
    });

    [Fact]
    public Task An_image_that_the_mirror_excludes_is_not_pinned() => PlacingNode.RunAsync(async node =>
    {
        await PullAndPinAsync(node, s_first);
        await node.Store.TagAsync("excluded.test/app:1", s_first.Index, CancellationToken.None);
        await node.Store.RemoveImageAsync(s_first.ByTag, CancellationToken.None);

        await node.Store.RemoveImageAsync(ImagePins.NameOf(s_first.Index.Digest), CancellationToken.None);
        await node.WaitAsync(seconds: 5);

        Pinned(node, s_first).ShouldBeEmpty();
        node.Get<PinnedCopies>().Report().Refusals.ShouldHaveSingleItem().Reason.ShouldContain("exclude the image");
    });

    private static async Task PullAndPinAsync(PlacingNode node, params ScriptedImage[] images)
    {
        Array.ForEach(images, node.Store.PullWithoutLayers);
        var digests = images.Select(image => $"{image.Index.Digest}");
        node.Get<PinnedCopies>().Pin(new PinRequest { Version = (ulong)images.Length, Digests = { digests } });
        await node.WaitAsync(seconds: 5);
    }

    private static List<ScriptedImage> Pinned(PlacingNode node, params ScriptedImage[] images) =>
        [.. images.Where(image => node.Store.Images.Contains(ImagePins.NameOf(image.Index.Digest)))];
}
