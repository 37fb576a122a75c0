using Peili.Kubectl.Common.Archives;
using Peili.Kubectl.Features.LoadedImages;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.Oci;
using Peili.Terminal;
using Peili.TestSupport.Files;

namespace Peili.Kubectl.Tests.Archives;

/// <summary>Archives that other programs write and read.</summary>
[Tier(Tier.E2E)]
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
    [InlineData("dir", "", null)]
    public async Task Reads_what_skopeo_writes(string transport, string reference, string? name)
    {
        await SkopeoAsync($"docker-archive:{TestArchive.Sample("crane")}", $"{transport}:{_directory.PathOf("out")}{reference}");

        using var archive = await ImageArchive.OpenAsync(_directory.PathOf("out"), Token);

        (archive.Images.ShouldHaveSingleItem().Name?.ToString()).ShouldBe(name);
        archive.Images[0].Platforms.ShouldHaveSingleItem().Content.Layers.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Folder_gives_its_archives_and_layouts_and_goes_on_past_a_broken_one()
    {
        File.Copy(TestArchive.Sample("crane"), _directory.PathOf("a.tar"));
        await File.WriteAllTextAsync(_directory.PathOf("broken.tar.zst"), "no archive", Token);
        await File.WriteAllTextAsync(_directory.PathOf("manifest.json"), """{"files":["a.tar"]}""", Token);
        await File.WriteAllTextAsync(_directory.PathOf("._a.tar"), "from macOS", Token);
        Directory.CreateDirectory(_directory.PathOf("quay.io/team"));
        await SkopeoAsync($"docker-archive:{TestArchive.Sample("crane")}", $"dir:{_directory.PathOf("quay.io/team/app:2")}");
        var report = new LoadReport(_ => { });
        using var bundle = new ImageBundle(report, Progress.None);

        await bundle.AddAsync(_directory.Path, Token);

        bundle.Images.Select(image => $"{image.Name}").ShouldBe(["reg.corp.test:5000/team/app:1", "quay.io/team/app:2"]);
        report.Problems.ShouldHaveSingleItem().ShouldMatch("broken.tar.zst in .*: it is not a tar archive");
    }

    [Fact]
    public async Task Name_is_taken_from_the_next_engine_if_the_first_lacks_it()
    {
        // Fakes: like docker save and podman save, they write an archive to standard output, or fail with a message.
        var docker = await WriteScriptAsync("docker", "echo 'reference does not exist' >&2; exit 1");
        var podman = await WriteScriptAsync("podman", $"[ \"$*\" = 'save app:latest' ] && cat '{TestArchive.Sample("crane")}'");

        using var archive = await ImageSource.SaveAsync("app", [_directory.PathOf("absent"), docker, podman], Token);

        archive.Images.ShouldHaveSingleItem();
        var failure = await Should.ThrowAsync<IOException>(() => ImageSource.SaveAsync("other", [docker, podman], Token));
        failure.Message.ShouldContain("docker save failed: reference does not exist");
        failure.Message.ShouldContain("podman save failed");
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
            await writer.CloseAsync(Token);
            writer.Publish();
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

    /// <summary>Another process writes it: a file that this one has open for writing cannot be run while any thread forks.</summary>
    private async Task<string> WriteScriptAsync(string name, string body)
    {
        var path = _directory.PathOf(name);
        (await Command.RunAsync("sh", ["-c", "cat >\"$0\"; chmod +x \"$0\"", path], $"#!/bin/sh\n{body}\n", Token)).OutputOrThrow("sh");
        return path;
    }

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
