namespace Peili.Fetching.Tests;

/// <summary>Twelve nodes are so short of CPU that each agent responds later than the usual timeout.</summary>
public sealed class BusyNodeTests
{
    private static readonly TestImage s_image = TestImage.Of(3, 2_000_000);

    [Fact]
    public async Task They_share_one_download_if_they_know_that_they_are_busy()
    {
        (await CountDownloadsAsync(slowdown: 1)).ShouldBeGreaterThan(3, "the control, with the usual timeouts");

        (await CountDownloadsAsync(slowdown: 8)).ShouldBeLessThan(1.5);
    }

    [Fact]
    public Task A_hung_holder_is_still_left_before_containerd_gives_up() => new VirtualCluster().RunAsync(async cluster =>
    {
        await cluster.Nodes[0].HoldAsync(s_image);
        cluster.Nodes[0].IsAgentHung = true;
        cluster.Nodes[1].Slowdown = 8;

        var pull = await cluster.Nodes[1].PullAsync(s_image);

        pull.Seconds.ShouldBeLessThan(20);
    });

    private static async Task<double> CountDownloadsAsync(double slowdown)
    {
        var downloads = 0.0;
        await new VirtualCluster { NodeCount = 12 }.RunAsync(async cluster =>
        {
            foreach (var node in cluster.Nodes)
            {
                node.Lateness = TimeSpan.FromSeconds(1.2);
                node.Slowdown = slowdown;
            }

            await Task.WhenAll(cluster.Nodes.Select(node => node.PullAsync(s_image)));
            downloads = (double)cluster.Registry.Uplink.Bytes / s_image.Size;
        });
        return downloads;
    }
}
