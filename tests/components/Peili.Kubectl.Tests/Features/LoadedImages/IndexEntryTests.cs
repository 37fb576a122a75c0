using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubectl.Common.Archives;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Tests.Archives;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

/// <summary>What is loaded of an index with several entries for one platform.</summary>
public sealed class IndexEntryTests
{
    private readonly TestLayout _layout = new();

    [Fact]
    public async Task Every_entry_that_containerd_fetches_is_loaded_and_no_other()
    {
        var unstated = _layout.Image("unstated");
        unstated.Remove("platform");
        var erofs = _layout.Image("erofs");
        erofs["platform"]!["os.features"] = new JsonArray("erofs");
        JsonObject[] fetched = [_layout.Image("first"), _layout.Image("second"), unstated];

        var image = await ReadAsync([erofs, .. fetched, _layout.Image("higher", "linux/amd64/v3")]);

        ImageSelection.ContentOf(image).Manifests.ShouldBe(fetched.Select(DigestOf), ignoreOrder: true);
        ImageSelection.ContentOf(image).Platforms.ShouldBe(["linux/amd64"]);
        image.MissingEntries.ShouldBeEmpty();
    }

    [Fact]
    public async Task An_entry_that_the_archive_lacks_is_named_and_the_image_loads()
    {
        var first = _layout.Image("first");
        var second = _layout.Lose(_layout.Image("second"));

        var image = await ReadAsync(first, second);

        ImageSelection.ContentOf(image).Manifests.ShouldBe([DigestOf(first)]);
        image.MissingEntries.ShouldHaveSingleItem().ToString().ShouldBe(DigestOf(second));
    }

    [Fact]
    public async Task An_archive_without_the_entry_that_runs_is_refused_for_that_reason()
    {
        var refusal = await Should.ThrowAsync<LoadException>(() => ReadAsync(_layout.Lose(_layout.Image("first")), _layout.Image("next")));

        refusal.Message.ShouldContain("containerd runs the first entry of its index for linux/amd64");
    }

    [Fact]
    public async Task More_entries_than_a_LoadedImage_lists_leave_the_one_that_runs()
    {
        JsonObject[] entries = [.. Enumerable.Range(0, LoadedContent.MaxManifests + 1).Select(number => _layout.Image($"{number}"))];

        var image = await ReadAsync(entries);

        ImageSelection.ContentOf(image).Manifests.ShouldBe([DigestOf(entries[0])]);
        image.MissingEntries.Count.ShouldBe(LoadedContent.MaxManifests);
    }

    private static string DigestOf(JsonObject entry) => (string)entry["digest"]!;

    private async Task<ArchiveImage> ReadAsync(params JsonObject[] entries)
    {
        using var archive = await _layout.Add(_layout.Index(entries), $"{LoadedImageNames.DefaultDomain}/app:1").OpenAsync();
        return ImageSelection.KeepNodePlatforms(archive.Images.ShouldHaveSingleItem());
    }
}
