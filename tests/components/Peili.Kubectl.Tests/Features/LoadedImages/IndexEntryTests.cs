using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubectl.Common.Archives;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Tests.Archives;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

/// <summary>What is loaded of an index with several entries for one platform.</summary>
public sealed class IndexEntryTests
{
    private const string Name = $"{LoadedImageNames.DefaultDomain}/app:1";

    private readonly TestLayout _layout = new();
    private readonly LoadReport _report = new(_ => { });

    [Fact]
    public async Task Every_entry_that_containerd_fetches_is_loaded_and_no_other()
    {
        JsonObject[] fetched = [EntryOf("erofs"), _layout.Image("first"), EntryOf("second"), EntryOf("unstated")];

        var image = (await SelectAsync([.. fetched, _layout.Image("higher", "linux/amd64/v3")])).ShouldHaveSingleItem();

        ImageSelection.ContentOf(image).Manifests.ShouldBe(fetched.Select(DigestOf), ignoreOrder: true);
        ImageSelection.ContentOf(image).Platforms.ShouldBe(["linux/amd64"]);
    }

    [Theory]
    [InlineData("second")]
    [InlineData("erofs")]
    [InlineData("unstated")]
    public async Task An_archive_without_an_entry_that_containerd_fetches_is_refused(string kind)
    {
        var absent = _layout.Lose(EntryOf(kind));

        (await SelectAsync(_layout.Image("first"), absent)).ShouldBeEmpty();

        _report.Problems.ShouldHaveSingleItem().ShouldContain($"{Name} lacks the entry {DigestOf(absent)} of its index");
    }

    [Fact]
    public async Task A_backup_restores_an_index_that_was_stored_without_an_entry()
    {
        var index = _layout.Index([_layout.Image("first"), _layout.Lose(EntryOf("erofs"))]);
        using var archive = await _layout.Add(index, Name).OpenAsync();
        var image = archive.Images.ShouldHaveSingleItem();
        var stored = new LoadedImage { Spec = new() { Image = Name, Content = ImageSelection.ContentOf(image) } };

        ImageSelection.RequireEntries(image, [stored]).ShouldBe(image);
    }

    [Fact]
    public async Task An_archive_may_lack_the_entries_of_other_platforms()
    {
        var absent = _layout.Lose(_layout.Image("other", "linux/arm64"));

        (await SelectAsync(_layout.Image("first"), absent)).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task An_archive_without_the_entry_that_runs_is_refused_for_that_reason()
    {
        (await SelectAsync(_layout.Lose(_layout.Image("first")), _layout.Image("next"))).ShouldBeEmpty();

        _report.Problems.ShouldHaveSingleItem().ShouldContain("containerd runs the first entry of its index for linux/amd64");
    }

    [Fact]
    public async Task More_entries_than_a_LoadedImage_lists_are_refused()
    {
        JsonObject[] entries = [.. Enumerable.Range(0, LoadedContent.MaxManifests + 1).Select(number => _layout.Image($"{number}"))];

        (await SelectAsync(entries)).ShouldBeEmpty();

        _report.Problems.ShouldHaveSingleItem().ShouldContain($"at most {LoadedContent.MaxManifests}");
    }

    private static string DigestOf(JsonObject entry) => (string)entry["digest"]!;

    private JsonObject EntryOf(string kind)
    {
        var entry = _layout.Image(kind);
        if (kind == "erofs")
        {
            entry["platform"]!["os.features"] = new JsonArray("erofs");
        }
        else if (kind == "unstated")
        {
            entry.Remove("platform");
        }

        return entry;
    }

    private async Task<IReadOnlyList<ArchiveImage>> SelectAsync(params JsonObject[] entries)
    {
        using var archive = await _layout.Add(_layout.Index(entries), Name).OpenAsync();
        return new ImageSelection(new LoadOptions("load x", "kubectl"), LoadedImageNames.DefaultDomain, _report).Select(archive.Images);
    }
}
