using System.Text.Json;
using Peili.Delivery.Images;
using Peili.Kubectl.Archives;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.NodeAgent.Tests.Support;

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

        archive.Images.ShouldHaveSingleItem().Name.ShouldBe(name);
        archive.Images[0].Platforms.ShouldHaveSingleItem().Layers.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Reads_what_oras_writes()
    {
        Assert.SkipWhen(Client.Oras.WhyNot is not null, Client.Oras.WhyNot ?? "");
        string[] arguments =
            ["cp", "--from-oci-layout", $"{TestArchive.Sample("docker29-classic")}:1", "--to-oci-layout", $"{_directory.PathOf("out")}:2"];
        (await Command.RunAsync(Client.Oras.Program, arguments, "", Token)).OutputOrThrow("oras");

        using var archive = await ImageArchive.OpenAsync(_directory.PathOf("out"), Token);

        archive.Images.ShouldHaveSingleItem().Platforms.ShouldHaveSingleItem().Layers.Count.ShouldBe(2);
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

            using var manifest = await JsonDocument.ParseAsync(source.Open(image.Target), cancellationToken: Token);
            writer.AddImage(Name, image.Target, manifest.RootElement);
            await writer.CompleteAsync(Token);
        }

        await SkopeoAsync($"{transport}:{_directory.PathOf("saved.tar")}:{Name}", $"dir:{_directory.PathOf("out")}");
    }

    [Fact]
    public async Task Wrong_blob_leaves_no_file()
    {
        await using (var writer = new ArchiveWriter(_directory.PathOf("saved.tar")))
        {
            await Should.ThrowAsync<InvalidDataException>(() => writer.AddBlobAsync(Descriptor.Of("", [1]), new MemoryStream([2]), Token));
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
