using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.Fetching.Tests;

/// <summary>Wrong bytes that nodes pass on before any of them can verify the layer.</summary>
public sealed class CorruptRolloutTests
{
    private const string Blame = "sent bytes that are not";

    private static readonly TestImage s_image = TestImage.Of(1, 6_000_000);

    private static Blob Layer => s_image.Layers[0];

    [Theory]
    [InlineData("1.7")]
    [InlineData("2.1")]
    public Task Corrupt_download_is_named_and_no_node_is_blamed(string release) =>
        CreateCluster(nodes: 5, release).RunAsync(async cluster =>
        {
            cluster.Registry.CorruptResponses = 1;

            var pulls = await PullBehindFirstAsync(cluster, cluster.Nodes);

            cluster.Remarks.ShouldNotContain(remark => remark.Contains(Blame));
            cluster.Remarks.Count(remark => remark.Contains("download from the registry on node0")).ShouldBe(5);
            pulls.ShouldAllBe(pull => pull.Errors.Count == 1);
            cluster.Registry.Uplink.Bytes.ShouldBe(s_image.Size + Layer.Length);
        });

    [Fact]
    public Task After_two_corrupt_downloads_the_followers_download_the_layer_themselves() =>
        CreateCluster(nodes: 3).RunAsync(async cluster =>
        {
            cluster.Registry.CorruptResponses = 2;

            await PullBehindFirstAsync(cluster, cluster.Nodes);

            cluster.Remarks.ShouldNotContain(remark => remark.Contains(Blame));
            cluster.Nodes.Skip(1).ShouldAllBe(node => node.Containerd.UpstreamBytes >= Layer.Length);
        });

    [Fact]
    public Task Damaged_holder_is_blamed_and_the_nodes_that_pass_its_bytes_on_are_not() =>
        CreateCluster(nodes: 5).RunAsync(async cluster =>
        {
            var holder = cluster.Nodes[4];
            await holder.HoldAsync(s_image);
            holder.Store.Corrupt(Layer, stretch: Layer.Length);
            holder.Sending.Rate = 20e6;

            var pulls = await PullBehindFirstAsync(cluster, [.. cluster.Nodes.Take(4)]);

            var blames = cluster.Remarks.FindAll(remark => remark.Contains(Blame, StringComparison.Ordinal));
            blames.ShouldAllBe(remark => remark.StartsWith("Peer node4 "));
            blames.Count.ShouldBe(4);
            cluster.Remarks.ShouldNotContain(remark => remark.Contains("download from the registry"));
            pulls.ShouldAllBe(pull => pull.Errors.Count == 1);
        });

    [Fact]
    public Task Holder_is_not_blamed_for_the_rest_that_came_from_the_registry() =>
        CreateCluster(nodes: 3).RunAsync(async cluster =>
        {
            var (puller, holder) = (cluster.Nodes[0], cluster.Nodes[1]);
            await holder.HoldAsync(s_image);
            holder.Sending.Rate = 20e6;
            cluster.Registry.CorruptResponses = 1;
            var pull = puller.PullWithRetriesAsync(s_image);
            await puller.WaitForHalfAsync(Layer);

            holder.KillAgent();

            (await pull).Errors.Count.ShouldBe(1);
            puller.Agent!.Get<PeerHealth>().SentWrong(new Peer(holder.Name, holder.Address), Layer.Digest).ShouldBeFalse();
        });

    private static VirtualCluster CreateCluster(int nodes, string release = "2.1") =>
        new() { NodeCount = nodes, MayCorruptDownloads = true, Release = VirtualCluster.ParseRelease(release) };

    /// <summary>The first node begins a moment earlier, so that the others stream from it.</summary>
    private static async Task<PullResult[]> PullBehindFirstAsync(VirtualCluster cluster, IReadOnlyList<VirtualNode> nodes)
    {
        var first = nodes[0].PullWithRetriesAsync(s_image);
        await cluster.WaitUntilAsync(() => nodes[0].Containerd.ReceivedOf(Layer) > 0);
        return await Task.WhenAll([first, .. nodes.Skip(1).Select(node => node.PullWithRetriesAsync(s_image))]);
    }
}
