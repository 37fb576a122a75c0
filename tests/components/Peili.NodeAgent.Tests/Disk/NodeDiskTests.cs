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
    [InlineData(69, 760, 0, -70)]
    [InlineData(71, 760, 0, 85)]
    [InlineData(86, 820, 0, 40)]
    [InlineData(86, 820, 500, 60)]
    [InlineData(95, 820, 500, 130)]
    public void Layers_in_use_pass_the_threshold_of_kubelet_only_by_what_it_can_free(int percent, long used, long collectable, long room) =>
        DiskOf(used, 1000 - used, new() { ReleasePercent = percent }).ReadRoom(DiskUse.LayersInUse, collectable).ShouldBe(room);

    [Theory]
    [InlineData(10, 900, 400)]
    [InlineData(10, 500, 200)]
    [InlineData(11, 900, 410)]
    [InlineData(1, 900, 310)]
    public void ImageSets_exceed_any_budget_while_the_disk_allows(int maxPercent, long available, long allowance) =>
        DiskOf(1000 - available, available, new() { MaxPercent = maxPercent })
            .ReadLayerAllowance(DiskUse.UnusedLayers, kept: 0, ofImageSets: 300).ShouldBe(allowance);

    [Theory]
    [InlineData(60, 0, "keepLayers.releasePercent (60 %)")]
    [InlineData(70, 0, "kubelet's threshold")]
    [InlineData(75, 0, "kubelet's threshold")]
    [InlineData(86, 0, "keepLayers.releasePercent (86 %)")]
    [InlineData(86, 100, "kubelet's threshold")]
    public void Messages_name_the_limit_that_applies(int percent, long collectable, string limit) =>
        DiskOf(used: 500, available: 500, new() { ReleasePercent = percent }).DescribeLimitInUse(collectable).ShouldBe(limit);

    [Theory]
    [InlineData(5, 50)]
    [InlineData(10, 100)]
    [InlineData(20, 100)]
    public void Layers_above_the_budget_or_a_tenth_of_the_disk_are_presumed_to_belong_to_an_ImageSet(int maxPercent, long threshold) =>
        DiskOf(used: 0, available: 1000, new() { MaxPercent = maxPercent }).ReadPresumptionThreshold().ShouldBe(threshold);

    private static NodeDisk DiskOf(long used, long available, LayerOptions layers) =>
        new(TestOptions.Default with { Layers = layers }, new FakeGauge(new(1000, used, available)), () => [], TimeProvider.System);
}
