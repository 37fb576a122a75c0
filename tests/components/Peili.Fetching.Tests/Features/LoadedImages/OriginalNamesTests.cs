using Peili.AgentApi;
using Peili.Containerd.Cri;
using Peili.Containerd.Pinning;
using Peili.Fetching.Tests.Features.Placing;
using Peili.NodeAgent.Features.LoadedImages;

namespace Peili.Fetching.Tests.Features.LoadedImages;

/// <summary>Images that a node had before their names were loaded.</summary>
public sealed class OriginalNamesTests
{
    private static readonly ScriptedImage s_loaded = new("loaded", 1);
    private static readonly ScriptedImage s_older = new("older", 2);

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, true)]
    [InlineData(false, true, false)]
    [InlineData(false, false, true)]
    public Task Unload_leaves_the_original_with_its_labels(bool isSame, bool isPinned, bool keeps) => PlacingNode.RunAsync(async node =>
    {
        var content = isSame ? s_loaded : s_older;
        var original = await ImportAsync(node, content, isPinned);
        await LoadAsync(node, keeps);
        if (!isSame)
        {
            (await node.Store.GetImageTargetAsync(original.Name, CancellationToken.None)).ShouldNotBe(original.Target.Digest);
        }

        await node.RestartAgentAsync();
        await node.LoadAsync();

        var record = (await node.Store.ListImagesAsync("", CancellationToken.None)).ShouldHaveSingleItem();
        record.Name.ShouldBe(original.Name);
        record.Target.Digest.ShouldBe(original.Target.Digest);
        record.Labels.ShouldBe(original.Labels);
        node.Store.Has(content.Manifest).ShouldBeTrue();
    });

    [Fact]
    public Task Released_node_gets_its_original_back() => PlacingNode.RunAsync(async node =>
    {
        await ImportAsync(node, s_older, isPinned: true);
        await LoadAsync(node, keeps: true);

        (await node.Get<LoadKeeper>().ReleaseAllAsync()).ShouldBeNull();

        node.Store.Images.ShouldBe([s_loaded.ByTag]);
        (await node.Store.GetImageTargetAsync(s_loaded.ByTag, CancellationToken.None)).ShouldBe(s_older.Index.Digest);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Name_that_came_after_the_load_stays_only_if_it_is_pinned(bool isPinned) => PlacingNode.RunAsync(async node =>
    {
        await LoadAsync(node, keeps: false);
        await ImportAsync(node, s_loaded, isPinned);
        await LoadAsync(node, keeps: false);

        await node.LoadAsync();

        node.Store.Images.Count.ShouldBe(isPinned ? 1 : 0);
    });

    [Fact]
    public Task Name_goes_if_kubelet_has_collected_its_original() => PlacingNode.RunAsync(async node =>
    {
        await ImportAsync(node, s_older, isPinned: false);
        await LoadAsync(node, keeps: true);
        await node.Store.RemoveImageAsync(OriginalRecords.BackupNameOf(s_loaded.ByTag), CancellationToken.None);

        await node.LoadAsync();

        node.Store.Images.ShouldBeEmpty();
    });

    /// <summary>Stores an image under the loaded name alone.</summary>
    private static async Task<Image> ImportAsync(PlacingNode node, ScriptedImage content, bool isPinned)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        if (isPinned)
        {
            labels[CriLabels.Pinned] = CriLabels.PinnedValue;
        }

        var record = new Image(s_loaded.ByTag, content.Index, labels);
        node.Store.PullWithoutLayers(content);
        await node.Store.PutImageAsync(record, CancellationToken.None);
        await node.Store.RemoveImageAsync(s_older.ByTag, CancellationToken.None);
        return record;
    }

    private static async Task LoadAsync(PlacingNode node, bool keeps)
    {
        var entry = s_loaded.ToLoadEntry();
        entry.Keep = keeps;
        node.Sources.Offer(s_loaded);
        await node.LoadAsync(entry);
        await node.WaitUntilAsync(() => !keeps || node.CopyOf(s_loaded).State == CopyState.Held);
    }
}
