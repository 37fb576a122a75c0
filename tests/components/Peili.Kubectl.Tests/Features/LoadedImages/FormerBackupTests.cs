using Peili.Crds;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Tests.Archives;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

public sealed class FormerBackupTests : IDisposable
{
    private const string Lost = $"{LoadedImageNames.DefaultDomain}/lost:1";
    private const string Other = $"{LoadedImageNames.DefaultDomain}/other:1";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("peili-backup-");

    private string Backup => Path.Combine(_folder.FullName, "backup.tar");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Backups_of_one_second_get_different_names()
    {
        var first = ArchiveOf(Lost, "first");
        var second = ArchiveOf(Lost, "second");

        (await SetAsideAsync(first)).ShouldBe("backup.2027-01-02T030405Z.tar");
        (await SetAsideAsync(second)).ShouldBe("backup.2027-01-02T030405Z-2.tar");

        _folder.GetFiles().Select(file => Convert.ToHexString(File.ReadAllBytes(file.FullName)))
            .ShouldBe([Convert.ToHexString(first), Convert.ToHexString(second)], ignoreOrder: true);
    }

    [Fact]
    public async Task A_backup_without_the_lost_image_may_be_replaced() => (await SetAsideAsync(ArchiveOf(Other, "other"))).ShouldBeNull();

    [Fact]
    public async Task A_file_that_cannot_be_read_is_kept() => (await SetAsideAsync(ArchiveOf(Lost, "cut")[..700])).ShouldNotBeNull();

    [Fact]
    public async Task The_lost_digest_counts_under_any_name()
    {
        var layout = new TestLayout();
        var entry = layout.Image("renamed");

        (await SetAsideAsync(layout.Add(entry, Other).Pack(), (string)entry["digest"]!)).ShouldNotBeNull();
    }

    private static byte[] ArchiveOf(string name, string content)
    {
        var layout = new TestLayout();
        return layout.Add(layout.Image(content), name).Pack();
    }

    private async Task<string?> SetAsideAsync(byte[] former, string lostDigest = "sha256:0")
    {
        var token = TestContext.Current.CancellationToken;
        await File.WriteAllBytesAsync(Backup, former, token);
        File.SetLastWriteTimeUtc(Backup, new DateTime(2027, 1, 2, 3, 4, 5, DateTimeKind.Utc));
        var content = new LoadedContent { Digest = lostDigest, MediaType = "manifest", TargetSize = 1, Size = 1, Platforms = [] };
        var lost = LoadedImage.Of(Lost) with { Spec = new LoadedImageSpec { Image = Lost, Content = content } };

        var dated = await FormerBackup.SetAsideAsync(Backup, [lost], token);

        File.Exists(Backup).ShouldBe(dated is null);
        return Path.GetFileName(dated);
    }
}
