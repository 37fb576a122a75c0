using Peili.AgentApi;
using Peili.Containerd.Pinning;
using Peili.Fetching.Tests.Features.Placing;

namespace Peili.Fetching.Tests.Features.LoadedImages;

/// <summary>The names in the operator's list: those by digest, and many of them.</summary>
public sealed class LoadedNamesTests
{
    private static readonly ScriptedImage s_image = new("loaded", 1);

    [Fact]
    public Task Name_by_digest_resolves_and_goes_together_with_the_tag_that_an_old_agent_made() => PlacingNode.RunAsync(async node =>
    {
        var entry = s_image.ToLoadEntry();
        entry.ByDigest = true;
        node.Sources.Offer(s_image);

        await node.LoadAsync(entry);

        await node.WaitUntilAsync(() => node.CopyOf(s_image).State == CopyState.Held);
        node.Store.Images.ShouldBe([ImagePins.NameOf(s_image.Index.Digest), s_image.ByDigest], ignoreOrder: true);
        node.Get<NamesWithoutRegistry>().Contains(ContentRequest.Parse(s_image.ByDigest)!).ShouldBeTrue();
        node.Get<NamesWithoutRegistry>().Contains(ContentRequest.Parse(entry.Name)!).ShouldBeFalse();

        await node.Store.TagAsync(entry.Name, s_image.Index, CancellationToken.None);
        await node.LoadAsync();
        node.Store.Images.ShouldBeEmpty();
    });

    [Fact]
    public Task New_list_costs_calls_only_for_its_changes() => PlacingNode.RunAsync(async node =>
    {
        var entries = Enumerable.Range(0, 600).Select(number => NameOf(s_image, number)).ToArray();
        await node.LoadAsync(entries);
        await node.Store.TagAsync(entries[0].Name, s_image.Index, CancellationToken.None);
        var before = node.Store.ImageReads;

        // The snapshot does not show the tag yet.
        await node.LoadAsync([NameOf(new ScriptedImage("rebuilt", 1), 0), .. entries[1..], NameOf(s_image, 600)]);

        // One for each change, and one for an image that the node may have under the new name.
        (node.Store.ImageReads - before).ShouldBe(3);
        node.Store.Images.ShouldBeEmpty();
    });

    [Fact]
    public Task Registry_is_needed_only_for_names_that_are_not_loaded() => PlacingNode.RunAsync(async node =>
    {
        var names = node.Get<NamesWithoutRegistry>();
        var earlierVersion = s_image.ByDigest[..^4] + "0000";
        names.ContainsAll([], "registry.test").ShouldBeFalse();

        await node.LoadAsync(s_image.ToLoadEntry());

        names.ContainsAll([s_image.ByTag, earlierVersion, "other.test/app:1"], "registry.test").ShouldBeTrue();
        names.ContainsAll([s_image.ByTag, $"{s_image.ByTag}-pulled"], "registry.test").ShouldBeFalse();
    });

    private static LoadEntry NameOf(ScriptedImage image, int number) =>
        new(image.ToLoadEntry()) { Name = $"registry.test/app:{number}", Keep = false };
}
