using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;

namespace Peili.Pulls.Tests.Layers;

/// <summary>The default budget, with the content store of the first node on a file system of 100 MB.</summary>
public sealed class DiskBudgetTests(DiskBudgetTests.SmallDisk nodes) : ClusterTest(nodes), IClassFixture<DiskBudgetTests.SmallDisk>
{
    private const long Megabyte = 1_000_000;

    private ClusterNode Node => Nodes.First;

    [Fact]
    public async Task Layers_stay_within_a_tenth_and_are_released_on_a_full_disk_the_least_recently_served_first()
    {
        await PrepareAsync();
        await Node.Agent.StopAsync(Cancelled);
        await Node.Containerd.StopAsync(Signal.Kill, Cancelled);
        await ShellAsync($"mkdir -p $0 && mount -t tmpfs -o size={100 * Megabyte} tmpfs $0");
        await Node.Containerd.StartAsync(Cancelled);
        await PrepareAsync();
        var (a, b, c, d) = (await PullLayerAsync(3), await PullLayerAsync(3), await PullLayerAsync(3), await OneLayerAsync(3 * Megabyte));

        // The agent may record pulls in another order than they ended, so both images that are to stay are served.
        foreach (var served in new[] { c, a })
        {
            await Nodes.Cluster.WaitAnnouncedAsync(Node, served.Image, Cancelled);
            await PullAsync(Nodes.Second, served.ByTag);
        }

        await PullAsync(Node, d.ByTag);
        await KeepsOnlyAsync(a, c, d);

        // An image that can never fit displaces nothing, although each of its layers would fit.
        LayerRecipe[] layers = [.. Enumerable.Repeat(new LayerRecipe(4 * Megabyte), 3)];
        var recipe = new ImageRecipe { Seed = MirroredCluster.NextSeed(), Layers = layers };
        var large = await Nodes.PublishAsync(recipe, Cancelled);
        await PullAsync(Node, large.ByTag);
        await KeepsOnlyAsync(a, c, d);

        // Layers count as in use for a while after their pull. Without unused images to delete, they stay up to 84.5 %.
        await Node.Containerd.RemoveImageAsync(b.ByTag, Cancelled);
        await Node.Containerd.RemoveImageAsync(large.ByTag, Cancelled);
        await ShellAsync($"head -c {79 * Megabyte} /dev/zero > $0/logs");
        await KeepsOnlyAsync(d);

        // Above 88 % no layer stays.
        await ShellAsync($"head -c {10 * Megabyte} /dev/zero >> $0/logs");
        await KeepsOnlyAsync();
        await PullLayerAsync(3);
        await KeepsOnlyAsync();
        (await Node.Containerd.ReadImageStatusAsync(a.ByTag, Cancelled)).ShouldNotBeNull();
    }

    private async Task<PushedImage> PullLayerAsync(int megabytes)
    {
        var image = await OneLayerAsync(megabytes * Megabyte);
        await PullAsync(Node, image.ByTag);
        return image;
    }

    /// <summary>Waits until the disk, the status and the metric agree on these layers.</summary>
    private async Task KeepsOnlyAsync(params PushedImage[] images)
    {
        var layers = images.Select(image => image.Image.Layers[0]).ToList();
        var bytes = layers.Sum(layer => layer.Size);
        var wanted = $"{string.Join(' ', layers.Select(layer => layer.Hex).Order(StringComparer.Ordinal))}; {bytes}; {bytes}";
        var seen = "";
        await EventuallyAsync(async () => (seen = await DescribeAsync()) == wanted, () => $"{seen}, not {wanted}");
    }

    private async Task<string> DescribeAsync()
    {
        var files = (await ShellAsync("find $0/blobs -size +2000k -printf '%f '")).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var status = (await MirroredCluster.ReadStatusAsync(Node, Cancelled)).GetProperty("containerd").GetProperty("keptLayerBytes");
        using var client = Node.Machine.CreateHttpClient();
        var metric = (await client.GetStringAsync(new Uri($"http://{AgentProcess.OperationsEndpoint}/metrics"), Cancelled))
            .Split('\n').Single(line => line.StartsWith("peili_agent_layers_kept_bytes", StringComparison.Ordinal)).Split(' ')[1];
        return $"{string.Join(' ', files.Order(StringComparer.Ordinal))}; {status}; {metric}";
    }

    /// <summary>find fails if a blob is deleted while it runs, so the exit status of the script is not checked.</summary>
    private async Task<string> ShellAsync(string script) =>
        (await Node.Machine.RunAsync("sh", ["-c", script, Node.Containerd.Content.Root], Cancelled)).Output;

    public sealed class SmallDisk() : MirroredCluster(new ClusterOptions
    {
        Nodes = 2,
        Node = new NodeOptions { Containerd = ContainerdRelease.V1_7, Settings = new ContainerdSettings { DiscardUnpackedLayers = true } },
    });
}
