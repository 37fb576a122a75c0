using Peili.NodeAgent.Common.Configuration;

namespace Peili.Fetching.Tests;

/// <summary>Several nodes stage one layer at once. The first node holds it, and all links have 200 Mbit/s.</summary>
public sealed class BackgroundRelayTests
{
    private const double LinkRate = 25e6;

    private static readonly TestImage s_image = TestImage.Of(1, 40_000_000);

    /// <summary>The seconds that one link takes for the layer.</summary>
    private static readonly double s_oneTransfer = s_image.Size / LinkRate;

    private static readonly Dictionary<string, Action<VirtualNode>> s_faults = new(StringComparer.Ordinal)
    {
        ["is killed"] = node => node.KillAgent(),
        ["hangs"] = node => node.IsAgentHung = true,
        ["has a hung disk"] = node => node.Containerd.IsPaused = true,
        ["sends slowly"] = node => node.Sending.Rate = 100e3,
        ["receives slowly"] = node => node.Receiving.Rate = 500e3,
    };

    /// <summary>The fault, and the node that has it: the gateway, or its child.</summary>
    public static MatrixTheoryData<string, int> Faults => new(s_faults.Keys, [1, 2]);

    [Theory]
    [InlineData(2)]
    [InlineData(0)]
    public Task The_holder_sends_the_layer_once_with_any_relay_wait(int waitSeconds) =>
        new VirtualCluster { NodeCount = 7, Relay = new() { Wait = TimeSpan.FromSeconds(waitSeconds) } }.RunAsync(async cluster =>
        {
            await PrepareAsync(cluster);

            var seconds = await MeasureAsync(cluster, cluster.Nodes.Skip(1).Select(node => node.StageAsync(s_image)));

            seconds.ShouldBeLessThan(1.5 * s_oneTransfer);
            CopiesOn(cluster.Nodes[0].Sending).ShouldBe(1, tolerance: 0.05);
        });

    [Fact]
    public Task Without_relaying_each_node_asks_the_holder() =>
        new VirtualCluster { NodeCount = 3, Relay = new RelayOptions { IsOn = false } }.RunAsync(async cluster =>
        {
            await PrepareAsync(cluster);

            await MeasureAsync(cluster, cluster.Nodes.Skip(1).Select(node => node.StageAsync(s_image)));

            CopiesOn(cluster.Nodes[0].Sending).ShouldBe(2, tolerance: 0.05);
        });

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public Task The_layer_enters_a_zone_once_unless_the_zone_holds_it(bool isHeldInBoth, int crossings) =>
        new VirtualCluster { NodeCount = 8, Zones = 2 }.RunAsync(async cluster =>
        {
            await PrepareAsync(cluster);
            if (isHeldInBoth)
            {
                await cluster.Nodes[7].HoldAsync(s_image);
            }

            await MeasureAsync(cluster, cluster.Nodes.Take(1..7).Select(node => node.StageAsync(s_image)));

            CopiesOn(cluster.BetweenZones).ShouldBe(crossings, tolerance: 0.05);
        });

    [Theory]
    [MemberData(nameof(Faults))]
    public Task The_others_get_past_a_node_that(string fault, int faulty) => new VirtualCluster { NodeCount = 5 }.RunAsync(async cluster =>
    {
        await PrepareAsync(cluster);
        var stagings = await BeginInOrderAsync(cluster);

        s_faults[fault](cluster.Nodes[faulty]);
        stagings.RemoveAt(faulty - 1);

        // A parent below the gateway is measured for 9 s and up to its next mebibyte, and the tracker may deny the first change.
        var allowed = fault == "receives slowly" ? 23 : 6;
        (await MeasureAsync(cluster, stagings)).ShouldBeLessThan(s_oneTransfer + allowed);
    });

    [Theory]
    [InlineData(400e3)]
    [InlineData(2e6)]
    public Task Only_one_more_node_tries_a_holder_whose_link_is_thin(double rate) =>
        new VirtualCluster { NodeCount = 9 }.RunAsync(async cluster =>
        {
            await PrepareAsync(cluster);
            cluster.Nodes[0].Sending.Rate = rate;

            await MeasureAsync(cluster, await BeginInOrderAsync(cluster));

            CopiesOn(cluster.Nodes[0].Sending).ShouldBeLessThan(2.1);
        });

