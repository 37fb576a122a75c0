using System.Security.Cryptography;
using Peili.Containerd.Layers;
using Peili.Containerd.Tests.Support;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests;

[Tier(Tier.E2E)]
public sealed class LayerLabelsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_update_without_labels_never_reaches_containerd()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        using var client = containerd.CreateClient();
        var image = TestImage.Create("example.com/app:1");
        await containerd.ImportAsync(image);
        var before = (await client.GetContentInfoAsync(image.Target, Cancellation))!.Labels;

        await new LayerLabels(client).UpdateAsync(image.Target, [], [], Cancellation);
        var noLabels = new Dictionary<string, string>(StringComparer.Ordinal);
        await Should.ThrowAsync<ArgumentException>(() => client.SetContentLabelsAsync(image.Target, noLabels, Cancellation));

        before.ShouldNotBeEmpty();
        (await client.GetContentInfoAsync(image.Target, Cancellation))!.Labels.ShouldBe(before, ignoreOrder: true);
    }

    [Fact]
    public async Task A_written_blob_is_verified_and_stays_while_a_label_refers_to_it()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        using var client = containerd.CreateClient();
        var image = TestImage.Create("example.com/app:1");
        await containerd.ImportAsync(image);
        var (store, labels) = (new ContentStore(containerd.ContentRoot), new LayerLabels(client));
        var bytes = RandomNumberGenerator.GetBytes(100_000);
        var blob = new Descriptor("", Digest.Of(SHA256.HashData(bytes)), bytes.Length);
        await labels.UpdateAsync(image.Target, [blob.Digest], [], Cancellation);

        await Should.ThrowAsync<InvalidDataException>(() => WriteAsync(new byte[bytes.Length]));
        await Should.ThrowAsync<IOException>(() => WriteAsync(bytes[..50_000]));
        await WriteAsync(bytes);
        await WriteAsync(bytes);
        await client.CollectGarbageAsync(Cancellation);

        store.TryReadBlob(blob.Digest, bytes.Length).ShouldBe(bytes);
        store.ListIngests().ShouldBeEmpty();
        (await labels.RemoveAllAsync(Cancellation)).ShouldBe(1);
        store.HasBlob(blob.Digest).ShouldBeFalse();
        image.Blobs.Keys.ShouldAllBe(digest => store.HasBlob(digest));

        Task WriteAsync(byte[] content) => client.WriteContentAsync(blob, new MemoryStream(content), TimeSpan.FromMinutes(1), Cancellation);
    }
}
