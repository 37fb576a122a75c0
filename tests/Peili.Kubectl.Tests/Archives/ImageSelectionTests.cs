using Peili.Crds;
using Peili.Kubectl.Archives;
using Peili.Kubectl.Loading;
using Peili.Kubernetes.Models;
using Peili.NodeAgent.Common;

namespace Peili.Kubectl.Tests.Archives;

public sealed class ImageSelectionTests
{
    private const string Domain = LoadedImageNames.DefaultDomain;

    [Theory]
    [InlineData("docker29-classic-by-id", $"{Domain}/x", $"{Domain}/x:latest")]
    [InlineData("crane", $"{Domain}/", $"{Domain}/app:1")]
    [InlineData("docker29-containerd-several", $"{Domain}/team/", $"{Domain}/team/app:1 {Domain}/team/app:latest {Domain}/team/twice:1")]
    public async Task Renames(string sample, string newName, string expected) =>
        string.Join(' ', (await SelectAsync(sample, newName)).Select(image => image.Name)).ShouldBe(expected);

    [Theory]
    [InlineData("docker29-classic-by-id", null, $"\n  load x --as {Domain}/app:latest")]
    [InlineData("docker29-containerd-short-name", null, $"\n  load x --as {Domain}/app:dev\n")]
    [InlineData("docker29-containerd-short-name", null, $"[\"{Domain}\",\"docker.io/library/app\"]")]
    [InlineData("docker29-containerd-several", "other.example/", $"--as {Domain}/\n")]
    [InlineData("crane", $"{Domain}/App:1", "not a valid name")]
    public async Task Refusal_has_the_remedy(string sample, string? newName, string expected) =>
        (await Should.ThrowAsync<LoadException>(() => SelectAsync(sample, newName))).Message.ShouldContain(expected);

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
        using var archive = await ImageArchive.OpenAsync(new MemoryStream(bytes), "standard input", TestContext.Current.CancellationToken);

        ImageSelection.ContentOf(Select(archive, $"{Domain}/")[0]).Platforms.ShouldBe([platform]);
    }

    private static async Task<IReadOnlyList<ArchiveImage>> SelectAsync(string sample, string? newName)
    {
        using var archive = await ImageArchive.OpenAsync(TestArchive.Sample(sample), TestContext.Current.CancellationToken);
        return Select(archive, newName);
    }

    private static IReadOnlyList<ArchiveImage> Select(ImageArchive archive, string? newName)
    {
        var mirror = new RegistryMirror { Metadata = new ObjectMeta { Name = "default" } };
        return new ImageSelection("load x", "kubectl", [mirror]).Select(archive.Images, newName);
    }
}
