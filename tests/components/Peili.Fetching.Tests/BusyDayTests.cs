using System.Net;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.Fetching.Tests;

/// <summary>Downloads end in every way, and no agent dies or hangs. So no lease may expire, and no node may wait for one.</summary>
public sealed class BusyDayTests
{
    private const int Builds = 12;

    private static readonly TestImage s_image = TestImage.Of(1, 304);

    public static TheoryData<int> Seeds => DrawnFaultTests.Seeds;

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task Every_download_ends_its_role(int seed)
    {
        var random = new Random(seed);
        var day = new VirtualCluster
        {
            NodeCount = random.Next(3, 7),
            Zones = random.Next(1, 3),
            Release = VirtualCluster.ParseRelease(random.Next(2) == 0 ? "1.7" : "2.1"),
            Random = random,
        };
        return day.RunAsync(async cluster =>
        {
            var builds = Enumerable.Range(1, Builds).Select(number => TestImage.Of([1_500_000, 400_000, 304], number)).ToList();
            ScheduleRefusal(cluster, random);

            var seconds = await Task.WhenAll(cluster.Nodes.Select(node => WorkAsync(cluster, node, builds, random)));

            // The trackers look for expired leases, and the agents withdraw what no list has had.
            await cluster.WaitAsync(seconds: 60);
            cluster.Nodes.Sum(node => node.Agent!.Overlay.Node.Counters.LeasesExpired).ShouldBe(0);
            seconds.Max().ShouldBeLessThan(1);
            foreach (var node in cluster.Nodes)
            {
                var announced = builds.SelectMany(build => build.Blobs).Where(blob => HasAnnounced(node, blob));
                announced.Select(blob => blob.Digest).ShouldBe(node.Store.Digests, ignoreOrder: true);
                node.Agent!.Get<Announcements>().Count.ShouldBe(node.Store.Digests.Count());
            }
        });
    }

    [Fact]
    public Task A_blob_is_announced_with_its_commit_and_withdrawn_if_no_list_has_had_it() => new VirtualCluster().RunAsync(async cluster =>
    {
        var node = cluster.Nodes[0];
        var layer = s_image.Layers[0];
        cluster.Watch(node.TryPullAsync(s_image));
        await cluster.WaitUntilAsync(() => node.Store.Has(layer));

        HasAnnounced(node, layer).ShouldBeTrue();

        node.Store.Delete(layer);
        await cluster.Clock.DelayAsync(TransferTiming.Heartbeat);
        HasAnnounced(node, layer).ShouldBeFalse();
    });

    [Fact]
    public Task The_next_node_begins_its_download_as_soon_as_the_origin_is_cancelled() => new VirtualCluster().RunAsync(async cluster =>
    {
        cluster.Registry.Uplink.RoundTrip = TimeSpan.FromSeconds(1);
        var origin = cluster.Nodes[0].TryPullAsync(s_image, cancelAfter: Milliseconds(1420));
        await cluster.WaitAsync(seconds: 0.05);
        var next = cluster.Nodes[1];
        cluster.Watch(next.TryPullAsync(s_image));
        bool IsOrigin() => next.Agent!.Get<BlobSessions>().Origins > 0;

        (await origin).ShouldNotBeNull();
        IsOrigin().ShouldBeFalse();

        await cluster.WaitAsync(seconds: 0.01);
        IsOrigin().ShouldBeTrue();
    });

    private static TimeSpan Milliseconds(int count) => TimeSpan.FromMilliseconds(count);

    [Fact]
    public Task A_holder_that_has_just_deleted_the_image_costs_no_pause() => new VirtualCluster().RunAsync(async cluster =>
    {
        var control = await cluster.Nodes[2].PullAsync(TestImage.Of(1, 304, number: 1));
        await cluster.Nodes[1].HoldAsync(s_image);
        s_image.Blobs.ToList().ForEach(cluster.Nodes[1].Store.Delete);

        var pull = await cluster.Nodes[0].PullAsync(s_image);

        (pull.Seconds - control.Seconds).ShouldBeLessThan(TransferTiming.RetryDelay.TotalSeconds / 2);
    });

    private static bool HasAnnounced(VirtualNode node, Blob blob) => node.Agent!.Overlay.Node.HasAnnounced(AnnouncedKeys.Of(blob.Digest));

    /// <summary>For a moment the registry breaks off its downloads, and refuses new ones.</summary>
    private static void ScheduleRefusal(VirtualCluster cluster, Random random)
    {
        var start = Milliseconds(random.Next(3000));
        cluster.Clock.Schedule(start, () => cluster.Registry.BreakDown(HttpStatusCode.Forbidden));
        cluster.Clock.Schedule(start + Milliseconds(100), () => cluster.Registry.Refusal = null);
    }

    /// <summary>Pulls each build, and returns the seconds of the slowest pull.</summary>
    private static async Task<double> WorkAsync(VirtualCluster cluster, VirtualNode node, List<TestImage> builds, Random random)
    {
        var slowest = TimeSpan.Zero;
        foreach (var build in builds)
        {
            await cluster.Clock.DelayAsync(Milliseconds(random.Next(100)));
            TimeSpan? cancelAfter = random.Next(3) == 0 ? Milliseconds(random.Next(20, 150)) : null;
            var start = cluster.Clock.GetTimestamp();
            await node.TryPullAsync(build, cancelAfter);
            var elapsed = cluster.Clock.GetElapsedTime(start);
            slowest = elapsed > slowest ? elapsed : slowest;

            // The collector runs at once, soon, or not at all.
            if (random.Next(3) > 0)
            {
                var delay = random.Next(2) == 0 ? TimeSpan.Zero : Milliseconds(random.Next(300));
                cluster.Clock.Schedule(delay, () => Collect(cluster, node, build));
            }
        }

        return slowest.TotalSeconds;
    }

    private static void Collect(VirtualCluster cluster, VirtualNode node, TestImage build)
    {
        foreach (var blob in build.Blobs)
        {
            node.Store.Delete(blob);
            cluster.Watch(node.Containerd.AbortIngestAsync(blob.Digest));
        }
    }
}
