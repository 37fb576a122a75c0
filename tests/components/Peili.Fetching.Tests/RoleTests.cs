using System.Net;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Blobs.Transfers;

namespace Peili.Fetching.Tests;

/// <summary>Each transition of <see cref="BlobSession"/>, as the pull that causes it.</summary>
public sealed class RoleTests
{
    private static readonly TestImage s_large = TestImage.Of(1, 20_000_000);
    private static readonly TestImage s_small = TestImage.Of(1, 200_000);

    /// <summary>Waits in milliseconds on both sides of the default, each with a slow uplink that is drawn from it as the seed.</summary>
    public static TheoryData<int, int> WaitsAndUplinks =>
        [.. new[] { 0, 100, 1000, 1999, 2000, 2001, 60_000 }.Select(wait => (wait, new Random(wait).Next(40_000, 100_000)))];

    [Fact]
    public Task The_first_node_becomes_the_origin_and_the_second_its_child() => new VirtualCluster().RunAsync(async cluster =>
    {
        var first = RecordAsync(cluster, cluster.Nodes[0], s_large);
        await cluster.WaitAsync(seconds: 0.2);
        var second = await RecordAsync(cluster, cluster.Nodes[1], s_large);

        (await first).ShouldBe([BlobState.Searching, BlobState.Origin]);
        second.ShouldBe([BlobState.Searching, BlobState.Child]);
        cluster.Registry.Uplink.Bytes.ShouldBe(s_large.Size);
    });

    [Theory]
    [InlineData(1, "Searching Child Origin")]
    [InlineData(3, "Searching Gateway Origin")]
    public Task A_node_that_loses_its_only_holder_becomes_the_origin(int zones, string expected) =>
        new VirtualCluster { Zones = zones }.RunAsync(async cluster =>
        {
            await cluster.Nodes[1].HoldAsync(s_large);
            var states = RecordAsync(cluster, cluster.Nodes[0], s_large);
            await cluster.Nodes[0].WaitForHalfAsync(s_large.Layers[0]);

            cluster.Nodes[1].KillAgent();

            string.Join(' ', await states).Replace("Gateway Child", "Gateway", StringComparison.Ordinal).ShouldBe(expected);
            cluster.Registry.Uplink.Bytes.ShouldBeLessThan(s_large.Size * 6 / 10);
        });

    [Fact]
    public Task A_gateway_that_loses_its_holder_becomes_the_child_of_one_in_its_zone() =>
        new VirtualCluster { NodeCount = 4, Zones = 2 }.RunAsync(async cluster =>
        {
            cluster.BetweenZones.Rate = 10e6;
            await cluster.Nodes[2].HoldAsync(s_large);
            var states = RecordAsync(cluster, cluster.Nodes[0], s_large);
            await cluster.Nodes[0].WaitForHalfAsync(s_large.Layers[0]);

            _ = cluster.Nodes[1].HoldAsync(s_large);
            cluster.Nodes[2].KillAgent();

            (await states).ShouldBe([BlobState.Searching, BlobState.Gateway, BlobState.Child]);
            cluster.Registry.Uplink.Bytes.ShouldBe(0);
        });

    [Fact]
    public Task A_child_that_loses_its_holder_becomes_the_gateway_to_another_zone() =>
        new VirtualCluster { NodeCount = 4, Zones = 2 }.RunAsync(async cluster =>
        {
            await cluster.Nodes[1].HoldAsync(s_large);
            await cluster.Nodes[2].HoldAsync(s_large);
            var states = RecordAsync(cluster, cluster.Nodes[0], s_large);
            await cluster.Nodes[0].WaitForHalfAsync(s_large.Layers[0]);

            cluster.Nodes[1].KillAgent();

            (await states).ShouldBe([BlobState.Searching, BlobState.Child, BlobState.Gateway]);
        });

    [Fact]
    public Task A_small_blobs_gateway_searches_again_without_its_holder() => new VirtualCluster { Zones = 3 }.RunAsync(async cluster =>
    {
        await cluster.Nodes[1].HoldAsync(s_small);
        cluster.Nodes[0].Store.Add(s_small.Manifest);
        cluster.Nodes[0].Store.Add(s_small.Config);
        cluster.Nodes[1].KillAgent();

        var states = await RecordAsync(cluster, cluster.Nodes[0], s_small);

        states.ShouldBe([BlobState.Searching, BlobState.Gateway, BlobState.Searching, BlobState.Origin]);
    });

