namespace Peili.Fetching.Tests;

/// <summary>The fetches of staging and filling, which write into the content store.</summary>
public sealed class BackgroundFetchTests
{
    /// <summary>200 Mbit/s.</summary>
    private const double LinkRate = 25e6;

    private static readonly TestImage s_image = TestImage.Of(1, 20_000_000);
    private static readonly TestImage s_large = TestImage.Of(1, 120_000_000);

    [Fact]
    public async Task Three_holders_are_at_least_two_and_a_half_times_as_fast_as_one()
    {
        var image = TestImage.Of(1, 400_000_000);

        var one = await MeasureAsync(image, holders: 1);
        var three = await MeasureAsync(image, holders: 3);

        TestContext.Current.SendDiagnosticMessage($"400 MB from one holder: {one:0.00} s, from three: {three:0.00} s");
        (one / three).ShouldBeGreaterThan(2.5);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0.4)]
    public async Task A_hung_holder_costs_at_most_three_seconds(double hangsAfterSeconds)
    {
        var control = await MeasureAsync(s_image, holders: 2);

        var seconds = new List<double>();
        foreach (var hung in new[] { 1, 2 })
        {
            seconds.Add(await MeasureAsync(s_image, holders: 2, cluster =>
                cluster.Clock.Schedule(TimeSpan.FromSeconds(hangsAfterSeconds), () => cluster.Nodes[hung].IsAgentHung = true)));
        }

        TestContext.Current.SendDiagnosticMessage($"a hang after {hangsAfterSeconds} s costs {seconds.Max() - control:0.00} s");
        seconds.Max().ShouldBeInRange(control + 0.01, control + 3);
    }

    [Fact]
    public Task A_fetch_of_three_hours_survives_restarts_of_its_only_holder() =>
        new VirtualCluster { NodeCount = 2, Limit = TimeSpan.FromHours(4) }.RunAsync(async cluster =>
        {
            var holder = cluster.Nodes[1];
            await holder.HoldAsync(s_large);
            holder.Sending.Rate = 11e3;
            var start = cluster.Clock.GetTimestamp();
            var storing = cluster.Nodes[0].StageAsync(s_large);

            await cluster.WaitAsync(seconds: 3600);
            holder.KillAgent();
            await cluster.WaitAsync(seconds: 40);
            holder.StartAgent();

            (await storing).ShouldBeTrue();
            cluster.Clock.GetElapsedTime(start).ShouldBeGreaterThan(TimeSpan.FromHours(3));
            holder.Sending.Bytes.ShouldBeLessThan(s_large.Size + 1_000_000);
        });

    [Fact]
    public Task A_fetch_ends_soon_if_its_only_holder_is_gone() => new VirtualCluster().RunAsync(async cluster =>
    {
        await cluster.Nodes[1].HoldAsync(s_image);
        var start = cluster.Clock.GetTimestamp();
        cluster.Clock.Schedule(TimeSpan.FromMilliseconds(50), cluster.Nodes[1].KillAgent);

        (await cluster.Nodes[0].StageAsync(s_image)).ShouldBeFalse();

        cluster.Clock.GetElapsedTime(start).ShouldBeLessThan(TimeSpan.FromSeconds(15));
    });

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(1, true)]
    public Task A_damaged_copy_is_replaced(int damaged, bool isLarge) => new VirtualCluster().RunAsync(async cluster =>
    {
        var image = isLarge ? s_large : s_image;
        await HoldAsync(cluster, image, holders: 2);
        cluster.Nodes[damaged].Store.Corrupt(image.Layers[0], stretch: 100_000);

        (await cluster.Nodes[0].StageAsync(image)).ShouldBeTrue();
    });

    [Fact]
    public Task A_blob_that_the_zone_holds_does_not_cross_into_it() =>
        new VirtualCluster { NodeCount = 4, Zones = 2 }.RunAsync(async cluster =>
        {
            await HoldAsync(cluster, s_large, holders: 3);

            (await cluster.Nodes[0].StageAsync(s_large)).ShouldBeTrue();

            cluster.BetweenZones.Bytes.ShouldBe(0);
        });

    [Fact]
    public Task Its_bytes_are_in_a_record_of_their_own_and_a_miss_leaves_none() => new VirtualCluster().RunAsync(async cluster =>
    {
        var pulls = cluster.Nodes[0].Agent!.Get<PullTable>();
        (await cluster.Nodes[0].StageAsync(s_image)).ShouldBeFalse();
        pulls.List().ShouldBeEmpty();
        await cluster.Nodes[1].HoldAsync(s_image);

        await cluster.Nodes[0].StageAsync(s_image);
        await cluster.Nodes[0].PullAsync(s_image);

        pulls.List().Select(pull => pull.PeerBytes).ShouldBe([s_image.Manifest.Length + s_image.Config.Length, s_image.Layers[0].Length]);
    });

    [Fact]
    public Task A_cancelled_fetch_ends_at_once_and_blames_nobody() => new VirtualCluster().RunAsync(async cluster =>
    {
        await HoldAsync(cluster, s_image, holders: 1);
        using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(300), cluster.Clock);
        cluster.Clock.Schedule(TimeSpan.FromMilliseconds(200), () => cluster.Nodes[1].IsAgentHung = true);
        var start = cluster.Clock.GetTimestamp();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.Nodes[0].StageAsync(s_image, cancellation));

        cluster.Clock.GetElapsedTime(start).ShouldBe(TimeSpan.FromMilliseconds(300));
        cluster.Nodes[0].Agent!.Overlay.Node.GetAvoided().ShouldBeEmpty();
    });

    private static async Task<double> MeasureAsync(TestImage image, int holders, Action<VirtualCluster>? prepare = null)
    {
        var seconds = 0.0;
        await new VirtualCluster { NodeCount = 4 }.RunAsync(async cluster =>
        {
            await HoldAsync(cluster, image, holders);
            prepare?.Invoke(cluster);
            var start = cluster.Clock.GetTimestamp();
            (await cluster.Nodes[0].StageAsync(image)).ShouldBeTrue();
            seconds = cluster.Clock.GetElapsedTime(start).TotalSeconds;
        });
        return seconds;
    }

    private static async Task HoldAsync(VirtualCluster cluster, TestImage image, int holders)
    {
        foreach (var holder in cluster.Nodes.Skip(1).Take(holders))
        {
            await holder.HoldAsync(image);
            holder.Sending.Rate = LinkRate;
        }
    }
}
