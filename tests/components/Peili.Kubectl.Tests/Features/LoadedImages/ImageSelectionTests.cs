using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Peili.AgentApi.Arguments;
using Peili.Crds;
using Peili.Kubectl.Common.Archives;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Features.LoadedImages.Push;
using Peili.Kubectl.Tests.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

public sealed class ImageSelectionTests : IDisposable
{
    private const string Domain = LoadedImageNames.DefaultDomain;

    private readonly List<ImageArchive> _archives = [];
    private readonly List<string> _lines = [];
    private readonly TestLayout _layout = new();
    private readonly LoadReport _report;

    public ImageSelectionTests() => _report = new LoadReport(_lines.Add);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("docker29-classic-by-id", $"{Domain}/x", $"{Domain}/x:latest")]
    [InlineData("crane", $"{Domain}/", $"{Domain}/app:1")]
    [InlineData("docker29-containerd-several", $"{Domain}/team/", $"{Domain}/team/app:1 {Domain}/team/app:latest {Domain}/team/twice:1")]
    public async Task Renames(string sample, string newName, string expected) =>
        string.Join(' ', (await SelectAsync(sample, newName)).Select(image => image.Name)).ShouldBe(expected);

    [Theory]
    [InlineData("docker29-classic-by-id", null, $"\n  load x --as {Domain}/app:latest")]
    [InlineData("crane", $"{Domain}/App:1", "not a valid name")]
    public async Task Refusal_has_the_remedy(string sample, string? newName, string expected)
    {
        (await SelectAsync(sample, newName)).ShouldBeEmpty();

        _report.Problems.ShouldHaveSingleItem().ShouldContain(expected);
    }

    [Fact]
    public async Task One_name_cannot_be_given_to_several_images() =>
        await Should.ThrowAsync<UsageException>(() => SelectAsync("docker29-containerd-several", $"{Domain}/x:1"));

    [Fact]
    public async Task Content_of_a_partial_index_has_only_the_platform_that_is_there()
    {
        var content = ImageSelection.ContentOf((await SelectAsync("docker29-containerd", null))[0]);

        content.Platforms.ShouldBe(["linux/amd64"]);
        content.Manifests.ShouldHaveSingleItem().ShouldStartWith("sha256:8483feb6");
        content.Size.ShouldBe(1303 + 555 + 352 + 110 + 111);
    }

    [Theory]
    [InlineData("x86_64", "linux/amd64")]
    [InlineData("aarch64", "linux/arm64")]
    public async Task Architecture_is_read_as_containerd_reads_it(string architecture, string platform)
    {
        var bytes = TestArchive.OldDocker(new byte[1024], architecture: architecture);
        _archives.Add(await ImageArchive.OpenAsync(new MemoryStream(bytes), "standard input", Token));

        ImageSelection.ContentOf(Select($"{Domain}/")[0]).Platforms.ShouldBe([platform]);
    }

    [Theory]
    [InlineData("a.test/app:1-arm64", true)]
    [InlineData("a.test/app-aarch64:1", true)]
    [InlineData("a.test/pharmacy:1", false)]
    [InlineData("a.test/app:alarm", false)]
    public async Task Name_says_an_architecture_only_as_a_whole_word(string name, bool expected)
    {
        _layout.Add(_layout.Image("app", "linux/arm64"), name);

        Artifacts.IsNamedForItsPlatform((await SelectAsync(_layout))[0]).ShouldBe(expected);
    }

    [Fact]
    public async Task Variant_counts_only_if_containerd_would_choose_it()
    {
        var plain = _layout.Image("plain");
        _layout.Add(_layout.Index(_layout.Image("new", "linux/amd64/v3")), "a.test/only-v3:1")
            .Add(_layout.Index(_layout.Image("new", "linux/amd64/v3"), plain), "a.test/both:1")
            .Add(_layout.Image("new", "linux/amd64/v3"), "a.test/no-index:1");

        var images = await SelectAsync(_layout);

        _report.Problems.ShouldHaveSingleItem().ShouldContain("a.test/only-v3:1: it is built for linux/amd64/v3");
        ImageSelection.ContentOf(images[0]).Manifests.ShouldBe([$"{plain["digest"]}"]);
        ImageSelection.ContentOf(images[1]).Platforms.ShouldBe(["linux/amd64"]);
    }

    [Fact]
    public async Task Name_by_digest_is_kept_if_the_archive_has_that_digest()
    {
        var image = _layout.Image("one");
        _layout.Add(image, $"quay.io/cilium/cilium:v1@{image["digest"]}", OciLayout.ReferenceName)
            .Add(_layout.Image("two"), $"gcr.io/changed@{image["digest"]}")
            .Add(_layout.Image("three"), "gcr.io/lost:i-was-a-digest");

        (await SelectAsync(_layout)).ShouldHaveSingleItem().Name!.ToString().ShouldBe($"quay.io/cilium/cilium@{image["digest"]}");

        _report.Problems.Count.ShouldBe(2);
        _report.Problems[0].ShouldContain("Save it unchanged");
        _report.Problems[1].ShouldContain("has lost its digest");
    }

    [Fact]
    public async Task Images_load_whatever_else_the_index_lists()
    {
        var sha512 = new JsonObject { ["digest"] = $"sha512:{new string('0', 128)}", ["size"] = 1 };
        _layout.Add(_layout.Index(_layout.Image("app"), _layout.Image("attestation", "unknown/unknown"), sha512), "a.test/app:1")
            .Add(_layout.Chart(), "a.test/app:1")
            .Add(_layout.Lose(_layout.Image("signature")), "a.test/app:1")
            .Add(_layout.Image("windows", "windows/amd64"), "a.test/app:1")
            .Add(_layout.Chart(), "a.test/chart:1")
            .Add(_layout.Image("earlier build"), name: null)
            .Add(_layout.Image("sandbox"), "registry.k8s.io/pause:3.10")
            .Add(_layout.Image("from Zarf"), "a.test/packed:1", "org.opencontainers.image.base.name");

        (await SelectAsync(_layout)).Select(image => $"{image.Name}").ShouldBe(["a.test/app:1", "a.test/packed:1"]);

        _archives[0].Omissions.Select(omission => omission.Reason)
            .ShouldBe([ArchiveContents.NoImage, "the archive lists it, but lacks it", ArchiveContents.NoImage, "it has no name"]);
        _archives[0].Omissions.ShouldAllBe(omission => !omission.IsFault);
        _lines.ShouldHaveSingleItem().ShouldStartWith("registry.k8s.io/pause:3.10: skipped");
        _report.Problems.ShouldBeEmpty();
    }

    [Fact]
    public async Task Broken_or_ambiguous_image_does_not_stop_the_others()
    {
        _layout.Add(_layout.Lose(_layout.Image("lost")), "a.test/lost:1")
            .Add(_layout.Image("one"), "a.test/twice:1")
            .Add(_layout.Image("two"), "a.test/twice:1")
            .Add(_layout.Image("good"), "a.test/good:1");

        (await SelectAsync(_layout)).ShouldHaveSingleItem().Name!.ToString().ShouldBe("a.test/good:1");

        _archives[0].Omissions.ShouldHaveSingleItem().IsFault.ShouldBeTrue();
        _report.Problems.ShouldHaveSingleItem().ShouldContain("several images would be named a.test/twice:1");
    }

    [Fact]
    public async Task Bundles_of_two_architectures_give_one_index_for_a_name()
    {
        var other = new TestLayout();
        _archives.Add(await other.Add(other.Image("arm", "linux/arm64"), "a.test/app:1").OpenAsync());
        _layout.Add(_layout.Image("intel"), "a.test/app:1");
        _archives.Add(await _layout.OpenAsync());

        var image = (await SelectAsync(_layout)).ShouldHaveSingleItem();

        ImageSelection.ContentOf(image).Platforms.ShouldBe(["linux/amd64", "linux/arm64"]);
        using var index = (MemoryStream)image.Source.TryOpen(image.Target)!;
        var entries = ManifestDocument.Parse(index.ToArray()).Entries;
        Platform.Linux("arm64").Choose(entries)!.Descriptor.ShouldBe(_archives[0].Images[0].Target);
        foreach (var blob in image.Blobs)
        {
            await using var content = image.Source.TryOpen(blob)!;
            Digest.Of(await SHA256.HashDataAsync(content, Token)).ShouldBe(blob.Digest);
        }
    }

    [Fact]
    public async Task Wrong_diff_ID_is_found_also_for_a_layer_that_was_verified_before()
    {
        _layout.Add(_layout.Image("layer"), "a.test/good:1").Add(_layout.Image("layer", diffIdOf: "other"), "a.test/wrong:1");
        var images = await SelectAsync(_layout);
        var nothing = new LoadedBlobs(links: null!, images: []);
        using var check = new DiffIdCheck();

        await check.VerifyAsync(images[0], nothing, Token);

        (await Should.ThrowAsync<InvalidDataException>(() => check.VerifyAsync(images[1], nothing, Token)))
            .Message.ShouldContain("wrong diff ID");
    }

    public void Dispose() => _archives.ForEach(archive => archive.Dispose());

    private async Task<IReadOnlyList<ArchiveImage>> SelectAsync(string sample, string? newName)
    {
        _archives.Add(await ImageArchive.OpenAsync(TestArchive.Sample(sample), Token));
        return Select(newName);
    }

    private async Task<IReadOnlyList<ArchiveImage>> SelectAsync(TestLayout layout)
    {
        _archives.Add(await layout.OpenAsync());
        return Select(newName: null);
    }

    private IReadOnlyList<ArchiveImage> Select(string? newName) =>
        new ImageSelection(new LoadOptions("load x", "kubectl") { NewName = newName }, Domain, _report)
            .Select([.. _archives.SelectMany(archive => archive.Images)]);
}
