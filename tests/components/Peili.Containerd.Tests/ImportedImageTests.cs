using Peili.Containerd.Tests.Support;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests;

[Tier(Tier.E2E)]
public sealed class ImportedImageTests
{
    private const string Name = "example.com/app:1";

    [Theory]
    [InlineData(false, null, null, true)]
    [InlineData(true, null, null, false)]
    [InlineData(true, "io.cattle.k3s.pinned=pinned", null, true)]
    [InlineData(false, null, "containerd.io/docker.schema1.empty-layer=false", false)]
    public async Task Labels_tell_an_import_from_a_pull(bool hasSource, string? imageLabel, string? layerLabel, bool isImport)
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

        if (layerLabel is not null)
        {
            await containerd.CtrAsync("content", "label", $"{image.Layers[0]}", layerLabel);
        }

        (await ImportedImage.IsImportAsync(client, Name, image.Target, TestContext.Current.CancellationToken)).ShouldBe(isImport);
    }
}
