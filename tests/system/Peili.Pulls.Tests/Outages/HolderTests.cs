using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>The choice among holders during an outage, and a slow holder.</summary>
public sealed class HolderTests(OutageCluster nodes) : OutageTest(nodes)
{
    private static readonly Fault s_down = new(Step.Registry, Failure.ConnectionRefused);

    /// <summary>The tags move, and only a node of another platform follows. Each holder plays that node for half of the tags.</summary>
    [Fact]
    public Task Tag_resolves_to_an_image_that_is_complete_for_this_platform() => OnEachReleaseAsync(async node =>
    {
        var registry = Nodes.Internet.Add(new Behavior());
        var images = new List<PushedImage>();
        for (var index = 0; index < 4; index++)
        {
            images.Add(registry.Push($"team/app{index}", await Nodes.BuildAsync(withIndex: true)));
            await OutageCluster.HoldAsync(Nodes.Holders[index % 2], images[index], node);
            var moved = registry.Push(images[index].Repository, await Nodes.BuildAsync(withIndex: true));
            await HoldOtherPlatformAsync(Nodes.Holders[(index + 1) % 2], moved, node);
        }

        registry.Fault = s_down;
        foreach (var image in images)
        {
            await ShouldPullAsync(node, registry, image);
        }

        registry.Fault = null;
    });

    /// <summary>Two tags move, and two move and are rolled back. Each holder has the last digest for half of them.</summary>
    [Fact]
    public Task Tag_resolves_to_the_digest_that_the_registry_named_last() => OnEachReleaseAsync(async node =>
    {
        var registry = Nodes.Internet.Add(new Behavior());
        var images = await Task.WhenAll(Enumerable.Range(0, 4).Select(async index =>
        {
            var (first, second) = (await Nodes.BuildAsync(), await Nodes.BuildAsync());
            await MoveAsync(first, index);
            var last = await MoveAsync(second, index + 1);
            return index < 2 ? last : await MoveAsync(first, index);

            async Task<PushedImage> MoveAsync(BuiltImage built, int holder)
            {
                var image = registry.Push($"team/app{index}", built);
                await OutageCluster.HoldAsync(Nodes.Holders[holder % 2], image, node);

                // The times of two pulls differ even in whole seconds.
                await Task.Delay(1100, Cancelled);
                return image;
            }
        }));

        registry.Fault = s_down;
        foreach (var image in images)
        {
            await ShouldPullAsync(node, registry, image);
        }

        registry.Fault = null;
    });

    /// <summary>Three nodes share one slow holder. A failed CDN is invisible to probes, so only kubelet's retry is promised.</summary>
    [Theory]
    [InlineData(Step.Manifest, 1)]
    [InlineData(Step.Blob, 2)]
    public async Task Pull_finishes_from_a_slow_holder_when_the_registry_fails(Step step, int attempts)
    {
        await Nodes.PrepareAsync();
        var holder = Nodes.Holders[0];
        await holder.Machine.LimitSendingAsync(20_000_000, Cancelled);
        try
        {
            await OnEachReleaseAsync(async node =>
            {
                var registry = Nodes.Internet.Add(new Behavior { Blobs = BlobSource.Cdn });
                var recipe = new ImageRecipe { Seed = MirroredCluster.NextSeed(), Layers = [new(3_000_000), new(3_000_000)] };
                var image = registry.Push("team/large", await Nodes.Cluster.BuildAsync(recipe, Cancelled));
                await OutageCluster.HoldAsync(holder, image, node);

                registry.Fault = new Fault(step, Failure.Status503);
                if (attempts == 1 || !(await PullAsync(node, image.ByTag)).Succeeded)
                {
                    await ShouldPullAsync(node, registry, image);
                }

                registry.Fault = null;
            });
        }
        finally
        {
            await holder.Machine.LimitSendingAsync(null, Cancelled);
        }
    }

    /// <summary>The registry resolves the tag and counts as up. It fails before the agent finds the holder too slow.</summary>
    [Fact]
    public async Task Pull_stays_with_a_slow_holder_when_the_registry_fails_meanwhile()
    {
        await Nodes.PrepareAsync();
        var holder = Nodes.Holders[0];
        await holder.Machine.LimitSendingAsync(30_000_000, Cancelled);
        try
        {
            await OnEachReleaseAsync(async node =>
            {
                var registry = Nodes.Internet.Add(new Behavior());
                var recipe = new ImageRecipe { Seed = MirroredCluster.NextSeed(), Layers = [new(5_000_000)] };
                var image = registry.Push("team/large", await Nodes.Cluster.BuildAsync(recipe, Cancelled));
                await OutageCluster.HoldAsync(holder, image, node);

                var pull = PullAsync(node, image.ByTag);
                while (!pull.IsCompleted && !node.Containerd.Content.ReadIngests().Any(ingest => ingest.Written >= 1 << 20))
                {
                    await Task.Delay(10, Cancelled);
                }

                registry.Fault = new Fault(Step.Registry, Failure.Status503);
                (await pull).Error.ShouldBeNull(node.Agent.Log);
                registry.Fault = null;
            });
        }
        finally
        {
            await holder.Machine.LimitSendingAsync(null, Cancelled);
        }
    }

    private async Task HoldOtherPlatformAsync(ClusterNode holder, PushedImage image, ClusterNode asker)
    {
        var platform = image.Image.Platforms.Single(built => built.Platform != ImageRecipe.OwnPlatform).Platform;
        var pull = await holder.Containerd.RunCtrAsync(
            ["images", "pull", "--tlscacert", Nodes.Internet.PublicCaFile, "--platform", platform, image.ByTag], Cancelled);
        pull.OutputOrThrow($"ctr images pull {image.ByTag}");
        await OutageCluster.WaitAnnouncedAsync(holder, [.. image.Image.BlobsFor(platform).Select(blob => blob.Digest), image.ByTag], asker);
    }
}
