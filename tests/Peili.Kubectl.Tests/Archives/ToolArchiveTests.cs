using Peili.Kubectl.Archives;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.NodeAgent.Tests.Support;
using Peili.Oci;

namespace Peili.Kubectl.Tests.Archives;

/// <summary>Archives that other programs write and read.</summary>
[Tier(Tier.Integration)]
public sealed class ToolArchiveTests : IDisposable
{
    private const string Name = "local.peili.invalid/app:1";

    private readonly TestDirectory _directory = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("docker-archive", $":{Name}", Name)]
    [InlineData("oci-archive", $":{Name}", Name)]
    [InlineData("oci-archive", "", null)]
    [InlineData("oci", ":latest", null)]
    public async Task Reads_what_skopeo_writes(string transport, string reference, string? name)
    {
        await SkopeoAsync($"docker-archive:{TestArchive.Sample("crane")}", $"{transport}:{_directory.PathOf("out")}{reference}");

        using var archive = await ImageArchive.OpenAsync(_directory.PathOf("out"), Token);

        (archive.Images.ShouldHaveSingleItem().Name?.ToString()).ShouldBe(name);
        archive.Images[0].Platforms.ShouldHaveSingleItem().Content.Layers.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Reads_what_oras_writes()
    {
        Assert.SkipWhen(Client.Oras.WhyNot is not null, Client.Oras.WhyNot ?? "");
        string[] arguments =
            ["cp", "--from-oci-layout", $"{TestArchive.Sample("docker29-classic")}:1", "--to-oci-layout", $"{_directory.PathOf("out")}:2"];
        (await Command.RunAsync(Client.Oras.Program, arguments, "", Token)).OutputOrThrow("oras");

        using var archive = await ImageArchive.OpenAsync(_directory.PathOf("out"), Token);

        archive.Images.ShouldHaveSingleItem().Platforms.ShouldHaveSingleItem().Content.Layers.Count.ShouldBe(2);
    }

    [Theory]
    [InlineData("docker-archive")]
    [InlineData("oci-archive")]
    public async Task Skopeo_reads_what_save_writes(string transport)
    {
        using var source = await ImageArchive.OpenAsync(TestArchive.Sample("docker29-classic"), Token);
        var image = source.Images[0];
        await using (var writer = new ArchiveWriter(_directory.PathOf("saved.tar")))
        {
            foreach (var blob in image.Blobs)
            {
                await writer.AddBlobAsync(blob, source.Open(blob), Token);
            }

            using var manifest = new MemoryStream();
            await source.Open(image.Target).CopyToAsync(manifest, Token);
            writer.AddImage(Name, image.Target, ManifestDocument.Parse(manifest.ToArray()));
            await writer.CompleteAsync(Token);
        }

        await SkopeoAsync($"{transport}:{_directory.PathOf("saved.tar")}:{Name}", $"dir:{_directory.PathOf("out")}");
    }

    [Fact]
    public async Task Wrong_blob_leaves_no_file()
    {
        await using (var writer = new ArchiveWriter(_directory.PathOf("saved.tar")))
        {
            var blob = ArchiveDescriptors.Describe("", [1]);
            await Should.ThrowAsync<InvalidDataException>(() => writer.AddBlobAsync(blob, new MemoryStream([2]), Token));
        }

        Directory.GetFileSystemEntries(_directory.Path).ShouldBeEmpty();
    }

    public void Dispose() => _directory.Dispose();

    private static async Task SkopeoAsync(string source, string destination)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/skopeo"), "skopeo is not on this machine (make setup)");
        var copy = await Command.RunAsync("skopeo", ["--insecure-policy", "copy", source, destination], "", Token);
        Assert.SkipWhen(
            !Environment.IsPrivilegedProcess && copy.Error.Contains("chown", StringComparison.Ordinal),
            "this skopeo needs root to unpack an OCI archive");
        copy.OutputOrThrow("skopeo");
    }
}
