namespace Peili.Fetching.Tests;

/// <summary>Healthy nodes with equal links pull a new image at once. Unless a test says so, the registry is faster.</summary>
public sealed class EqualLinksTests
{
    private const double Mbit = 1e6 / 8;

    private static readonly TestImage s_image = TestImage.Of([10_000_000, 5_000_000, 3_000_000, 1_500_000, 500_000]);

    public static MatrixTheoryData<int, int, int> Rollouts => new([2, 8], [5, 20, 40, 100], [1, 2, 3]);

    /// <summary>A node tests its own link with a third one.</summary>
    public static MatrixTheoryData<int, int, int> TestableRollouts => new([3, 8], [5, 10, 20], [1, 2]);

    /// <summary>The third number is the registry's rate, in percent of a node's link.</summary>
    public static MatrixTheoryData<int, int, int, int> RolloutsOverAnUplink => new([8, 12], [40, 60], [10, 50], [1, 2]);

    [Theory]
    [MemberData(nameof(Rollouts))]
    public Task Nodes_share_one_download_and_blame_nobody(int nodes, int megabits, int seed) =>
        new VirtualCluster { NodeCount = nodes, LayerOrder = new Random(seed) }.RunAsync(async cluster =>
        {
            SetLinks(cluster, megabits);

            await CheckRolloutAsync(cluster, cluster.Nodes);
        });

    [Theory]
    [MemberData(nameof(RolloutsOverAnUplink))]
    public Task So_do_nodes_whose_registry_is_slower_than_their_links(int nodes, int megabits, int percent, int seed) =>
        new VirtualCluster { NodeCount = nodes, LayerOrder = new Random(seed) }.RunAsync(async cluster =>
        {
            SetLinks(cluster, megabits);
            cluster.Registry.Uplink.Rate = megabits * Mbit * percent / 100;

            var rollout = await RollOutAsync(cluster, cluster.Nodes);

            CheckNobodyIsBlamed(cluster);
            rollout.Downloads.ShouldBeLessThan(1.05, $"{rollout}");
            rollout.Received.ShouldBeLessThan(1.2, $"links with room carry the tests of origins too: {rollout}");
            rollout.Seconds.ShouldBeLessThan(rollout.TargetSeconds, $"{rollout}");
        });

    [Theory]
    [MemberData(nameof(TestableRollouts))]
    public Task So_do_nodes_that_have_measured_the_registry_over_faster_links(int nodes, int megabits, int seed) =>
        new VirtualCluster { NodeCount = nodes, LayerOrder = new Random(seed) }.RunAsync(async cluster =>
        {
            await MeasureRegistryOverFastLinksAsync(cluster);
            SetLinks(cluster, megabits);

            await CheckRolloutAsync(cluster, cluster.Nodes, ToleranceAt(megabits));
        });

    [Theory]
    [InlineData(5, 1.6)]
    [InlineData(10, 1.6)]
    [InlineData(20, 1.05)]
    public Task Two_such_nodes_cannot_test_their_links_but_lose_no_time(int megabits, double maxDownloads) =>
        new VirtualCluster { NodeCount = 2, LayerOrder = new Random(1) }.RunAsync(async cluster =>
        {
            await MeasureRegistryOverFastLinksAsync(cluster);
            SetLinks(cluster, megabits);

            var rollout = await RollOutAsync(cluster, cluster.Nodes);

            cluster.Nodes.SelectMany(node => node.Agent!.Get<SlowParents>().ListConfirmed()).ShouldBeEmpty();
            rollout.Downloads.ShouldBeLessThan(maxDownloads, $"{rollout}");
            rollout.Seconds.ShouldBeLessThan(rollout.TargetSeconds, $"{rollout}");
        });

