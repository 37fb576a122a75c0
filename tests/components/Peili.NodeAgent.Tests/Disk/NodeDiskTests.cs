using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.TestSupport.Agent;

namespace Peili.NodeAgent.Tests.Disk;

/// <summary>The limits on a disk of 1,000 bytes. Peili.Fetching.Tests has the order of release.</summary>
public sealed class NodeDiskTests
{
    [Fact]
    public void Each_use_may_fill_the_disk_at_least_as_far_as_the_one_before()
    {
        using var disk = DiskOf(used: 0, available: 1000, new());

        Enum.GetValues<DiskUse>().Select(use => disk.ReadRoom(use)).ShouldBe([690, 700, 845, 845]);
    }

    [Theory]
    [InlineData(900, 0, 100)]
    [InlineData(350, 0, 50)]
    [InlineData(250, 80, 30)]
    [InlineData(100, 80, 0)]
    public void The_allowance_is_a_tenth_of_the_disk_or_the_room_below_70_percent(long available, long kept, long allowance) =>
        DiskOf(1000 - available, available, new()).ReadLayerAllowance(DiskUse.UnusedLayers, kept, ofImageSets: 0).ShouldBe(allowance);

    [Theory]
    [InlineData(100, 300, 40)]
    [InlineData(190, 210, 10)]
    [InlineData(250, 150, 0)]
    public void Reserved_blocks_count_only_as_the_kubelet_nears_its_threshold(long used, long available, long allowance) =>
        DiskOf(used, available, new()).ReadLayerAllowance(DiskUse.UnusedLayers, kept: 0, ofImageSets: 0).ShouldBe(allowance);

    [Theory]
    [InlineData(70, 820, 0, 25)]
    [InlineData(70, 860, 0, -15)]
    [InlineData(70, 860, 20, 5)]
    [InlineData(70, 860, 500, 20)]
    [InlineData(60, 820, 500, -220)]
    public void Layers_in_use_pass_the_threshold_of_kubelet_only_by_what_it_can_free(int percent, long used, long collectable, long room) =>
        DiskOf(used, 1000 - used, new() { ReleasePercent = percent }).ReadRoom(DiskUse.LayersInUse, collectable).ShouldBe(room);

    [Theory]
    [InlineData(10, 900, 400)]
    [InlineData(10, 500, 200)]
    [InlineData(11, 900, 110)]
    public void ImageSets_exceed_the_default_budget_while_the_disk_allows(int maxPercent, long available, long allowance) =>
        DiskOf(1000 - available, available, new() { MaxPercent = maxPercent })
            .ReadLayerAllowance(DiskUse.UnusedLayers, kept: 0, ofImageSets: 300).ShouldBe(allowance);

    private static NodeDisk DiskOf(long used, long available, LayerOptions layers) =>
        new(TestOptions.Default with { Layers = layers }, new FakeGauge(new(1000, used, available)), () => [], TimeProvider.System);

    private sealed class FakeGauge(DiskSpace space) : IDiskGauge
    {
        public DiskSpace ReadContentStore() => space;

        public DiskSpace? ReadSnapshots() => null;
    }
}