    [Theory]
    [InlineData(1, nameof(BlobState.Child))]
    [InlineData(3, nameof(BlobState.Gateway))]
    public Task An_origin_whose_download_fails_returns_to_a_holder(int zones, string expected) =>
        new VirtualCluster { Zones = zones }.RunAsync(async cluster =>
        {
            var states = RecordAsync(cluster, cluster.Nodes[0], s_large);
            await cluster.Nodes[0].WaitForHalfAsync(s_large.Layers[0]);
            await cluster.Nodes[1].HoldAsync(s_large, announcementSeconds: 0.1);

            cluster.Registry.BreakDown(HttpStatusCode.InternalServerError);

            string.Join(' ', await states).ShouldBe($"Searching Origin {expected}");
        });

    [Theory]
    [MemberData(nameof(WaitsAndUplinks))]
    public Task No_wait_leaves_a_live_origin(int waitMilliseconds, int uplinkRate) =>
        new VirtualCluster { Relay = new RelayOptions { Wait = TimeSpan.FromMilliseconds(waitMilliseconds) } }.RunAsync(async cluster =>
        {
            cluster.Registry.Uplink.Rate = uplinkRate;

            var states = await Task.WhenAll(cluster.Nodes.Take(2).Select(node => RecordAsync(cluster, node, s_small)));

            states.Count(history => history.Contains(BlobState.Origin)).ShouldBe(1);
        });

    /// <summary>The origin gets 100 kB a second, and may be 256Ki slower than the minimum rate.</summary>
    [Theory]
    [InlineData(0, false)]
    [InlineData(255 * 1024, false)]
    [InlineData(256 * 1024, false)]
    [InlineData(257 * 1024, false)]
    [InlineData(512 * 1024, true)]
    public Task A_high_minimum_rate_leaves_a_slow_origin(int minRate, bool leaves) =>
        new VirtualCluster { Relay = new RelayOptions { MinRate = minRate } }.RunAsync(async cluster =>
        {
            cluster.Nodes[0].FromRegistry.Rate = 100e3;
            var origin = cluster.Nodes[0].PullAsync(s_large);
            await cluster.WaitAsync(seconds: 1);

            var states = await RecordAsync(cluster, cluster.Nodes[1], s_large);

            states.Contains(BlobState.Origin).ShouldBe(leaves);
            await origin;
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task A_silent_holder_of_a_large_layer_is_hedged(int silent) => new VirtualCluster { NodeCount = 12 }.RunAsync(async cluster =>
    {
        var image = TestImage.Of(5, 2_400_000);
        var puller = cluster.Nodes[0];
        await cluster.Nodes[1].HoldAsync(image);
        await cluster.Nodes[2].HoldAsync(image);
        cluster.Nodes[silent].IsAgentHung = true;

        var pull = await puller.PullAsync(image);

        // A request that is not hedged times out after 0.9 s.
        pull.Seconds.ShouldBeLessThan(0.7);
        puller.Agent!.Get<TransferStatistics>().Hedges.ShouldBeGreaterThan(0);
        cluster.Registry.Uplink.Bytes.ShouldBe(0);
    });

    /// <summary>Pulls an image in one attempt, and returns the states that the session of its first layer was seen in.</summary>
    private static async Task<List<BlobState>> RecordAsync(VirtualCluster cluster, VirtualNode node, TestImage image)
    {
        var sessions = node.Agent!.Get<BlobSessions>();
        var pull = node.PullAsync(image);
        List<BlobState> states = [];
        sessions.Begun += Record;
        while (!pull.IsCompleted)
        {
            Record();
            await cluster.WaitAsync(seconds: 0.001);
        }

        (await pull).Errors.ShouldBeEmpty();
        return states;

        void Record()
        {
            if (sessions.Find(image.Layers[0].Digest)?.Role.State is { } state && (states.Count == 0 || states[^1] != state))
            {
                states.Add(state);
            }
        }
    }
}
