using Peili.AgentApi;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;

namespace Peili.Pulls.Tests.Features.ImageSets;

/// <summary>Each test gives the containerd of the staging node a new, small disk.</summary>
public sealed class StagingDiskTests(StagingDiskTests.TwoNodes nodes) : StagingTest(nodes), IClassFixture<StagingDiskTests.TwoNodes>
{
    private const long Megabyte = 1_000_000;

    /// <summary>On a disk of 100 MB, staging may use 69. Each image takes 26: its blob and its snapshot.</summary>
    [Fact]
    public async Task Staging_stays_below_the_release_level_and_gives_up_the_last_images_first()
    {
        await MountDiskAsync(100 * Megabyte, releasePercent: "70");
        var size = new LayerRecipe(13 * Megabyte);
        var (a, b, c) = (await HoldAsync(size), await HoldAsync(size), await HoldAsync(size));

        await StageAsync(a, b, c);
        await WaitForAsync(StagingState.Staged, StagingState.Staged, StagingState.DiskFull);
        await StageAsync(c, a, b);
        await WaitForAsync(StagingState.Staged, StagingState.Staged, StagingState.DiskFull);

        await ShellAsync($"head -c {30 * Megabyte} /dev/zero > $0/logs");
        await WaitForAsync(StagingState.Staged, StagingState.DiskFull, StagingState.DiskFull);
        await EventuallyAsync(async () => (await Snapshots.ListAsync(Node)).Length == 1);
    }

    /// <summary>The layer is estimated at a few megabytes, and staging may use 20.</summary>
    [Fact]
    public async Task Layer_that_unpacks_to_more_than_its_estimate_is_given_up()
    {
        await MountDiskAsync(1000 * Megabyte, releasePercent: "3");

        await StageAsync(await HoldAsync(new LayerRecipe(60 * Megabyte) { Gzip = true, Compressible = true }));

        await WaitForAsync(StagingState.DiskFull);
        await WaitForNoLeaseAsync();
        (await ReadMetricAsync("peili_agent_staging_ended_total{outcome=\"evicted\"}")).ShouldBe(1);
        (await Snapshots.ListAsync(Node)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Staging_measures_a_disk_that_holds_only_the_snapshots()
    {
        const string Snapshots = "$0/io.containerd.snapshotter.v1.overlayfs/snapshots";
        await MountDiskAsync(1000 * Megabyte, releasePercent: "70");
        await ShellAsync($"mount -t tmpfs -o size={10 * Megabyte} tmpfs {Snapshots}");

        await StageAsync(await HoldAsync(new LayerRecipe(8 * Megabyte)));

        await WaitForAsync(StagingState.DiskFull);
    }

    private async Task MountDiskAsync(long size, string releasePercent)
    {
        Assert.SkipWhen(Nodes.WhyNot is not null, Nodes.WhyNot ?? "");
        await Node.Agent.KillAsync();
        await Node.Containerd.StopAsync(Signal.Kill, Cancelled);
        await ShellAsync($"mount -t tmpfs -o size={size} tmpfs $0");
        await Node.Containerd.StartAsync(Cancelled);
        await Node.Agent.StartAsync(Nodes.OptionsOf("--keep-layers-release-percent", releasePercent), Cancelled);
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
    }

    private async Task ShellAsync(string script) =>
        (await Node.Machine.RunAsync("sh", ["-c", script, Path.GetDirectoryName(Node.Containerd.Content.Root)!], Cancelled))
            .OutputOrThrow(script);

    public sealed class TwoNodes()
        : MirroredCluster(new ClusterOptions { Nodes = 2, Node = new() { Containerd = ContainerdRelease.V2_1 } });
}
