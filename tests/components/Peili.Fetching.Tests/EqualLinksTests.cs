namespace Peili.Fetching.Tests;

/// <summary>Healthy nodes with equal links pull a new image at once, from a registry that is faster than all of them.</summary>
public sealed class EqualLinksTests
{
    private const double Mbit = 1e6 / 8;

    private static readonly TestImage s_image = TestImage.Of([10_000_000, 5_000_000, 3_000_000, 1_500_000, 500_000]);

    public static MatrixTheoryData<int, int, int> Rollouts => new([2, 8], [5, 20, 40, 100], [1, 2, 3]);

    /// <summary>A node tests its own link with a third one.</summary>
    public static MatrixTheoryData<int, int, int> TestableRollouts => new([3, 8], [5, 10, 20], [1, 2]);

    [Theory]
    [MemberData(nameof(Rollouts))]
    public Task Nodes_share_one_download_and_blame_nobody(int nodes, int megabits, int seed) =>
        new VirtualCluster { NodeCount = nodes, LayerOrder = new Random(seed) }.RunAsync(async cluster =>
        {
            SetLinks(cluster, megabits);

            await CheckRolloutAsync(cluster, cluster.Nodes, megabits);
        });

    [Theory]
    [MemberData(nameof(TestableRollouts))]
    public Task So_do_nodes_that_have_measured_the_registry_over_faster_links(int nodes, int megabits, int seed) =>
        new VirtualCluster { NodeCount = nodes, LayerOrder = new Random(seed) }.RunAsync(async cluster =>
        {
            SetLinks(cluster, megabits: 200);
            foreach (var (index, node) in cluster.Nodes.Index())
            {
                await node.PullAsync(TestImage.Of(1, 30_000_000, number: index + 1));
            }

            await cluster.WaitAsync(seconds: 30);
            SetLinks(cluster, megabits);

            await CheckRolloutAsync(cluster, cluster.Nodes, megabits, ToleranceAt(megabits));
        });

    [Theory]
    [MemberData(nameof(Rollouts))]
    public Task So_do_nodes_whose_canary_has_pulled_minutes_before(int nodes, int megabits, int seed) =>
        new VirtualCluster { NodeCount = nodes + 1, LayerOrder = new Random(seed) }.RunAsync(async cluster =>
        {
            SetLinks(cluster, megabits);
            await cluster.Nodes[0].PullAsync(s_image);
            await cluster.WaitAsync(seconds: 120);

            await CheckRolloutAsync(cluster, [.. cluster.Nodes.Skip(1)], megabits, ToleranceAt(megabits));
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
        cluster.Remarks.ShouldNotContain(remark => remark.Contains("slow", StringComparison.OrdinalIgnoreCase));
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

    private static async Task CheckRolloutAsync(
        VirtualCluster cluster, IReadOnlyList<VirtualNode> nodes, int megabits, double tolerance = 1)
    {
        cluster.Registry.Uplink.Bytes = 0;
        foreach (var node in nodes)
        {
            node.Receiving.Bytes = 0;
        }

        var pulls = await Task.WhenAll(nodes.Select(node => node.PullAsync(s_image)));

        var seconds = pulls.Max(pull => pull.Seconds);
        var linkSeconds = s_image.Size / (megabits * Mbit);
        var downloads = (double)cluster.Registry.Uplink.Bytes / s_image.Size;
        var received = nodes.Average(node => node.Receiving.Bytes) / s_image.Size;
        var sent = (double)cluster.Nodes.Max(node => node.Sending.Bytes) / s_image.Size;
        var summary = $"{nodes.Count} nodes, {megabits} Mbit/s: {seconds:0.0} s ({linkSeconds:0.0}), {downloads:0.00} downloads, "
            + $"{received:0.00} copies received, up to {sent:0.00} sent";
        TestContext.Current.SendDiagnosticMessage(summary);
        cluster.Remarks.ShouldNotContain(remark => remark.Contains("slow", StringComparison.OrdinalIgnoreCase));
        downloads.ShouldBeLessThan(1.05, summary);
        received.ShouldBeLessThan(1.05, summary);
        sent.ShouldBeLessThan(tolerance * 1.15, summary);
        seconds.ShouldBeLessThan(tolerance * ((1.25 * linkSeconds) + 2), summary);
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
}