    [Theory]
    [MemberData(nameof(Rollouts))]
    public Task So_do_nodes_whose_canary_has_pulled_minutes_before(int nodes, int megabits, int seed) =>
        new VirtualCluster { NodeCount = nodes + 1, LayerOrder = new Random(seed) }.RunAsync(async cluster =>
        {
            SetLinks(cluster, megabits);
            await cluster.Nodes[0].PullAsync(s_image);
            await cluster.WaitAsync(seconds: 120);

            await CheckRolloutAsync(cluster, [.. cluster.Nodes.Skip(1)], ToleranceAt(megabits));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task Connection_that_starves_is_opened_again_without_blame(int layers) => new VirtualCluster().RunAsync(async cluster =>
    {
        SetLinks(cluster, megabits: 20);
        var image = TestImage.Of(layers, 10_000_000);
        var layer = image.Layers[0];
        var pulls = new List<Task>();
        foreach (var node in cluster.Nodes)
        {
            pulls.Add(node.PullAsync(image));
            await cluster.WaitAsync(seconds: 0.3);
        }

        await cluster.Nodes[^1].WaitForHalfAsync(layer);
        cluster.Nodes[^1].IsStarved = request => request.Method == HttpMethod.Get && request.Headers.Range is null
            && request.RequestUri!.AbsolutePath.EndsWith(layer.Digest.Hex, StringComparison.Ordinal);

        await Task.WhenAll(pulls);
        CheckNobodyIsBlamed(cluster);
        ((double)cluster.Registry.Uplink.Bytes / image.Size).ShouldBeLessThan(1.01);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public Task Children_that_are_ahead_of_their_parents_files_survive_the_death_of_a_node(int place) =>
        new VirtualCluster { NodeCount = 6 }.RunAsync(async cluster =>
        {
            SetLinks(cluster, megabits: 40);
            var image = TestImage.Of(1, 20_000_000);
            var layer = image.Layers[0];
            var pulls = new List<Task<string?>>();
            foreach (var node in cluster.Nodes)
            {
                pulls.Add(node.TryPullAsync(image));
                await cluster.WaitAsync(seconds: 0.02);
            }

            await cluster.Nodes[^1].WaitForHalfAsync(layer);
            var parentsFile = cluster.Nodes[^2].Containerd.FindIngest(layer.Digest)!;
            cluster.Nodes[^1].Containerd.ReceivedOf(layer).ShouldBeGreaterThan(parentsFile.Length);
            cluster.Nodes[place].KillAgent();
            cluster.Nodes[place].Containerd.Restart();
            pulls.RemoveAt(place);

            (await Task.WhenAll(pulls)).ShouldAllBe(error => error == null);
            ((double)cluster.Registry.Uplink.Bytes / image.Size).ShouldBeLessThan(1.15);
        });

    /// <summary>At 5 Mbit/s, a node that waits for two of its three layers can miss the target by a tenth.</summary>
    private static double ToleranceAt(int megabits) => megabits == 5 ? 1.12 : 1;

    private static async Task MeasureRegistryOverFastLinksAsync(VirtualCluster cluster)
    {
        SetLinks(cluster, megabits: 200);
        foreach (var (index, node) in cluster.Nodes.Index())
        {
            await node.PullAsync(TestImage.Of(1, 30_000_000, number: index + 1));
        }

        await cluster.WaitAsync(seconds: 30);
    }

    private static async Task CheckRolloutAsync(VirtualCluster cluster, IReadOnlyList<VirtualNode> nodes, double tolerance = 1)
    {
        var rollout = await RollOutAsync(cluster, nodes);

        CheckNobodyIsBlamed(cluster);
        rollout.Downloads.ShouldBeLessThan(1.05, $"{rollout}");
        rollout.Received.ShouldBeLessThan(1.05, $"{rollout}");
        rollout.MaxSent.ShouldBeLessThan(tolerance * 1.15, $"{rollout}");
        rollout.Seconds.ShouldBeLessThan(tolerance * rollout.TargetSeconds, $"{rollout}");
    }

    private static void CheckNobodyIsBlamed(VirtualCluster cluster) =>
        cluster.Remarks.ShouldNotContain(remark => remark.Contains("slow", StringComparison.OrdinalIgnoreCase));

    /// <summary>Pulls the image on all nodes at once.</summary>
    private static async Task<Rollout> RollOutAsync(VirtualCluster cluster, IReadOnlyList<VirtualNode> nodes)
    {
        cluster.Registry.Uplink.Bytes = 0;
        foreach (var node in nodes)
        {
            node.Receiving.Bytes = 0;
        }

        var pulls = await Task.WhenAll(nodes.Select(node => node.PullAsync(s_image)));

        var linkSeconds = s_image.Size / Math.Min(nodes[0].Receiving.Rate, cluster.Registry.Uplink.Rate);
        var rollout = new Rollout(
            Seconds: pulls.Max(pull => pull.Seconds),
            TargetSeconds: (1.25 * linkSeconds) + 2,
            Downloads: (double)cluster.Registry.Uplink.Bytes / s_image.Size,
            Received: nodes.Average(node => node.Receiving.Bytes) / s_image.Size,
            MaxSent: (double)cluster.Nodes.Max(node => node.Sending.Bytes) / s_image.Size);
        TestContext.Current.SendDiagnosticMessage($"{nodes.Count} nodes, {nodes[0].Receiving.Rate / Mbit} Mbit/s: {rollout}");
        return rollout;
    }

    private static void SetLinks(VirtualCluster cluster, int megabits)
    {
        cluster.Registry.Uplink.Rate = 10_000 * Mbit;
        foreach (var node in cluster.Nodes)
        {
            node.Receiving.Rate = megabits * Mbit;
            node.Sending.Rate = megabits * Mbit;
        }
    }

    /// <summary>The result of a rollout. Bytes are counted in copies of the image.</summary>
    private sealed record Rollout(double Seconds, double TargetSeconds, double Downloads, double Received, double MaxSent)
    {
        public override string ToString() => $"{Seconds:0.0} s (target {TargetSeconds:0.0}), {Downloads:0.00} downloads, "
            + $"{Received:0.00} copies received, up to {MaxSent:0.00} sent";
    }
}
