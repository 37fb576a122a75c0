namespace Peili.Fetching.Tests;

/// <summary>Rollouts in which downloads from the registry fail: on all nodes, or only on the first ones.</summary>
public sealed class FailingOriginTests
{
    private const int Cut = 7_000_000;

    private static readonly TestImage s_image = TestImage.Of(1, 20_000_000);

    public static TheoryData<string> Releases => ["1.7", "2.1"];

    private static Blob Layer => s_image.Layers[0];

    [Theory]
    [InlineData("1.7", 5, 2.5)]
    [InlineData("2.1", 5, 2.5)]
    [InlineData("2.1", 20, 3.5)]
    public async Task Download_that_always_breaks_off_fails_on_all_nodes_within_a_few_turns(string release, int nodes, double turns)
    {
        var alone = await MeasureAsync(CreateCluster(release, nodes: 1, hasAgents: false));

        var together = await MeasureAsync(CreateCluster(release, nodes));

        together.ShouldBeLessThan(turns * alone);

        static Task<double> MeasureAsync(VirtualCluster cluster)
        {
            cluster.Registry.CutsAt = _ => Cut;
            return MeasureFailureAsync(cluster);
        }
    }

    [Theory]
    [InlineData("1.7", false)]
    [InlineData("2.1", false)]
    [InlineData("2.1", true)]
    public async Task Refused_blob_fails_on_all_nodes_within_a_few_turns(string release, bool isSmall)
    {
        const double secondsPerRequest = 1;
        var cluster = CreateCluster(release, nodes: 20);
        cluster.Registry.Uplink.RoundTrip = TimeSpan.FromSeconds(secondsPerRequest);
        cluster.Registry.Withholds = (_, blob) => blob == (isSmall ? s_image.Config : Layer);

        var seconds = await MeasureFailureAsync(cluster);

        seconds.ShouldBeLessThan(10 * secondsPerRequest);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public Task Rollout_costs_one_download_again_once_the_registry_works(string release) =>
        CreateCluster(release, nodes: 5).RunAsync(async cluster =>
        {
            cluster.Registry.CutsAt = _ => Cut;
            await Task.WhenAll(cluster.Nodes.Select(node => node.TryPullAsync(s_image)));
            await cluster.WaitAsync(seconds: 10);
            cluster.Registry.CutsAt = _ => int.MaxValue;
            var before = cluster.Registry.Uplink.Bytes;

            await Task.WhenAll(cluster.Nodes.Select(node => node.PullAsync(s_image)));

            (cluster.Registry.Uplink.Bytes - before).ShouldBeLessThan(Layer.Length);
        });

    [Theory]
    [MemberData(nameof(Releases))]
    public Task One_failing_origin_costs_no_second_download(string release) => CreateCluster(release, nodes: 6).RunAsync(async cluster =>
    {
        cluster.Registry.CutsAt = node => node == cluster.Nodes[0] ? Cut : int.MaxValue;
        var failing = cluster.Nodes[0].TryPullAsync(s_image);
        await cluster.WaitAsync(seconds: 0.5);

        await Task.WhenAll(cluster.Nodes.Skip(1).Select(node => node.PullAsync(s_image)));

        (await failing).ShouldBeNull("it continues from its successor");
        cluster.Remarks.ShouldContain(remark => remark.Contains($"keeps breaking off at byte {Cut}"));
        cluster.Registry.Uplink.Bytes.ShouldBeLessThan(s_image.Size * 11 / 10);
    });

    /// <summary>containerd gives up after a few responses without a byte, and the registry has sent those.</summary>
    [Fact]
    public Task Failing_origin_does_not_yield_while_it_waits_for_its_successor() => CreateCluster("2.1", nodes: 2).RunAsync(async cluster =>
    {
        cluster.Registry.CutsAt = node => node == cluster.Nodes[0] ? Cut : int.MaxValue;
        cluster.Nodes[1].FromRegistry.Rate = 1e6;
        var failing = cluster.Nodes[0].PullAsync(s_image);
        await cluster.WaitAsync(seconds: 0.5);
        var session = cluster.Nodes[0].Agent!.Get<BlobSessions>().Find(Layer.Digest).ShouldNotBeNull();

        await Task.WhenAll(failing, cluster.Nodes[1].PullAsync(s_image));

        session.Role.Yields.ShouldBe(0);
    });

    /// <summary>containerd 2.1 opens the ingests of all layers at once. Those that wait for a download slot end without a byte.</summary>
    [Theory]
    [MemberData(nameof(Releases))]
    public Task Cancelled_origins_cost_no_second_download(string release) => CreateCluster(release, nodes: 6).RunAsync(async cluster =>
    {
        const int cancelled = 3;
        var image = TestImage.Of(5, 15_000_000);
        List<Task> pulls = [];
        foreach (var (index, node) in cluster.Nodes.Index())
        {
            var cancelAfter = TimeSpan.FromSeconds(2 * (index + 1));
            pulls.Add(index < cancelled ? node.TryPullAsync(image, cancelAfter) : node.PullAsync(image));
            await cluster.WaitAsync(seconds: 0.2);
        }

        await Task.WhenAll(pulls);

        // Each cancellation loses the bytes that containerd had not written yet.
        cluster.Nodes.Sum(node => node.Containerd.UpstreamBytes).ShouldBeLessThan(image.Size * 3 / 2);
    });

    private static VirtualCluster CreateCluster(string release, int nodes, bool hasAgents = true)
    {
        var cluster = new VirtualCluster { NodeCount = nodes, HasAgents = hasAgents, Release = VirtualCluster.ParseRelease(release) };
        cluster.Registry.Uplink.Rate = 1e9;
        cluster.Registry.RatePerNode = 6e6;
        return cluster;
    }

    /// <summary>Lets all nodes pull at once, and returns the seconds until the last pull has failed.</summary>
    private static async Task<double> MeasureFailureAsync(VirtualCluster cluster)
    {
        var seconds = 0.0;
        await cluster.RunAsync(async _ =>
        {
            var start = cluster.Clock.GetTimestamp();
            var errors = await Task.WhenAll(cluster.Nodes.Select(node => node.TryPullAsync(s_image)));
            seconds = cluster.Clock.GetElapsedTime(start).TotalSeconds;
            errors.ShouldAllBe(error => error != null);
        });
        return seconds;
    }
}