    [Fact]
    public Task All_end_soon_if_the_only_holder_is_gone() => new VirtualCluster { NodeCount = 5 }.RunAsync(async cluster =>
    {
        await PrepareAsync(cluster);
        var stagings = await BeginInOrderAsync(cluster);
        var start = cluster.Clock.GetTimestamp();

        cluster.Nodes[0].KillAgent();

        (await Task.WhenAll(stagings)).ShouldAllBe(isStored => !isStored);
        cluster.Clock.GetElapsedTime(start).ShouldBeLessThan(TimeSpan.FromSeconds(30));
    });

    [Fact]
    public Task All_continue_after_a_restart_of_the_only_holder() => new VirtualCluster { NodeCount = 9 }.RunAsync(async cluster =>
    {
        await PrepareAsync(cluster);
        var holder = cluster.Nodes[0];
        holder.Sending.Rate = 400e3;
        var stagings = await BeginInOrderAsync(cluster);
        await cluster.WaitAsync(seconds: 60);

        holder.KillAgent();
        await cluster.WaitAsync(seconds: 30);
        var before = CopiesOn(holder.Sending);
        holder.Sending.Rate = LinkRate;
        holder.StartAgent();

        await MeasureAsync(cluster, stagings);
        cluster.Nodes.ShouldAllBe(node => CopiesOn(node.Receiving) < 1.1);
        (CopiesOn(holder.Sending) - before).ShouldBeLessThan(2);
    });

    [Fact]
    public Task A_damaged_copy_that_was_relayed_is_replaced_on_all() => new VirtualCluster { NodeCount = 5 }.RunAsync(async cluster =>
    {
        await PrepareAsync(cluster);
        cluster.Nodes[0].Store.Corrupt(s_image.Layers[0], stretch: 100_000);
        List<Task<bool>> stagings = [.. cluster.Nodes.Take(1..4).Select(node => node.StageAsync(s_image))];
        await cluster.WaitAsync(seconds: 0.3);

        await cluster.Nodes[4].HoldAsync(s_image);

        (await MeasureAsync(cluster, stagings)).ShouldBeGreaterThan(s_oneTransfer);
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task A_pull_does_not_wait_behind_staging_from_a_slow_holder(int puller) => new VirtualCluster().RunAsync(async cluster =>
    {
        await PrepareAsync(cluster);
        cluster.Nodes[0].Sending.Rate = 500e3;
        cluster.Watch(cluster.Nodes[1].StageAsync(s_image));
        await cluster.WaitAsync(seconds: 5);

        var pull = await cluster.Nodes[puller].PullAsync(s_image);

        pull.Seconds.ShouldBeLessThan((1.2 * s_image.Size / cluster.Registry.Uplink.Rate) + 2);
    });

    [Fact]
    public Task Staging_takes_no_upload_from_a_pull() => new VirtualCluster { Relay = new() { Uploads = 1 } }.RunAsync(async cluster =>
    {
        await PrepareAsync(cluster);
        cluster.Nodes[0].Sending.Rate = 9e6;
        await BeginInOrderAsync(cluster);
        var cold = TestImage.Of(1, 20_000_000);
        var origin = cluster.Nodes[1].PullAsync(cold);
        await cluster.Nodes[1].WaitForHalfAsync(cold.Layers[0]);

        await Task.WhenAll(origin, cluster.Nodes[0].PullAsync(cold));

        cluster.Nodes[0].Agent!.Get<PullTable>().List().Single().RelayBytes.ShouldBe(cold.Layers[0].Length);
    });

    private static double CopiesOn(Link link) => (double)link.Bytes / s_image.Size;

    private static Task PrepareAsync(VirtualCluster cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            node.Sending.Rate = LinkRate;
        }

        return cluster.Nodes[0].HoldAsync(s_image);
    }

    /// <summary>Begins staging on all but the holder, so that the nodes form a chain in their order.</summary>
    private static async Task<List<Task<bool>>> BeginInOrderAsync(VirtualCluster cluster)
    {
        List<Task<bool>> stagings = [];
        foreach (var node in cluster.Nodes.Skip(1))
        {
            stagings.Add(node.StageAsync(s_image));
            await cluster.WaitAsync(seconds: 0.1);
        }

        return stagings;
    }

    /// <summary>Checks that all stagings succeed, and returns the seconds until the last one ends.</summary>
    private static async Task<double> MeasureAsync(VirtualCluster cluster, IEnumerable<Task<bool>> stagings)
    {
        var start = cluster.Clock.GetTimestamp();
        (await Task.WhenAll(stagings)).ShouldAllBe(isStored => isStored);
        var seconds = cluster.Clock.GetElapsedTime(start).TotalSeconds;
        TestContext.Current.SendDiagnosticMessage($"{TestContext.Current.Test!.TestDisplayName}: {seconds:0.00} s");
        return seconds;
    }
}
