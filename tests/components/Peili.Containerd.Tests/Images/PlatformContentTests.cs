using System.Text;
using Peili.Containerd.Unpacking;

namespace Peili.Containerd.Tests.Images;

/// <summary>Completeness and staging follow one choice of the platform.</summary>
public sealed class PlatformContentTests
{
    private static readonly Platform s_node = Platform.Linux("amd64");

    private readonly Dictionary<Digest, byte[]> _blobs = [];

    private PlatformContent Content => new(_blobs.GetValueOrDefault, _blobs.ContainsKey, s_node);

    [Fact]
    public async Task A_node_with_only_a_higher_variant_of_an_index_is_not_complete()
    {
        var higher = AddImage("amd64", "v3");
        var plain = AddImage("amd64", "");
        var index = Add($$"""{"manifests":[{{Entry(higher, "amd64", "v3")}},{{Entry(plain, "amd64", "")}}]}""");

        var staged = await StageAsync(index);

        Find(index).Manifest.ShouldBe(plain);
        Find(index).Layers.Single().Digest.ShouldBe(staged!.Single().Blob.Digest);
        _blobs.Remove(plain);
        Find(index).Completeness.ShouldBe(ImageCompleteness.OtherPlatform);
    }

    [Theory]
    [InlineData("amd64", "v3", true)]
    [InlineData("x86_64", "", true)]
    [InlineData("386", "", false)]
    [InlineData("", "", true)]
    [InlineData("arm64", "", false)]
    public async Task Without_an_index_only_the_architecture_of_the_config_counts(string architecture, string variant, bool fits)
    {
        var image = AddImage(architecture, variant);

        Find(image).Completeness.ShouldBe(fits ? ImageCompleteness.Complete : ImageCompleteness.OtherPlatform);
        (await StageAsync(image) is not null).ShouldBe(fits);
    }

    [Theory]
    [InlineData(ImageWalk.MaxIndexDepth, ImageCompleteness.Complete)]
    [InlineData(ImageWalk.MaxIndexDepth + 1, ImageCompleteness.OtherPlatform)]
    public void The_limit_on_nested_indexes_is_exact(int depth, ImageCompleteness completeness)
    {
        var target = AddImage("amd64", "");
        for (var level = 0; level < depth; level++)
        {
            target = Add($$"""{"manifests":[{"digest":"{{target}}"}]}""");
        }

        Find(target).Completeness.ShouldBe(completeness);
    }

    [Fact]
    public void An_index_that_repeats_its_entries_is_read_once_for_each_document()
    {
        var target = AddImage("amd64", "");
        for (var level = 0; level < ImageWalk.MaxIndexDepth; level++)
        {
            target = Add($$"""{"manifests":[{{string.Join(',', Enumerable.Repeat($$"""{"digest":"{{target}}"}""", 3))}}]}""");
        }

        var reads = 0;
        var manifests = ImageWalk.FindManifests(new Descriptor("", target, 0), platform: null, blob =>
        {
            reads++;
            return ManifestDocument.Parse(_blobs[blob.Digest]);
        }).ToList();

        manifests.ShouldHaveSingleItem();
        reads.ShouldBe(ImageWalk.MaxIndexDepth + 1);
    }

    [Fact]
    public async Task An_entry_that_needs_a_feature_of_the_system_is_skipped()
    {
        var erofs = AddImage("amd64", "erofs");
        var plain = AddImage("amd64", "");
        var withFeature = Entry(erofs, "amd64", "").Replace("\"os\":", "\"os.features\":[\"erofs\"],\"os\":", StringComparison.Ordinal);
        var withNone = Entry(plain, "amd64", "").Replace("\"os\":", "\"os.features\":[],\"os\":", StringComparison.Ordinal);
        var index = Add($$"""{"manifests":[{{withFeature}},{{withNone}}]}""");
        _blobs.Remove(erofs);

        Find(index).Manifest.ShouldBe(plain);
        Content.FindGap(index).ShouldBe(EntryGap.None);
        (await StageAsync(index)).ShouldHaveSingleItem().Blob.Digest.ShouldBe(Find(index).Layers[0].Digest);
    }

    [Theory]
    [InlineData("", EntryGap.None, "gzip")]
    [InlineData("zstd manifest", EntryGap.OtherEntry, "gzip")]
    [InlineData("zstd layer", EntryGap.OtherEntry, "gzip")]
    [InlineData("gzip layer", EntryGap.FirstEntry, "zstd")]
    public void Of_two_compressions_the_complete_one_counts_and_the_other_is_a_gap(string absent, EntryGap gap, string mostComplete)
    {
        var config = Add($$"""{"architecture":"amd64","rootfs":{"diff_ids":["{{Add("files")}}"]} }""");
        var blobs = new Dictionary<string, Digest>();
        foreach (var name in new[] { "gzip", "zstd" })
        {
            blobs[$"{name} layer"] = Add(name);
            blobs[$"{name} manifest"] = Add($$"""{"config":{"digest":"{{config}}"},"layers":[{"digest":"{{blobs[$"{name} layer"]}}"}]}""");
        }

        var entries = $"{Entry(blobs["gzip manifest"], "amd64", "")},{Entry(blobs["zstd manifest"], "amd64", "")}";
        var index = Add($$"""{"manifests":[{{entries}}]}""");
        _blobs.Remove(blobs.GetValueOrDefault(absent));

        Content.FindGap(index).ShouldBe(gap);
        Content.FindMostComplete(index).Manifest.ShouldBe(blobs[$"{mostComplete} manifest"]);
        Content.FindMostComplete(index).Completeness.ShouldBe(ImageCompleteness.Complete);
    }

    [Fact]
    public void A_later_entry_with_other_files_does_not_stand_in_for_the_first()
    {
        var first = AddImage("amd64", "");
        var index = Add($$"""{"manifests":[{{Entry(first, "amd64", "")}},{{Entry(AddImage("x86_64", ""), "amd64", "")}}]}""");
        _blobs.Remove(Find(first).Layers[0].Digest);

        Content.FindMostComplete(index).Completeness.ShouldBe(ImageCompleteness.Partial);
    }

    private static string Entry(Digest manifest, string architecture, string variant) =>
        $$"""{"digest":"{{manifest}}","platform":{"os":"linux","architecture":"{{architecture}}","variant":"{{variant}}"} }""";

    private PlatformImage Find(Digest target) => Content.Find(target);

    private Task<IReadOnlyList<ImageLayer>?> StageAsync(Digest target) => new ImageResolver(ReadAsync, ReadAsync, s_node).ResolveAsync(target);

    private Task<byte[]> ReadAsync(Digest digest) => Task.FromResult(_blobs[digest]);

    private Digest AddImage(string architecture, string variant)
    {
        var layer = Add($"layer of {architecture} {variant}");
        var config = Add($$"""{"architecture":"{{architecture}}","variant":"{{variant}}","rootfs":{"diff_ids":["{{layer}}"]} }""");
        var layers = $$"""[{"mediaType":"application/vnd.oci.image.layer.v1.tar","digest":"{{layer}}","size":1}]""";
        return Add($$"""{"config":{"digest":"{{config}}"},"layers":{{layers}} }""");
    }

    private Digest Add(string content)
    {
        var bytes = Encoding.UTF8.GetBytes(content);
        _blobs[Digest.Compute(bytes)] = bytes;
        return Digest.Compute(bytes);
    }
}
