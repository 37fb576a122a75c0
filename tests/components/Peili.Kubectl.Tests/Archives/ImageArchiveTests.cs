using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;
using Peili.TestSupport.Files;

namespace Peili.Kubectl.Tests.Archives;

public sealed class ImageArchiveTests
{
    private const string App = "local.peili.invalid/app:1";
    private const string Layer = "blobs/sha256/a709fa24fd50cc32f9d4699611bbfc313815b031c8b760d28789617ec74cad60";
    private const string Config = "blobs/sha256/784dd7504cf53faad5cfdf863c952a3e85e99bca8082b1b2e6b98a31cb9b4d4e";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("docker29-classic", $"{App} amd64")]
    [InlineData("docker29-containerd", $"{App} amd64")]
    [InlineData("docker29-containerd-several", $"{App} amd64, local.peili.invalid/app:latest amd64, local.peili.invalid/twice:1 amd64")]
    [InlineData("docker29-containerd-short-name", "docker.io/library/app:dev amd64")]
    [InlineData("docker29-classic-by-id", " amd64")]
    [InlineData("docker29-containerd-arm64-only", $"{App} arm64")]
    [InlineData("crane", "reg.corp.test:5000/team/app:1 amd64")]
    public async Task Reads_names_and_complete_platforms(string sample, string expected)
    {
        using var archive = await ImageArchive.OpenAsync(TestArchive.Sample(sample), Token);

        Describe(archive).ShouldBe(expected);
    }

    [Theory]
    [InlineData("gzip")]
    [InlineData("zstd")]
    public async Task Reads_a_compressed_pipe(string compression)
    {
        using var archive = await OpenAsync(
            Compress(compression, await File.ReadAllBytesAsync(TestArchive.Sample("docker29-classic"), Token)));

        Describe(archive).ShouldBe($"{App} amd64");
    }

    [Fact]
    public async Task Reads_a_layout_in_a_folder_of_the_archive_or_on_disk()
    {
        var bytes = TestArchive.Pack(
            TestArchive.FilesOf("docker29-containerd").ToDictionary(file => $"./out/{file.Key}", file => file.Value));
        using var directory = new TestDirectory();
        await TarFile.ExtractToDirectoryAsync(new MemoryStream(bytes), directory.Path, overwriteFiles: false, Token);

        using var packed = await OpenAsync(bytes);
        using var unpacked = await ImageArchive.OpenAsync(directory.PathOf("out"), Token);

        Describe(packed).ShouldBe($"{App} amd64");
        Describe(unpacked).ShouldBe($"{App} amd64");
    }

    [Fact]
    public async Task Follows_the_links_of_old_Docker_only_within_the_archive()
    {
        using var archive = await OpenAsync(TestArchive.OldDocker(new byte[1024]));

        Describe(archive).ShouldBe("docker.io/library/old:1 amd64");
        archive.Images[0].Platforms[0].Content.Layers.Count.ShouldBe(2);
        await RefusesAsync(TestArchive.OldDocker(new byte[1024], "../../layer.tar"), "leads outside the archive");
        await RefusesAsync(TestArchive.OldDocker(new byte[1024], "/layer.tar"), "leads outside the archive");
        await RefusesAsync(TestArchive.OldDocker(new byte[1024], "layer.tar"), "loop");
    }

    [Fact]
    public async Task Reads_Dockers_manifest_if_the_index_is_empty()
    {
        var files = TestArchive.FilesOf("docker29-classic");
        files["index.json"] = """{"schemaVersion":2,"manifests":null}"""u8.ToArray();

        using var archive = await OpenAsync(TestArchive.Pack(files));

        Describe(archive).ShouldBe($"{App} amd64");
        files.Remove("manifest.json");
        await RefusesAsync(TestArchive.Pack(files), "no container image");
    }

    [Fact]
    public async Task Refuses_a_layer_that_its_config_does_not_list()
    {
        var files = TestArchive.FilesOf("docker29-containerd");
        Array.Clear(files[Layer]);

        await RefusesAsync(TestArchive.Pack(files), "list different layers");
    }

    [Fact]
    public async Task Points_to_docker_save_for_an_exported_container() =>
        await RefusesAsync(await File.ReadAllBytesAsync(TestArchive.Sample("docker29-export-of-a-container"), Token), "docker save");

    [Theory]
    [InlineData(Layer, null, "lacks sha256:a709")]
    [InlineData(Layer, "short", "has 5 bytes instead of 110")]
    [InlineData("index.json", "{", "not valid JSON")]
    [InlineData("index.json", """{"manifests":[{"digest":"sha256:../../x","size":1}]}""", "SHA-256 digest")]
    [InlineData("../outside", "text", "leads outside the archive")]
    public async Task Names_the_fault_of_a_file(string path, string? content, string expected)
    {
        var files = TestArchive.FilesOf("docker29-containerd");
        files.Remove(path);
        if (content is not null)
        {
            files[path] = Encoding.UTF8.GetBytes(content);
        }

        await RefusesAsync(TestArchive.Pack(files), expected);
    }

    [Theory]
    [InlineData("docker29-containerd", Config)]
    [InlineData("crane", "a709fa24fd50cc32f9d4699611bbfc313815b031c8b760d28789617ec74cad60.tar.gz")]
    public async Task Refuses_content_with_another_digest(string sample, string path)
    {
        var files = TestArchive.FilesOf(sample);
        files[path][50] ^= 1;

        await RefusesAsync(TestArchive.Pack(files), "does not match its digest");
    }

    [Theory]
    [InlineData("none")]
    [InlineData("gzip")]
    [InlineData("zstd")]
    public async Task Refuses_an_archive_that_is_cut_anywhere(string compression)
    {
        var bytes = Compress(compression, await File.ReadAllBytesAsync(TestArchive.Sample("crane"), Token));
        for (var length = 0; length < bytes.Length * 3 / 4; length += 32)
        {
            await RefusesAsync(bytes[..length], "");
        }
    }

    [Fact]
    public async Task Any_changed_byte_gives_an_image_or_a_message()
    {
        var original = await File.ReadAllBytesAsync(TestArchive.Sample("crane"), Token);
        for (var position = 0; position < original.Length; position += 3)
        {
            var bytes = original.ToArray();
            bytes[position] ^= (byte)(1 << (position % 8));

            var failure = await Record.ExceptionAsync(async () => (await OpenAsync(bytes)).Dispose());

            (failure is null or InvalidDataException).ShouldBeTrue($"byte {position}: {failure}");
        }
    }

    [Theory]
    [InlineData("xz", "FD377A585A000004")]
    [InlineData("bzip2", "425A683931415926")]
    [InlineData("lz4", "04224D1864400000")]
    public Task Names_a_compression_that_it_cannot_read(string program, string magic) =>
        RefusesAsync(Convert.FromHexString(magic), $"Run {program} -dc FILE | kubectl peili load -");

    [Fact]
    public async Task Stops_a_decompression_bomb()
    {
        var frame = Compress("zstd", new byte[16 * 1024 * 1024]);

        await RefusesAsync([.. Enumerable.Repeat(frame, 4096).SelectMany(bytes => bytes)], "decompression bomb");
    }

    private static Task<ImageArchive> OpenAsync(byte[] bytes) => ImageArchive.OpenAsync(new MemoryStream(bytes), "standard input", Token);

    private static async Task RefusesAsync(byte[] bytes, string expected)
    {
        var failure = await Should.ThrowAsync<InvalidDataException>(() => OpenAsync(bytes));
        failure.Message.ShouldStartWith("cannot read standard input: ");
        failure.Message.ShouldContain(expected);
    }

    /// <summary>Also checks that each blob has its digest.</summary>
    private static string Describe(ImageArchive archive)
    {
        foreach (var blob in archive.Images.SelectMany(image => image.Blobs))
        {
            using var content = archive.Open(blob);
            Digest.Of(SHA256.HashData(content)).ShouldBe(blob.Digest);
        }

        return string.Join(", ", archive.Images.Select(
            image => $"{image.Name} {string.Join('+', image.Platforms.Select(one => one.Platform.Architecture))}"));
    }

    private static byte[] Compress(string compression, byte[] bytes)
    {
        using var result = new MemoryStream();
        using (var stream = compression switch
        {
            "gzip" => new GZipStream(result, CompressionLevel.Fastest),
            "zstd" => new ZstdSharp.CompressionStream(result),
            _ => (Stream)result,
        })
        {
            stream.Write(bytes);
        }

        return result.ToArray();
    }
}
