using Peili.Containerd.Tests.Support;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests;

[Tier(Tier.E2E)]
public sealed class ImportedImageTests
{
    private const string Name = "example.com/app:1";

    [Theory]
    [InlineData(false, null, true)]
    [InlineData(true, null, false)]
    [InlineData(true, "io.cattle.k3s.pinned=pinned", true)]
    [InlineData(false, "io.containerd.image/converted-docker-schema1=sha256:1", false)]
    public async Task Labels_tell_an_import_from_a_pull(bool hasSource, string? imageLabel, bool isImport)
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        using var client = containerd.CreateClient();
        var image = TestImage.Create(Name);
        await containerd.ImportAsync(image);
        if (hasSource)
        {
            await containerd.CtrAsync("content", "label", $"{image.Target}", "containerd.io/distribution.source.other.test=private/app");
        }

        if (imageLabel is not null)
        {
            await containerd.CtrAsync("images", "label", Name, imageLabel);
        }

        (await ImportedImage.IsImportAsync(client, Name, image.Target, TestContext.Current.CancellationToken)).ShouldBe(isImport);
    }
}
