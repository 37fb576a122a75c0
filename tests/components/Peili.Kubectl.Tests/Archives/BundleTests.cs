using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;
using Peili.TestSupport.Files;

namespace Peili.Kubectl.Tests.Archives;

/// <summary>Folders and archives with several images, and with other files beside them.</summary>
public sealed class BundleTests : IDisposable
{
    private const string Crane = "reg.corp.test:5000/team/app:1";

    private readonly TestDirectory _directory = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_file_is_loaded_or_named_whatever_its_ending_in_a_folder_and_in_an_archive_of_it(bool isPacked)
    {
        var files = TestArchive.FilesOf("docker29-containerd").ToDictionary(file => $"bundle/apps/{file.Key}", file => file.Value);
        files["bundle/apps/no-ending"] = TestArchive.Pack(TestArchive.FilesOf("crane"));
        files["bundle/old.gz"] = Gzip(TestArchive.OldDocker(new byte[1024]));
        files["bundle/chart.tgz"] = Gzip(TestArchive.Pack([new("chart/Chart.yaml", "name: chart"u8.ToArray())]));
        files["bundle/index.json"] = """{"images":["app"]}"""u8.ToArray();
        files["bundle/sbom.json.gz"] = Gzip("{}"u8.ToArray());
        files["bundle/._old.tar"] = [0];

        using var archive = await OpenAsync(files, isPacked);

        archive.Images.Select(image => $"{image.Name}").ShouldBe(["local.peili.invalid/app:1", Crane, "docker.io/library/old:1"]);
        archive.Omissions.Where(omission => omission.Subject.StartsWith("bundle/", StringComparison.Ordinal))
            .Select(omission => omission.Subject)
            .ShouldBe(["bundle/._old.tar", "bundle/chart.tgz", "bundle/index.json", "bundle/sbom.json.gz"]);
        archive.Omissions.ShouldAllBe(omission => !omission.IsFault);
        archive.Images.SelectMany(image => image.Blobs).ShouldAllBe(blob => DigestOf(archive, blob) == blob.Digest);
    }

    [Theory]
    [InlineData("docker29-containerd", "index.json")]
    [InlineData("crane", "manifest.json")]
    public async Task Archive_that_has_lost_its_index_is_a_fault_beside_a_sound_one(string sample, string index)
    {
        var cut = TestArchive.FilesOf(sample).Where(file => file.Key != index && file.Key != "manifest.json");
        var files = new Dictionary<string, byte[]> { ["cut"] = TestArchive.Pack(cut), ["sound"] = TestArchive.OldDocker(new byte[1024]) };

        using var archive = await OpenAsync(files, isPacked: false);

        archive.Omissions.ShouldHaveSingleItem().ShouldBe(new ArchiveOmission("cut", ImageArchive.NoIndex, IsFault: true));
    }

    [Theory]
    [InlineData("repositories/vendor.tar")]
    [InlineData("version/2/vendor.tar")]
    [InlineData("0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef.tar")]
    public async Task Archive_beside_an_index_is_loaded_although_other_formats_use_its_name(string path)
    {
        var files = TestArchive.FilesOf("docker29-containerd").Where(file => file.Key != "manifest.json").ToDictionary();
        files[path] = TestArchive.Pack(TestArchive.FilesOf("crane"));

        using var archive = await OpenAsync(files, isPacked: false);

        archive.Images.Select(image => $"{image.Name}").ShouldContain(Crane);
    }

    [Theory]
    [InlineData("app", true)]
    [InlineData("app.xz", true)]
    [InlineData("app.amd64.xz", true)]
    [InlineData("app.oci.xz", true)]
    [InlineData("app-1.2.XZ", true)]
    [InlineData("sbom.json.xz", false)]
    [InlineData("disk.qcow2.xz", false)]
    public async Task File_that_cannot_be_decompressed_is_a_fault_unless_its_name_shows_other_content(string name, bool isFault)
    {
        var files = new Dictionary<string, byte[]>
        {
            [name] = Convert.FromHexString("FD377A585A000004"),
            ["sound"] = TestArchive.OldDocker(new byte[1024]),
        };

        using var archive = await OpenAsync(files, isPacked: false);

        var omission = archive.Omissions.ShouldHaveSingleItem();
        omission.IsFault.ShouldBe(isFault);
        omission.Reason.ShouldContain("xz -dc");
    }

    [Fact]
    public async Task Parts_of_an_index_that_a_layout_lists_beside_it_are_no_images_of_their_own()
    {
        var layout = new TestLayout();
        var index = layout.Index(layout.Image("one"), layout.Image("two", "linux/arm64"));
        layout.Add(layout.Image("one"), name: null).Add(index, "1", OciLayout.ReferenceName);

        using var archive = await layout.OpenAsync();

        archive.Images.ShouldHaveSingleItem().Platforms.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Link_to_a_parent_folder_is_not_followed_for_ever()
    {
        File.Copy(TestArchive.Sample("crane"), _directory.PathOf("app"));
        Directory.CreateSymbolicLink(_directory.PathOf("loop"), _directory.Path);

        using var archive = await ImageArchive.OpenAsync(_directory.Path, Token);

        $"{archive.Images.ShouldHaveSingleItem().Name}".ShouldBe(Crane);
    }

    [Fact]
    public async Task Limits_of_nesting_and_of_the_zstd_window_come_with_a_remedy()
    {
        var nested = TestArchive.OldDocker(new byte[1024]);
        for (var depth = 0; depth < 4; depth++)
        {
            nested = TestArchive.Pack([new("inner", nested)]);
        }

        // The header of a frame with a window of 2 GiB, and an empty block.
        var wideWindow = Convert.FromHexString("28B52FFD00A8010000");

        (await FailureOfAsync(nested)).ShouldEndWith("Unpack the outer one, and load the folder");
        (await FailureOfAsync(wideWindow)).ShouldContain("zstd -dc --long=31");
    }

    public void Dispose() => _directory.Dispose();

    private static async Task<string> FailureOfAsync(byte[] bytes) =>
        (await Should.ThrowAsync<InvalidDataException>(() => ImageArchive.OpenAsync(new MemoryStream(bytes), "test", Token))).Message;

    private static Digest DigestOf(ImageArchive archive, Descriptor blob)
    {
        using var content = archive.Open(blob);
        return Digest.Of(SHA256.HashData(content));
    }

    private static byte[] Gzip(byte[] bytes)
    {
        using var result = new MemoryStream();
        using (var gzip = new GZipStream(result, CompressionLevel.Fastest))
        {
            gzip.Write(bytes);
        }

        return result.ToArray();
    }

    private async Task<ImageArchive> OpenAsync(Dictionary<string, byte[]> files, bool isPacked)
    {
        var bytes = TestArchive.Pack(files);
        if (isPacked)
        {
            return await ImageArchive.OpenAsync(new MemoryStream(Gzip(bytes)), "test", Token);
        }

        await TarFile.ExtractToDirectoryAsync(new MemoryStream(bytes), _directory.Path, overwriteFiles: false, Token);
        return await ImageArchive.OpenAsync(_directory.Path, Token);
    }
}
