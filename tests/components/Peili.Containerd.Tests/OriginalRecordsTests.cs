using Peili.Containerd.Cri;
using Peili.Containerd.Pinning;
using Peili.Containerd.Tests.Support;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests;

[Tier(Tier.E2E)]
public sealed class OriginalRecordsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Removal_of_the_pins_restores_a_replaced_image_with_its_content_and_labels()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        using var client = containerd.CreateClient();
        var records = new ImageRecords(client);
        var image = TestImage.Create("example.com/dns:1");
        await containerd.ImportAsync(image);
        await containerd.CtrAsync("images", "label", image.Name, $"{CriLabels.Pinned}={CriLabels.PinnedValue}");
        var original = (await records.FindAsync(image.Name, Cancellation))!;
        await records.PutAsync(OriginalRecords.ToBackup(original), ["target", "labels"], Cancellation);
        await records.DeleteAsync(image.Name, Cancellation);
        await containerd.CollectGarbageAsync();

        await new ImagePins(client).RemoveAllAsync(Cancellation);

        var restored = (await records.FindAsync(image.Name, Cancellation)).ShouldNotBeNull();
        restored.Target.Digest.ShouldBe(image.Target);
        restored.Labels.ShouldBe(original.Labels, ignoreOrder: true);
        (await client.GetContentInfoAsync(image.Layers[0], Cancellation)).ShouldNotBeNull();
        (await records.ListByPrefixAsync(OriginalRecords.Prefix, Cancellation)).ShouldBeEmpty();
    }
}
