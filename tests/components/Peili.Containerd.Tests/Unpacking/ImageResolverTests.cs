using System.Security.Cryptography;
using System.Text;
using Peili.Containerd.Unpacking;

namespace Peili.Containerd.Tests.Unpacking;

public sealed class ImageResolverTests
{
    private const string Gzip = "application/vnd.oci.image.layer.v1.tar+gzip";

    private readonly Dictionary<Digest, byte[]> _blobs = [];

    [Theory]
    [InlineData("amd64", "arm64/ amd64/v3 amd64/ amd64/v1", 2)]
    [InlineData("amd64", "- X86_64/", 1)]
    [InlineData("amd64", "arm64/ - unknown/", 1)]
    [InlineData("arm64", "amd64/ arm/v7 arm64/v8", 2)]
    [InlineData("arm64", "amd64/ arm64/v9", null)]
    public async Task Entry_of_an_index_is_selected_as_by_containerd(string architecture, string platforms, int? selected)
    {
        var entries = platforms.Split(' ').Select((platform, position) =>
            $$"""{"digest":"{{AddImage(size: position + 1)}}"{{(platform.Split('/') is [var name, var variant]
                ? $$""","platform":{"os":"linux","architecture":"{{name}}","variant":"{{variant}}"}"""
                : "")}}}""");

        var layers = await ResolveAsync(Add($$"""{"manifests":[{{string.Join(',', entries)}}]}"""), architecture);

        (layers?[0].Blob.Size - 1).ShouldBe(selected);
    }

    [Fact]
    public async Task Encrypted_layers_and_artifacts_are_not_supported()
    {
        await Should.ThrowAsync<NotSupportedException>(() => ResolveAsync(AddImage(mediaType: $"{Gzip}+encrypted")));
        await Should.ThrowAsync<NotSupportedException>(() => ResolveAsync(AddImage(config: "{}")));
    }

    [Fact]
    public async Task Malformed_images_name_the_cause()
    {
        var fewer = await Should.ThrowAsync<InvalidDataException>(() => ResolveAsync(AddImage(config: """{"rootfs":{"diff_ids":[]}}""")));
        fewer.Message.ShouldBe("the image has 1 layers and 0 diffIDs");
        await Should.ThrowAsync<InvalidDataException>(() => ResolveAsync(AddImage(size: -1)));
        await Should.ThrowAsync<NotSupportedException>(() => ResolveAsync(AddImage(mediaType: "\\ud800")));
    }

    [Fact]
    public async Task Damaged_documents_give_layers_or_a_documented_error()
    {
        var index = Add($$$"""{"manifests":[{"digest":"{{{AddImage()}}}","platform":{"os":"linux","architecture":"amd64"}}]}""");
        var random = new Random(1);
        for (var round = 0; round < 3000; round++)
        {
            var (digest, original) = _blobs.ElementAt(random.Next(_blobs.Count));
            var damaged = _blobs[digest] = [.. original];
            damaged[random.Next(damaged.Length)] = random.Next(2) == 0 ? (byte)random.Next(256) : "\"[]{}0-\\"u8[random.Next(8)];

            var failure = await Record.ExceptionAsync(() => ResolveAsync(index));

            (failure is null or InvalidDataException or NotSupportedException or KeyNotFoundException).ShouldBeTrue($"{round}: {failure}");
            _blobs[digest] = original;
        }
    }

    private Task<IReadOnlyList<ImageLayer>?> ResolveAsync(Digest target, string architecture = "amd64") =>
        new ImageResolver(ReadAsync, ReadAsync, Platform.Linux(architecture)).ResolveAsync(target);

    private Task<byte[]> ReadAsync(Digest digest) => Task.FromResult(_blobs[digest]);

    private Digest AddImage(long size = 1, string mediaType = Gzip, string? config = null)
    {
        var layer = $$"""{"mediaType":"{{mediaType}}","digest":"{{default(Digest)}}","size":{{size}}}""";
        config ??= $$$"""{"rootfs":{"diff_ids":["{{{default(Digest)}}}"]}}""";
        return Add($$"""{"config":{"digest":"{{Add(config)}}"},"layers":[{{layer}}]}""");
    }

    private Digest Add(string json)
    {
        var bytes = Encoding.UTF8.GetBytes(json);
        var digest = Digest.Of(SHA256.HashData(bytes));
        _blobs[digest] = bytes;
        return digest;
    }
}
