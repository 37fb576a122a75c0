using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.AgentApi;
using Peili.Containerd;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Features.ImageSets.Staging;
using Peili.NodeAgent.Features.Placing;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Features.ImageSets;

[Tier(Tier.E2E)]
public sealed class StagingLeasesTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(null)]
    [InlineData("2.1")]
    public async Task Renewed_lease_holds_the_same_and_an_expired_one_has_the_image_staged_again(string? release)
    {
        await using var containerd = await ContainerdProcess.StartAsync(release: release);
        using var client = new ContainerdClient(containerd.Socket, "k8s.io");
        using var state = new TestDirectory();
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(-4));
        var watcher = new ImageStoreWatcher(client, options: null, NullLogger<ImageStoreWatcher>.Instance);
        var store = new NodeStore(TestOptions.Default, client, watcher);
        var leases = new StagingLeases(TestOptions.Default with { StatePath = state.PathOf("state") }, store, time);
        var expired = new ListedImage($"docker.io/library/a@{default(Digest)}") { Result = StagingResult.Staged };
        await leases.AcquireAsync(expired, Cancellation);
        time.Advance(TimeSpan.FromHours(4));

        var renewed = new ListedImage($"docker.io/library/b@{default(Digest)}") { Result = StagingResult.Staged };
        var first = await leases.AcquireAsync(renewed, Cancellation);
        var layer = new ImageLayer(default, default, default, null);
        var unpacker = new LayerUnpacker(client, "native", syncsFileSystem: false);
        await first.AddSnapshotsAsync("native", [layer.ChainId], Cancellation);
        await containerd.CtrAsync("snapshots", "--snapshotter", "native", "prepare", $"{layer.ChainId}");
        await containerd.CtrAsync("snapshots", "--snapshotter", "native", "label", $"{layer.ChainId}", "containerd.io/gc.root=");
        await containerd.CollectGarbageAsync();

        time.Advance(TimeSpan.FromHours(2));
        await leases.SweepAsync([expired, renewed], waitForCollection: true, Cancellation);

        (expired.Lease, expired.Result.State).ShouldBe((null, StagingState.Staging));
        (await store.ListLeasesAsync(Cancellation)).ShouldHaveSingleItem().Id.ShouldBe(renewed.Lease);
        renewed.Lease.ShouldNotBe(first.Lease);
        (await unpacker.IsUnpackedAsync(layer, Cancellation)).ShouldBeTrue();

        await leases.SweepAsync([], waitForCollection: true, Cancellation);
        (await unpacker.IsUnpackedAsync(layer, Cancellation)).ShouldBeFalse();
    }
}
