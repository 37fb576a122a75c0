using System.Security.Cryptography;
using Peili.Containerd.Layers;
using Peili.Containerd.Tests.Support;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests;

[Tier(Tier.E2E)]
public sealed class ContentWriterTests
{
    private static readonly TimeSpan s_stallTimeout = TimeSpan.FromMinutes(1);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_second_write_of_a_blob_is_refused_and_leaves_the_first_intact()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        using var client = containerd.CreateClient();
        var image = TestImage.Create("example.com/app:1");
        await containerd.ImportAsync(image);
        var store = new ContentStore(containerd.ContentRoot);
        var bytes = RandomNumberGenerator.GetBytes(100_000);
        var blob = new Descriptor("", Digest.Of(SHA256.HashData(bytes)), bytes.Length);
        await new LayerLabels(client).UpdateAsync(image.Target, [blob.Digest], [], Cancellation);
        await using var first = await client.OpenWriterAsync(blob, store, s_stallTimeout, owner: null, Cancellation);

        await Should.ThrowAsync<IOException>(() => client.OpenWriterAsync(blob, store, s_stallTimeout, owner: null, Cancellation));
        await first.CopyFromAsync(new MemoryStream(bytes));

        store.TryReadBlob(blob.Digest, bytes.Length).ShouldBe(bytes);
    }

    [Fact]
    public async Task The_next_block_is_read_while_containerd_stores_the_last()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        using var client = containerd.CreateClient();
        var image = TestImage.Create("example.com/app:1");
        await containerd.ImportAsync(image);
        var store = new ContentStore(containerd.ContentRoot);
        var bytes = RandomNumberGenerator.GetBytes((4 * ContentWriter.BlockSize) + 1);
        var blob = new Descriptor("", Digest.Of(SHA256.HashData(bytes)), bytes.Length);
        await new LayerLabels(client).UpdateAsync(image.Target, [blob.Digest], [], Cancellation);
        await using var writer = await client.OpenWriterAsync(blob, store, s_stallTimeout, owner: null, Cancellation);
        using var content = new MemoryStream(bytes);
        await containerd.FreezeAsync();

        // Reads from memory complete at once, so the call returns when it first has to wait for containerd.
        var copying = writer.CopyFromAsync(content);
        var readAhead = content.Position;
        containerd.Thaw();
        await copying;

        readAhead.ShouldBe(2 * ContentWriter.BlockSize);
        store.TryReadBlob(blob.Digest, bytes.Length).ShouldBe(bytes);
    }
}
