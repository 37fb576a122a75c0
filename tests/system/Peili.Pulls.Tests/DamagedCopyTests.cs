using System.Net;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests;

/// <summary>A large layer comes from two nodes at once, and the disk of one has damaged it.</summary>
public sealed class DamagedCopyTests(Cluster2_1 nodes) : ClusterTest(nodes), IClassFixture<Cluster2_1>
{
    [Fact]
    public async Task The_damaged_node_is_named_after_one_pull_and_serves_its_copy_to_nobody_until_it_is_replaced()
    {
        await PrepareAsync();
        var image = await OneLayerAsync(80_000_000);
        var (damaged, good, puller) = (Nodes.First, Nodes.Second, Nodes.Third);
        await PullAndAnnounceAsync(damaged, image);
        await PullAndAnnounceAsync(good, image);
        await damaged.Machine.LimitSendingAsync(160_000_000, Cancelled);
        await good.Machine.LimitSendingAsync(160_000_000, Cancelled);
        damaged.Containerd.Content.CorruptThroughout(image.Image.Layers[0]);
        await Nodes.Cluster.Upstream.StopAsync();

        // This provokes the fault: a pull that happens to take every byte from the good holder shows nothing.
        await EventuallyAsync(async () =>
        {
            await puller.Containerd.RemoveImageAsync(image.ByDigest, Cancelled);
            var pull = await puller.Containerd.PullAsync(image.ByDigest, Patience, Cancelled);
            pull.Error?.ShouldContain("digest sha256");
            return !pull.Succeeded;
        });

        await EventuallyAsync(async () => Blames(puller, damaged) && !await ServesAsync(damaged, image));
        (await StatusAsync(damaged)).ShouldContain($"{image.Image.Layers[0].Digest}: this blob of");
        Blames(puller, good).ShouldBeFalse(puller.Agent.Log);
        (await ServesAsync(good, image)).ShouldBeTrue();
        var sent = await MirroredCluster.ReadTotalAsync(good, "uploadedBytes", Cancelled);
        await PullAsync(puller, image.ByDigest);
        if (puller.Agent.Log.Contains("arrived corrupt", StringComparison.Ordinal))
        {
            // Both had sent a part, as they do unless the machine is too busy to gain by it. What was good is not fetched again.
            (await MirroredCluster.ReadTotalAsync(good, "uploadedBytes", Cancelled) - sent).ShouldBeLessThan(image.Image.Layers[0].Size);
        }

        await ShouldHoldAsync(puller, image.Image);
        (await MirroredCluster.ReadTotalAsync(puller, "wrongDigests", Cancelled)).ShouldBe(1);

        await damaged.Containerd.RemoveImageAsync(image.ByTag, Cancelled);
        await PullAsync(damaged, image.ByDigest);
        await EventuallyAsync(() => ServesAsync(damaged, image));
        await EventuallyAsync(async () => !(await StatusAsync(damaged)).Contains("is damaged", StringComparison.Ordinal));
    }

    private static async Task<string> StatusAsync(ClusterNode node) => (await AgentCommand.RunAsync(node, ["status"], Cancelled)).Output;

    private static bool Blames(ClusterNode node, ClusterNode other) =>
        node.Agent.Log.Contains($"Peer {other.Name} ({other.Agent.AdvertisedEndpoint}) sent bytes that are not", StringComparison.Ordinal);

    /// <summary>Whether an agent takes a byte of the layer from its own disk, and not from another node.</summary>
    private static async Task<bool> ServesAsync(ClusterNode node, PushedImage image)
    {
        var before = await MirroredCluster.ReadTotalAsync(node, "localBytes", Cancelled);
        using var client = node.Machine.CreateHttpClient();
        client.DefaultRequestHeaders.Add("Range", "bytes=0-999999");
        client.DefaultRequestHeaders.Add("X-Peili-Node", (await File.ReadAllTextAsync(Path.Combine(node.Agent.StatePath, "registry.secret"), Cancelled)).Trim());
        using var answer = await client.GetAsync(new Uri($"http://{AgentProcess.RegistryEndpoint}/v2/{image.Repository}/blobs/{image.Image.Layers[0].Digest}?ns={image.Registry}"), Cancelled);
        return answer.StatusCode == HttpStatusCode.PartialContent && await MirroredCluster.ReadTotalAsync(node, "localBytes", Cancelled) > before;
    }
}
