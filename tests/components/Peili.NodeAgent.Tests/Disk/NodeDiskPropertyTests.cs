using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.TestSupport.Agent;

namespace Peili.NodeAgent.Tests.Disk;

/// <summary>The limits for every value of maxPercent and releasePercent, on disks that are drawn from seeds.</summary>
public sealed class NodeDiskPropertyTests
{
    private static readonly Scene[] s_scenes = [.. Enumerable.Range(0, 200).Select(Scene.Draw)];
    private static readonly int[] s_percents = [.. Enumerable.Range(1, 100)];

    [Fact]
    public void A_higher_release_percent_never_leaves_less_room()
    {
        foreach (var scene in s_scenes)
        {
            foreach (var use in Enum.GetValues<DiskUse>())
            {
                var rooms = s_percents.Select(percent => scene.RoomOf(use, scene.Layers with { ReleasePercent = percent }));

                rooms.ShouldBeInOrder(SortDirection.Ascending, $"{use} in {scene}");
            }
        }
    }

    [Theory]
    [InlineData(nameof(DiskUse.UnusedLayers))]
    [InlineData(nameof(DiskUse.LayersInUse))]
    public void A_higher_percent_never_keeps_fewer_layers(string layers)
    {
        var use = Enum.Parse<DiskUse>(layers);
        foreach (var scene in s_scenes)
        {
            var byMax = s_percents.Select(percent => scene.AllowanceOf(use, scene.Layers with { MaxPercent = percent }));
            var byRelease = s_percents.Select(percent => scene.AllowanceOf(use, scene.Layers with { ReleasePercent = percent }));

            byMax.ShouldBeInOrder(SortDirection.Ascending, $"maxPercent in {scene}");
            byRelease.ShouldBeInOrder(SortDirection.Ascending, $"releasePercent in {scene}");
        }
    }

    [Fact]
    public void Only_a_full_disk_limits_the_layers_of_ImageSets()
    {
        foreach (var scene in s_scenes)
        {
            var fitting = scene.Kept + scene.RoomOf(DiskUse.LayersInUse, scene.Layers);

            var allowance = scene.AllowanceOf(DiskUse.LayersInUse, scene.Layers);

            allowance.ShouldBeGreaterThanOrEqualTo(Math.Min(scene.OfImageSets, fitting), $"{scene}");
        }
    }

    [Fact]
    public void Below_70_the_release_percent_limits_every_layer()
    {
        foreach (var scene in s_scenes)
        {
            foreach (var layers in s_percents[..69].Select(percent => scene.Layers with { ReleasePercent = percent }))
            {
                scene.RoomOf(DiskUse.LayersInUse, layers).ShouldBe(scene.RoomOf(DiskUse.UnusedLayers, layers), $"{layers} in {scene}");
            }
        }
    }

    [Fact]
    public void From_70_on_layers_in_use_get_the_higher_of_the_release_percent_and_the_limit_of_kubelet()
    {
        foreach (var scene in s_scenes)
        {
            foreach (var layers in s_percents[69..].Select(percent => scene.Layers with { ReleasePercent = percent }))
            {
                var higher = Math.Max(scene.RoomOf(DiskUse.UnusedLayers, layers), scene.RoomBelowKubeletsLimit);

                scene.RoomOf(DiskUse.LayersInUse, layers).ShouldBe(higher, $"{layers} in {scene}");
            }
        }
    }

    [Fact]
    public void By_default_layers_in_use_get_a_tenth_of_the_disk_and_the_ImageSets_up_to_the_limit_of_kubelet()
    {
        foreach (var scene in s_scenes)
        {
            var budget = (10 * scene.Space.OnePercent) + scene.OfImageSets;

            var allowance = scene.AllowanceOf(DiskUse.LayersInUse, new());

            allowance.ShouldBe(Math.Clamp(scene.Kept + scene.RoomBelowKubeletsLimit, 0, budget), $"{scene}");
        }
    }

    private sealed record Scene(int Seed, DiskSpace Space, long Kept, long OfImageSets, long Collectable, LayerOptions Layers)
    {
        /// <summary>The manual's limit: 84.5 % plus what kubelet can free, and at most 88 %.</summary>
        public long RoomBelowKubeletsLimit => (long)Math.Min((0.845 * Space.Total) + Collectable, 0.88 * Space.Total) - Space.Unavailable;

        public static Scene Draw(int seed)
        {
            var random = new Random(seed);
            var total = random.NextInt64(1_000_000_000, 2_000_000_000_000);
            var reserved = total / 100 * random.GetItems([0, 5, 20], 1)[0];
            var used = random.NextInt64(total - reserved);
            var kept = random.NextInt64(used);
            var ofImageSets = random.Next(2) * random.NextInt64(kept);
            var collectable = random.Next(2) * random.NextInt64(used / 10);
            var layers = new LayerOptions { MaxPercent = random.Next(1, 101), ReleasePercent = random.Next(1, 101) };
            return new Scene(seed, new DiskSpace(total, used, total - reserved - used), kept, ofImageSets, collectable, layers);
        }

        public long RoomOf(DiskUse use, LayerOptions layers)
        {
            using var disk = DiskOf(layers);
            return disk.ReadRoom(use, Collectable);
        }

        public long AllowanceOf(DiskUse use, LayerOptions layers)
        {
            using var disk = DiskOf(layers);
            return disk.ReadLayerAllowance(use, Kept, OfImageSets, Collectable);
        }

        private NodeDisk DiskOf(LayerOptions layers) =>
            new(TestOptions.Default with { Layers = layers }, new FakeGauge(Space), () => [], TimeProvider.System);
    }
}
