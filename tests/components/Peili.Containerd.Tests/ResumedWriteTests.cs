using System.Security.Cryptography;
using Peili.Containerd.Tests.Support;
using Peili.Containerd.Unpacking;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests;

[Tier(Tier.E2E)]
public sealed class ResumedWriteTests
{
    private const string Lease = "upload";
    private const int Block = ContentWriter.BlockSize;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Broken_write_continues_at_its_offset_and_is_verified_as_a_whole()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        using var client = containerd.CreateClient();
        var leases = new LeaseClient(client);
        await leases.CreateAsync(Lease, DateTimeOffset.UtcNow.AddHours(1), Cancellation);
        var store = new ContentStore(containerd.ContentRoot);
        var bytes = RandomNumberGenerator.GetBytes((3 * Block) + 100);
        var blob = new Descriptor("", Digest.Compute(bytes), bytes.Length);

        // A wrong beginning is noticed at the end, and is dropped.
        await Should.ThrowAsync<IOException>(() => WriteAsync(0, new byte[Block + 5]));
        await Should.ThrowAsync<InvalidDataException>(() => WriteAsync(Block, bytes[Block..]));
        (await client.ListResumableAsync(Lease, Cancellation)).ShouldBeEmpty();

        await Should.ThrowAsync<IOException>(() => WriteAsync(0, bytes[..((2 * Block) + 5)]));
        (await client.ListResumableAsync(Lease, Cancellation))[blob.Digest].ShouldBe(2 * Block);
        (await client.ListResumableAsync("other", Cancellation)).ShouldBeEmpty();
        await WriteAsync(2 * Block, bytes[(2 * Block)..]);
        store.TryReadBlob(blob.Digest, bytes.Length).ShouldBe(bytes);

        // What never completes goes with the lease.
        blob = blob with { Digest = Digest.Compute([1]) };
        await Should.ThrowAsync<IOException>(() => WriteAsync(0, new byte[Block + 5]));
        await leases.DeleteAsync(Lease, waitForCollection: true, Cancellation);
        store.ListIngests().ShouldBeEmpty();

        Task WriteAsync(long offset, byte[] rest) =>
            client.ResumeContentAsync(blob, offset, new MemoryStream(rest), TimeSpan.FromMinutes(1), new LeasedWrite(Lease), Cancellation);
    }
}
